// RunRecall: asks the nodes for runs that the state does not know.
//
// A recovery continues from one server's data, which may lack the last launches. The nodes still
// know them. So a leader asks every node before it starts any attempt, and commits what they report
// (state/runs/apply_recall.cpp). A node that joins later is asked then, and launches that it may
// already have run wait for its response. With a node's last run, it commits that the node has been
// heard, which ends the doubt about launches there (state/start/doubt.h). Main loop's thread.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "coordination/cluster/peer_table.h"
#include "coordination/rpc/client/client.h"
#include "core/runner/engine/term.h"
#include "core/runner/launcher.h"
#include "core/runner/runner.h"
#include "core/state/start/doubt.h"
#include "domain/model/known_run.h"
#include "reports.pb.h"

namespace dkron::leader {

class RunRecall {
 public:
  // For so long behind a recovery nodes are asked.
  static constexpr Duration kAskFor = hours(1);
  // Then it goes on without those that have not answered.
  static constexpr Duration kPatience = seconds(2);
  // In one turn of the loop; the first question to a node opens a connection.
  static constexpr std::size_t kQuestionsPerTurn = 16;
  static constexpr std::size_t kRunsPerProposal = 2'048;
  static constexpr Duration kRetryPause = milliseconds(500);

  struct OwnServer {
    state::RunTarget node;
    std::function<std::vector<model::KnownRun>(Instant since)> list_runs;
    std::function<Instant()> recovered_at = [] { return Instant(); };  // Zero: never.
  };
  struct Services {
    runner::Services runner;
    OwnServer own;
    const cluster::PeerTable& peers;
    rpc::RunClient& client;
    runner::Launcher& launcher;
    runner::Runner& runs;
  };
  explicit RunRecall(Services services);

  using OnDone = std::function<void(runner::Decided)>;
  // At once when there was no recovery of late.
  void start(OnDone done);
  void stop();
  void on_peer_change(const std::string& name);
  // Whether runs of the node may still be about to be recalled.
  bool is_recalling(const std::string& node) const {
    return unanswered_.contains(node) || !found_.empty() || !batch_.empty();
  }

 private:
  using Run = std::pair<std::int64_t, std::uint64_t>;  // Group and uid: a root precedes its steps.

  void ask_next();
  void ask(const cluster::Peer& peer);
  void on_answer(const std::string& node, std::uint64_t journal,
                 const Result<std::vector<model::KnownRun>>& runs);
  void take(const state::RunTarget& node, const std::vector<model::KnownRun>& runs);
  bool is_recent() const;
  void hold_launches(Duration timeout);
  // Commits `found_`, one batch at a time, and then lets the leader launch.
  void record();
  void record_batch();
  void propose(Result<std::vector<raft::Command>> commands);

  Services services_;
  OnDone done_;  // Null: nobody waits.
  bool is_asking_ = false;
  Instant since_;
  std::deque<std::string> to_ask_;
  std::set<std::string> asked_;
  std::set<std::string> unanswered_;
  bool is_collecting_ = false;  // The first responses are recorded together.
  runner::Decided decided_;
  std::map<Run, store::RecallRunCommand> found_;
  std::vector<store::RecallRunCommand> batch_;  // Being committed.
  std::optional<state::LostHistory> lost_;
  // The journals whose runs are in `found_`, and those that are complete with `batch_`.
  store::RecordJournalsCommand journals_;
  store::RecordJournalsCommand batch_journals_;
  runner::Term term_{services_.runner};  // Its own alarm is for retries.
  runner::Term::Alarm turn_alarm_{term_};
  runner::Term::Alarm patience_alarm_{term_};
};

}  // namespace dkron::leader
