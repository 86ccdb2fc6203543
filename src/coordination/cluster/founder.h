// Founder: how several new servers become one cluster (bootstrap-expect), and never two.
//
// A server without a cluster waits until it sees as many servers as it expects; those that expect
// no number count too. Of those that expect one, the first by name is the candidate.
//
//   1. The candidate proposes a cluster ID and a first Raft configuration with all these servers as
//      voters, and asks each for a promise. A server promises one candidate at a time, and only the
//      one that it would choose itself.
//   2. With all promises, the candidate sends the proposal to the others. It stores the proposal
//      itself only after another server has, so it is never the only one that has it.
//   3. Every server that has stored it passes it on (bootstrap_relay.h), and Raft elects a leader.
//
// A proposal names the data directory of each voter. A voter that has lost its data may have voted,
// so it rejects the proposal and is replaced by the leader (group_keeper.h).
//
// The candidate bootstraps alone, and then adds the others, if it expects only itself. No server
// bootstraps while a server of the region belongs to a cluster. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coordination/cluster/peer_table.h"
#include "coordination/rpc/client/client.h"
#include "lib/base/task_loop.h"
#include "storage/raft/node.h"

namespace dkron::cluster {

class Founder {
 public:
  static constexpr Duration kLookEvery = milliseconds(250);
  // A promise holds for so long, and a candidate founds within it or asks anew.
  static constexpr Duration kPromiseHolds = seconds(10);
  static constexpr Duration kFoundWithin = seconds(5);

  static constexpr Duration kJoinTimeout = seconds(5);

  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    Random& random;
    raft::Node& raft;
    const PeerTable& peers;
    rpc::Client& client;
    std::string own_name;
    int expect = 0;           // 0: founds nothing.
    bool joins_only = false;  // Belongs to a cluster that will take it in, so it promises nothing.
    // See Joiner::has_joined(). A server that expects only itself bootstraps after a join, or after
    // kJoinTimeout and at least one attempt.
    std::function<std::optional<bool>()> has_joined = [] { return true; };
  };
  explicit Founder(Services services);

  void start();
  void stop();
  // Members changed.
  void look();

  // Another candidate asks; an error says why not.
  Result<void> promise(const rpc::Founding& founding);
  // Stores a proposal that all its voters have promised. Unavailable: send it again later.
  // Conflict: this server does not accept it.
  void accept(const rpc::Adoption& proposal, rpc::OnDone done);

 private:
  bool is_outside() const;
  // The founders as this server sees them, the candidate first; nothing when there are fewer than
  // `expect`, or when none may found.
  std::optional<std::vector<std::string>> founders(int expect);
  bool has_tried_to_join();
  rpc::Founding make_proposal(const std::vector<std::string>& founders);
  void ask(const std::vector<std::string>& founders);
  void on_promise(const std::string& from, const Result<void>& promised);
  void found();
  void distribute();
  void on_bootstrapped(const Result<void>& bootstrapped);
  Result<void> check_earlier_promise(const rpc::Founding& founding) const;
  Result<void> check_listed(const std::vector<raft::InitialVoter>& voters) const;
  Result<void> may_accept(const rpc::Adoption& proposal) const;
  void say(const std::string& what);

  Services services_;
  bool running_ = false;
  Duration joining_until_{0};

  // As the candidate.
  std::uint64_t round_ = 0;
  bool is_asking_ = false;
  Duration asked_at_{0};
  rpc::Founding proposal_;
  std::set<std::string> missing_responses_;

  std::optional<rpc::Founding> promised_;  // The latest promise, also after it has expired.
  Duration promised_until_{0};
  int storing_ = 0;   // Accepted proposals that Raft's status may not show yet.
  std::string said_;  // What was logged last, so that it is said once.
  std::unique_ptr<Timer> look_timer_;
};

}  // namespace dkron::cluster
