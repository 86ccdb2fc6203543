// GroupKeeper: keeps raft's group in step with the servers that are members; the leader only.
//
// A new server is told which cluster it belongs to (adopt), added without a vote, and gets its vote
// once it has caught up. One that left for good is taken out; one that is gone for longer than
// `dead_server_limit` as well, as long as the servers that are alive stay a majority. A server that
// lost its data comes back under its name as a new one: its old vote is removed first. What to do
// next is a pure function of what is known; one step of each server is under way at a time, and one
// that fails or takes long holds up none of the others. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coordination/cluster/peer_table.h"
#include "coordination/cluster/replacements.h"
#include "coordination/rpc/client/client.h"
#include "core/runner/engine/term.h"
#include "lib/base/task_loop.h"
#include "storage/raft/node.h"

namespace dkron::cluster {

struct GroupStep {
  // RemoveEmpty: its tags say that it came back without its data. They may be from before it had
  // any, and its vote may be needed, so it is asked first.
  enum class Kind { Remove, RemoveEmpty, Adopt, Add, Promote };
  Kind kind = Kind::Add;
  std::string server;
  std::string address;  // Of its RPC; RemoveEmpty, Adopt and Add.
  std::uint64_t id = 0;
  std::string reason;  // Remove and RemoveEmpty.
};

struct GroupView {
  const raft::Status& raft;
  const PeerTable& peers;
  std::string own_name;
  std::string cluster_id;
  std::string recovery_epoch;  // As the tag has it.
  Duration now{0};
  const std::map<std::string, Duration>& missed_since;  // Servers of the group, by name.
  Duration dead_server_limit{0};                        // Zero: dead servers are never removed.
  state::ClusterVersion required_version = state::kFirstClusterVersion;  // Of a new server.
  std::set<std::string> replaced{};                                      // See replacements.h.
  std::set<std::string> bootstrapping{};                                 // See bootstrap_relay.h.
};
// Steps that are due, the most urgent first; those of servers that `skip` names are left out.
std::optional<GroupStep> next_step(const GroupView& view,
                                   const std::function<bool(const std::string&)>& skip);

class GroupKeeper {
 public:
  static constexpr Duration kLookEvery = seconds(1);
  // Before a step of the same server is tried again, doubled up to the second.
  static constexpr Duration kAgain = milliseconds(500);
  static constexpr Duration kAgainLimit = seconds(30);
  // A live server that was removed is about to exit, but gossip may not show that yet. It is not
  // added again for this long, unless it is first seen to stop or to lose its data.
  static constexpr Duration kExitTimeout = seconds(30);

  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    raft::Node& raft;
    const PeerTable& peers;
    rpc::Client& client;
    std::string own_name;
    Duration dead_server_limit{0};
    std::function<state::ClusterVersion()> required_version = [] {
      return state::kFirstClusterVersion;
    };
  };
  explicit GroupKeeper(Services services);

  void start();
  void stop();
  // Members or the group changed.
  void look();

 private:
  struct Pause {
    Duration until{0};
    Duration length{0};
  };
  void note_missing(const raft::Status& status, Duration now);
  void note_removed(const raft::Status& status, Duration now);
  void look_later(Duration delay);
  void perform(const GroupStep& step);
  void remove(const GroupStep& step, const rpc::OnDone& done);
  void remove_if_empty(const GroupStep& step, const rpc::OnDone& done);
  void on_done(const GroupStep& step, const Result<void>& done);
  void report_strangers();

  Services services_;
  runner::Term term_{services_.loop};
  std::set<std::string> under_way_;  // Servers with a step that is not done.
  // Kept by followers too, and for longer than gossip remembers a member.
  std::map<std::string, Duration> missed_since_;
  std::vector<raft::Server> last_configuration_;
  std::map<std::string, Duration> exiting_since_;  // See kExitTimeout.
  Replacements replacements_;
  std::map<std::string, Pause> pauses_;
  std::set<std::string> strangers_;  // Servers of the original, told once.
};

}  // namespace dkron::cluster
