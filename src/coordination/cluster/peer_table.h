// PeerTable: the nodes of the cluster as the rest of the program needs them: where they answer,
// what they are, since when they are gone.
//
// Fed with the news of gossip; knows the dkron nodes of the cluster's regions. A node is
// `gone` from the moment it stops being alive, by whatever way. Main loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordination/gossip/serf/member.h"
#include "core/needs/needs.h"
#include "core/state/features.h"
#include "domain/model/jobs/job.h"
#include "lib/base/clock.h"
#include "lib/base/random.h"
#include "store.pb.h"

namespace dkron::cluster {

// Tags beyond those of Dkron 4; server_tags.h says how gossip carries them. kLedgerTag: the id
// of the node's run journal (node/): ordering a run again is safe, and the node delivers results by
// itself.
inline constexpr std::string_view kClusterIdTag = "dkron:cluster_id";
// Of servers: which recovery their data come from; absent: none. See recover/.
inline constexpr std::string_view kRecoveryEpochTag = "dkron:recovery_epoch";
inline constexpr std::string_view kLedgerTag = "dkron:run_journal";
// The node leaves for good, so it is to be taken out of the raft group.
inline constexpr std::string_view kLeavingTag = "dkron:leaving";
// The node is going down: it gets no new runs.
inline constexpr std::string_view kDrainingTag = "dkron:draining";
// It cannot write its run journal, so runs would wait there: others are chosen where there is a
// choice.
inline constexpr std::string_view kStalledTag = "dkron:stalled";
// The highest cluster version that the node supports (state/features.h); absent: 1. It must stay
// shorter in gossip than kStalledTag, whose space it uses (agent/addresses.cpp).
inline constexpr std::string_view kMaxVersionTag = "dkron_cv";

// The node's executors-allow setting, separated by commas, or "none"; absent: all.
inline constexpr std::string_view kExecutorsTag = "dkron:executors";
// The node's executor plugins, separated by commas. It is "*" if the list does not fit in the tags.
inline constexpr std::string_view kPluginsTag = "dkron:plugins";
// Present if the node requires authentication.
inline constexpr std::string_view kAuthenticationTag = "dkron:auth";
// With managed credentials, the digest of the key set that the node uses.
inline constexpr std::string_view kKeysTag = "dkron:keys";
// The node's max-running-jobs, if it has one.
inline constexpr std::string_view kMaxJobsTag = "dkron:max_jobs";
// Present on a server with federation-mode passive.
inline constexpr std::string_view kPassiveTag = "dkron:passive";
// Present on a witness.
inline constexpr std::string_view kWitnessTag = "dkron:witness";
// The server's leader-priority, unless it is 0.
inline constexpr std::string_view kPriorityTag = "dkron:priority";

state::ClusterVersion max_version_of(const gossip::Tags& tags);

// Empty when there is no such tag.
std::string tag_of(const gossip::Tags& tags, std::string_view key);

struct ExecutorNeed {
  std::string_view name{};
  bool is_built_in = false;
  bool is_plugin = false;  // Or a built-in one that nodes report like a plugin.
};

struct Peer {
  std::string name;
  gossip::MemberStatus status = gossip::MemberStatus::None;
  gossip::Tags tags;
  std::string rpc_address;   // host:port
  std::string told_address;  // The same as gossip tells it.
  bool is_server = false;
  std::uint64_t journal = 0;  // See kLedgerTag; 0: it keeps none.
  bool leaves_for_good = false;
  bool is_draining = false;
  bool is_stalled = false;
  bool is_unregistered = false;  // It gets no runs.
  bool is_standby = false;       // It gets none either, because another region is active.
  bool is_passive = false;
  bool is_witness = false;
  std::uint32_t leader_priority = 0;
  std::uint32_t max_running_jobs = 0;  // 0: no limit.
  std::string region;
  std::string datacenter;
  int expect = 0;          // Its bootstrap-expect.
  std::string cluster_id;  // Empty: of no cluster yet, or a node that has none.
  std::string recovery_epoch;
  state::ClusterVersion max_version = state::kFirstClusterVersion;
  Duration gone_since{0};  // Steady time; only while it is not alive.

  Duration first_seen{0};  // Steady time.

  bool is_dkron4_server() const { return is_server && !has_journal(); }
  bool allows(std::string_view executor) const;
  // A Dkron 4 node does not report its plugins, so it may have any executor.
  bool may_have(const ExecutorNeed& executor) const;
  bool has_journal() const { return journal != 0; }
  needs::Program program() const { return {!has_journal(), max_version}; }
  bool is_alive() const { return status == gossip::MemberStatus::Alive; }
};

// How soon a node would begin another run; the best first.
enum class Fitness { Ready, Behind, Stuck };

// What the node registry says about a member.
enum class Admission { Admitted, Unregistered, Removed };

class PeerTable {
 public:
  PeerTable(const Clock& clock, std::string region) : clock_(clock), region_(std::move(region)) {}
  PeerTable(const PeerTable&) = delete;
  PeerTable& operator=(const PeerTable&) = delete;

  void apply(const gossip::MemberEvent& event);
  void apply(const gossip::Member& member);
  // apply() asks it about each member, and lets it replace the tags that the member claims.
  using Admit = std::function<Admission(const std::string& name, gossip::Tags* tags)>;
  void set_admit(Admit admit) { admit_ = std::move(admit); }
  // The node itself says where it answers. Holds until gossip has news: that may speak of the
  // address before a crash for as long as it takes to give that one up.
  void heard_from(const std::string& name, const std::string& rpc_address);

