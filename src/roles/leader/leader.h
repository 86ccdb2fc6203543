// Leader: everything that a server does because it leads.
//
// Every server has one. It establishes leadership when Raft elects this server and revokes it when
// Raft no longer does (office.h has the steps), and it owns the parts that schedule, dispatch and
// record runs. Further work of the leader is added as a Duty. It touches no socket, file or thread,
// so the simulator runs it unchanged. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/runner/engine/engine.h"
#include "roles/leader/control.h"
#include "roles/leader/journal_reports.h"
#include "roles/leader/lost_runs.h"
#include "roles/leader/office.h"
#include "roles/leader/remote_runs.h"
#include "roles/leader/result_recorder.h"
#include "roles/leader/roster/roster_keeper.h"
#include "roles/leader/run_recall.h"

namespace dkron::leader {

// Work that runs only on the leader. `start` is called when leadership is established. `stop` is
// called when it is revoked, even if it was never established. Either may be null.
struct Duty {
  Task start{};
  Task stop{};
  // A witness never establishes leadership. It runs only these duties, while Raft has it lead.
  bool runs_on_witness = false;

  template <class Part>
  static Duty of(Part& part, bool on_witness = false) {
    return {[&part] { part.start(); }, [&part] { part.stop(); }, on_witness};
  }
};

class Leader {
 public:
  // A server that has just started knows no nodes, so due jobs would find none to run on. It waits
  // this long for the members it knew before.
  static constexpr Duration kMembersTimeout = seconds(2);
  static constexpr Duration kMembersPoll = milliseconds(20);

  // Recording a start costs a log entry. This many per second are recorded at once, as are those
  // that a request waits for. The others are recorded only if the run lasts (kAnnounceAfter).
  static constexpr int kPromptStartsPerSecond = 50;

  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    Workers& workers;
    Random& random;
    TimeZone server_zone;
    std::string node_name;

    store::Store& store;
    const state::JobIndex& index;
    raft::Node& raft;
    std::function<state::ClusterVersion()> cluster_version;           // The committed one.
    std::function<state::ClusterVersion()> version_of_all_servers{};  // See Office.
    decltype(runner::Services::propose) propose;

    const cluster::PeerTable& peers;
    rpc::RunClient& client;
    std::function<std::unique_ptr<runner::Nodes>(RemoteRuns&)> make_nodes;
    const executor::Registry& executors;
    Duration lost_run_timeout{0};
    config::RunOffers dispatch_retries{};

    const telemetry::Timings& timings;
    runner::Counters counters;

    // Takes a result that no node delivers to the server that leads now, which may be this one.
    std::function<void(rpc::RunResult, ResultRecorder::OnRecorded)> deliver_result;
    ResultRecorder::Process process_output;
    decltype(LeaderControl::Services::check_processor) check_processor;
    std::function<void(std::uint64_t uid, const model::Execution&)> on_run_began =
        [](std::uint64_t, const model::Execution&) {};
    RunRecall::OwnServer own_server{};
    std::function<bool()> has_met_members = [] { return true; };
    // True while this server cannot tell whether it still leads.
    std::function<bool()> is_stalled = [] { return false; };
    // False until a server that has just started has tried to reach the servers that it knows. One
    // of them may have been recovered without it.
    std::function<bool()> has_checked_epoch = [] { return true; };
    const secrets::Vault* vault = nullptr;  // See RemoteRuns::Services.
    Workers* check_workers = nullptr;       // See LeaderControl::Services.
    runner::LaunchOptions launch_options{};
    state::DefinitionCache* definitions = nullptr;  // See runner::Services.
    bool is_witness = false;
    Task on_elected{};  // See Office::Services.
  };
  explicit Leader(Services services);
  Leader(const Leader&) = delete;
  Leader& operator=(const Leader&) = delete;

  // Duties start and stop in the order in which they were added.
  void add_duty(Duty duty);
  // See runner::Services::is_outage_unrecorded.
  void await_outage_records(std::function<bool()> is_unrecorded);

  // To be called after every change of the Raft role, term or leader.
  void on_raft_change();
  // To be called for every applied change, after the job index has it.
  void on_applied(const state::Change& change);
  void on_job_loaded(const state::JobChanged& job);  // See state::JobLoader.
  void on_peer_change(const std::string& name);
  // A run's work has just started.
  void on_run_began(std::uint64_t uid, const model::Execution& execution);
  // A run has lasted long enough to be shown as started.
  void on_run_started(std::uint64_t uid, const model::Execution& execution);

  bool is_established() const { return office_.is_held(); }
  // For shutdown: nothing is launched from now on, but results are still recorded.
  void stop_launching() { office_.stop_launching(); }

  LeaderControl& control() { return control_; }
  ResultRecorder& results() { return results_; }
  RemoteRuns& remote_runs() { return remote_; }
  runner::Launcher& launcher() { return engine_.launcher(); }
  const runner::Services& runner_services() const { return runner_services_; }
  // Empty unless this server leads.
  std::map<std::string, state::PoolUsage> pool_usage() const {
    return engine_.runner().pool_usage();
  }

 private:
  RemoteRuns::Services remote_services();
  void start_duties();
  void stop_duties();
  void update_witness_duties();
  void log_change(const state::Change& change) const;

  Services services_;
  RemoteRuns remote_;
  std::unique_ptr<runner::Nodes> nodes_;
  std::function<bool()> is_outage_unrecorded_;
  runner::Services runner_services_;
  runner::Engine engine_;
  RunRecall recall_;
  JournalReports journals_;
  LostRuns lost_runs_;
  RosterKeeper roster_;
  Office office_;
  LeaderControl control_;
  ResultRecorder results_;
  std::vector<Duty> duties_;
  std::optional<Duration> wait_for_members_until_;  // Set by the first on_raft_change().
  bool has_members_ = false;
  std::uint64_t witness_term_ = 0;  // In which this witness leads, or 0.
  Duration prompt_starts_since_{0};
  int prompt_starts_ = 0;
  std::unique_ptr<Timer> members_timer_;
};

}  // namespace dkron::leader
