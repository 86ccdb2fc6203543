// JournalReports: records what the journal of each node knows and a recovery has lost.
//
// RunRecall continues such runs, but only shortly after the recovery. This duty asks each node
// once, whenever it returns, and only records the runs (state/reports/rules.h). The state remembers
// who has reported. It handles one node at a time. Main loop's thread.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/runner/engine/term.h"
#include "reports.pb.h"
#include "roles/leader/run_recall.h"

namespace dkron::leader {

class JournalReports {
 public:
  static constexpr Duration kRetryPause = seconds(1);
  // For a node that is still running an attempt of the old servers.
  static constexpr Duration kUnfinishedPause = seconds(30);

  struct Services {
    runner::Services runner;
    RunRecall::OwnServer own;
    const cluster::PeerTable& peers;
    rpc::RunClient& client;
    const RunRecall& recall;
  };
  explicit JournalReports(Services services);

  void start();
  void stop();
  void on_peer_change(const std::string& name);

 private:
  struct Pages {
    std::deque<raft::Command> commands{};
    bool is_complete = false;
  };

  // Calls `then` with the value of `read(reader)`, or asks the current node again later.
  template <class Read, class Then>
  void read_state(Read read, Then then);
  void check_next();
  void ask();
  void on_runs(Result<std::vector<model::KnownRun>> runs);
  void propose_next();
  void describe_journal();
  void commit_journals();
  void finish_node();
  void postpone_node(Duration pause);

  Services services_;
  runner::Term term_{services_.runner};
  runner::Term::Alarm commit_alarm_{term_};
  std::string node_;  // That is being handled; empty: none.
  std::uint64_t journal_ = 0;
  std::shared_ptr<const std::vector<model::KnownRun>> runs_;
  Pages pages_;
  // Each of these commands has all owed work reviewed, so one is proposed for many nodes.
  store::RecordJournalsCommand recorded_;
  std::set<std::string> pending_;
  std::set<std::string> postponed_;
  Duration retry_at_{0};  // Steady time.
};

}  // namespace dkron::leader
