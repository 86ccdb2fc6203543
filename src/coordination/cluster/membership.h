// Membership: this node among the others: what it tells of itself, whom it joins, whom it sees.
//
// Owns the gossip service. Members of another cluster are refused and remembered for a while, so
// that an operator sees why they do not show up. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coordination/cluster/health/finding.h"
#include "coordination/cluster/member_memory.h"
#include "coordination/cluster/peer_table.h"
#include "coordination/cluster/stop.h"
#include "coordination/gossip/service.h"
#include "domain/model/member.h"
#include "lib/base/clock.h"
#include "lib/base/task_loop.h"
#include "lib/net/worker_pool.h"
#include "storage/raft/node.h"

namespace dkron::cluster {

class Joiner;

class Membership {
 public:
  // Refused members are remembered for so long after they were last heard of, at most so many.
  static constexpr Duration kRefusedMemory = minutes(10);
  static constexpr std::size_t kMaxRefused = 64;
  static constexpr std::size_t kReachedAtOnce = 32;

  struct JoinOptions {
    std::vector<std::string> once;   // Tried once, when there is nothing in `retry`.
    std::vector<std::string> retry;  // Tried until one answers.
    int retry_max = 0;               // Attempts; 0: without end. Behind the last, on_fatal.
    Duration retry_interval = seconds(30);
    std::uint16_t default_port = 0;
    std::vector<gossip::Endpoint> remembered;  // Of an earlier life; a few at a time.
    Duration discovery_timeout = seconds(10);  // For each entry.
  };
  struct Options {
    gossip::Service::Options gossip;
    JoinOptions join;
    Path memory_file;
    std::set<std::string> lost{};  // Remembered members that are not expected back.
  };
  struct Handlers {
    std::function<void(const gossip::MemberEvent&)> on_event;
    std::function<void(Error)> on_fatal;  // Cannot go on: the name is taken, joining was given up.
    // The tags of the member at this address claim a later recovery epoch than this server's.
    std::function<void(const std::string& member, const std::string& rpc_address)>
        on_later_recovery;
    // The committed cluster version. Servers that do not support it are refused.
    std::function<state::ClusterVersion()> cluster_version;
  };

  static Result<std::unique_ptr<Membership>> start(net::Loop& loop, net::WorkerPool& workers,
                                                   const Clock& clock, Options options,
                                                   Handlers handlers);
  ~Membership();

  // Who is about to leave looks for nobody any more.
  void stop_joining();
  std::optional<bool> has_joined() const;  // See Joiner.
  std::vector<model::Member> members();    // By name; refused ones behind the others.
  std::vector<model::Member> refused() const;
  std::vector<raft::Server> refused_servers() const;  // Those with an RPC address.
  // Live nodes below the version floor, and servers that were refused for their version.
  Findings outdated_nodes(const PeerTable& peers) const;
  model::GossipStatus status();
  Result<> set_tags(gossip::Tags tags);
  // Asks all members; refused when nothing is encrypted.
  void manage_keys(gossip::KeyAction action, const std::string& key,
                   const std::function<void(Result<gossip::KeyReport>)>& done);
  gossip::Service& gossip_service() { return *service_; }
  gossip::Serf& serf() { return service_->serf(); }

  // Whether as many are alive as this node knew in its earlier life.
  bool has_met_others();
  // Tries some of the members that have failed now; gossip by itself tries one every 30 s.
  void reach_failed();

  // Tells the others that this node leaves; `done` after at most about 12 s. Who leaves for good
  // does not look for them again at its next start.
  void leave(Stop how, std::function<void()> done);

 private:
  struct Refused {
    model::Member member;
    Duration seen{};
    Duration logged{};
    bool is_outdated = false;
  };
  Membership(const Clock& clock, Handlers handlers);
  void on_event(const gossip::MemberEvent& event);
  Result<gossip::Standing> accept(const std::string& name, const gossip::Tags& tags);
  void remember_refused(const std::string& name, const gossip::Tags& tags, const Error& reason,
                        const char* log_message, bool is_outdated = false);

  const Clock& clock_;
  Handlers handlers_;
  gossip::Tags own_tags_;
  std::string own_name_;
  std::map<std::string, Refused> refused_;
  std::size_t others_before_ = 0;
  std::unique_ptr<MemberMemory> memory_;
  std::unique_ptr<gossip::Service> service_;
  std::unique_ptr<Joiner> joiner_;
};

}  // namespace dkron::cluster