  // From the replicated state. If it returns true, the caller must apply all members again.
  bool set_regions(const store::Regions& regions);
  const store::Regions& regions() const { return regions_; }
  const std::string& own_region() const { return region_; }
  const std::string& active_region() const {
    return regions_.active().empty() ? region_ : regions_.active();
  }
  // The live servers that belong to no cluster yet, of any region.
  const std::map<std::string, Peer>& empty_servers() const { return empty_servers_; }
  bool is_standby(const std::string& name) const {
    return find(name) != nullptr && find(name)->is_standby;
  }
  bool is_witness(const std::string& name) const {
    return find(name) != nullptr && find(name)->is_witness;
  }
  // Whether select() would find a node if that region were active.
  bool can_run_in(const std::string& region, const model::StringMap& tags,
                  const needs::Needs& needs, const ExecutorNeed& executor) const;

  // The nodes that an operator has drained, from the replicated state. They need not be members.
  void set_drained(std::set<std::string> names);
  const std::set<std::string>& drained() const { return drained_; }
  bool is_drained(const std::string& name) const { return drained_.contains(name); }
  // Whether select() leaves out a node for these tags only because it is drained.
  bool matches_drained_node(const std::optional<model::StringMap>& tags) const;

  // What keeps each member from running a job with these tags, for a select() that found none.
  const std::string& explain_no_match(const model::StringMap& tags,
                                      const ExecutorNeed& executor = {},
                                      const needs::Needs& needs = {}) const;

  // Grows with each change, for who keeps what follows from the table.
  std::uint64_t revision() const { return revision_; }
  const Peer* find(const std::string& name) const;
  bool is_alive(const std::string& name) const;
  std::uint32_t limit_of(const std::string& name) const {
    const Peer* peer = find(name);
    return peer == nullptr ? 0 : peer->max_running_jobs;
  }
  bool is_alive_server(const std::string& name) const;
  // Where the node answers now; `known_address` when it does not tell.
  std::string rpc_address(const std::string& name, const std::string& known_address = {}) const;
  const std::map<std::string, Peer>& all() const { return peers_; }
  std::vector<const Peer*> alive_servers() const;
  // Those of this node's region; if there is none, the others.
  std::vector<const Peer*> nearest_servers() const;
  // Whether this one sorts first among the region's live servers: one server acts for all.
  // Witnesses sort last.
  bool is_first_server(const std::string& name) const;
  // Whether a server that has gone through this recovery, or a later one, is alive.
  bool has_epoch(std::uint64_t recovery_epoch) const;

  // The rule of spec engine 5.3: alive nodes (that do not drain) that carry all tags, of them as
  // many as the smallest count says, drawn at random. They are drawn from the fittest; one that is
  // stalled is Stuck, whatever `fitness_of` says of its name. The same tags again cost no walk over
  // all nodes. Nodes that lack a required need or cannot run `executor` are never drawn, and those
  // that lack a preferred one count as Behind at best.
  std::vector<std::string> select(
      const std::optional<model::StringMap>& tags, Random& random,
      const std::function<Fitness(const std::string&)>& fitness_of = nullptr,
      const needs::Needs& needs = {}, const ExecutorNeed& executor = {}) const;
  // For a run that can wait: the matching members that have failed or shut down, most recent first,
  // as many as the smallest count says. Dkron 4 agents and drained nodes are left out.
  std::vector<const Peer*> select_absent(const model::StringMap& tags, const needs::Needs& needs,
                                         const ExecutorNeed& executor) const;

  // These three are thread-safe, unlike the rest.
  // Whether any member reports the plugin, even one that is not alive.
  bool knows_plugin(std::string_view name) const;
  // Whether a live member with these tags has the plugin, or may have it without reporting it.
  bool has_plugin(const model::StringMap& tags, std::string_view name) const;
  // Whether a live member with these tags has max-running-jobs. Main loop's thread.
  bool has_limited_node(const model::StringMap& tags) const;
  // One live node with these tags for each supported program that is older than this one.
  std::map<needs::Program, std::string> find_older_nodes(const model::StringMap& tags) const;

 private:
  static constexpr std::size_t kKeptMatches = 4'096;

  struct Match {
    std::vector<const Peer*> peers;
    std::size_t count = 0;  // How many of them a run takes.
    bool has_drained = false;
    // By executor and needs, once requested.
    std::map<std::pair<std::string, needs::Needs>, std::string> explanations;
  };

  // The members of one pool that is merged into ours all appear within this time.
  static constexpr Duration kMergeWindow = seconds(2);

  void on_change();
  void erase(const std::string& name);
  // When the first of the live Dkron 4 servers appeared; nullopt if there is none.
  std::optional<Duration> dkron4_cluster_since() const;
  Match& match_of(const model::StringMap& tags) const;

  const Clock& clock_;
  const std::string region_;
  store::Regions regions_;
  std::string running_region_ = region_;  // Whose nodes get the runs.
  std::set<std::string> known_regions_{region_};
  Admit admit_;
  std::map<std::string, Peer> peers_;
  std::map<std::string, std::string> outsiders_;  // Members that are not peers, with the reason.
  std::map<std::string, Peer> empty_servers_;
  mutable std::mutex hosts_mutex_;
  std::map<std::string, Peer> plugin_hosts_;  // Copies of peers with plugins, and of older ones.
  std::set<std::string> drained_;
  std::uint64_t revision_ = 0;
  mutable std::map<model::StringMap, Match> matches_;  // By a job's tags, since the last change.
};

}  // namespace dkron::cluster
