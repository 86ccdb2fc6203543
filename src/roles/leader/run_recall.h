// RunRecall: asks the nodes for runs that the state does not know.
//
// A recovery goes on with what one server held (recover/). What only the lost ones knew, the nodes
// still know: the runs that they were given. So whoever leads behind a recovery asks them before it
// launches anything, and takes into the state what that does not know, under the number that its
// node has for it. Its node, which is then told to run it, answers with what it has: it goes on, or
// how it ended. And no instant of a job is launched up to the newest one that a node has run:
// instants are decided in their order. A node that was not there is asked when it comes, and
// the missed times that still wait for a node also wait for its response. Main loop's thread.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordination/cluster/peer_table.h"
#include "coordination/rpc/client/client.h"
#include "core/runner/launcher.h"
#include "domain/model/known_run.h"

namespace dkron::leader {

class RunRecall {
 public:
  // For so long behind a recovery nodes are asked.
  static constexpr Duration kAskFor = hours(1);
  // Then it goes on without those that have not answered.
  static constexpr Duration kPatience = seconds(2);
  // In one turn of the loop; the first question to a node opens a connection.
  static constexpr std::size_t kQuestionsPerTurn = 16;

  struct Services {
    runner::Services runner;
    state::RunTarget own;  // This node.
    std::function<std::vector<model::KnownRun>(Instant since)> own_runs;
    const cluster::PeerTable& peers;
    rpc::Client& client;
    std::function<Instant()> recovered_at;  // Zero: never.
    runner::Launcher& launcher;
  };
  explicit RunRecall(Services services);

  using OnDone = std::function<void(runner::Decided)>;
  // At once when there was no recovery of late.
  void start(OnDone done);
  void stop();
  void on_peer_change(const std::string& name);

 private:
  using Run = std::pair<std::uint64_t, std::int64_t>;  // Uid of the job, group.

  void ask_next();
  void ask(const cluster::Peer& peer);
  void on_answer(const std::string& node, std::uint64_t journal,
                 const Result<std::vector<model::KnownRun>>& runs);
  void take(const state::RunTarget& node, const std::vector<model::KnownRun>& runs);
  void finish();
  // Those of `found_` that the state does not know.
  void restore(std::function<void()> done);
  void propose(std::map<Run, store::ManualRunCommand> runs, std::function<void()> done);

  Services services_;
  OnDone done_;             // Null: nobody waits.
  std::uint64_t turn_ = 0;  // Tells answers to an earlier start().
  bool is_asking_ = false;
  Instant since_;
  std::deque<std::string> to_ask_;
  std::set<std::string> asked_;
  std::size_t unanswered_ = 0;
  runner::Decided decided_;
  std::map<Run, store::ManualRunCommand> found_;
  std::unique_ptr<Timer> turn_timer_;
  std::unique_ptr<Timer> patience_timer_;
};

}  // namespace dkron::leader
