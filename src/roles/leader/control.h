// LeaderControl: what clients ask of the cluster, turned into proposals (implements
// state::Control).
//
// What depends on clocks, zones, chance or this node is decided here and written into the command
// (activations, targets, group ids); the state machine decides the rest. A command whose outcome is
// unknown is proposed again under the same request id until kAgainFor has passed; one that has no
// outcome by then is answered with OutcomeUnknown. Main loop's thread.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "coordination/cluster/peer_table.h"
#include "core/runner/services.h"
#include "core/state/command_table.h"
#include "core/state/control.h"
#include "domain/model/jobs/job_review.h"
#include "extensions/executor/registry.h"
#include "lib/base/run_on_worker.h"
#include "roles/leader/jobs/admit_job.h"
#include "roles/leader/jobs/link_pacer.h"
#include "roles/leader/restorer.h"
#include "roles/leader/run_waiters.h"
#include "store.pb.h"

namespace dkron::leader {

class LeaderControl final : public state::Control {
 public:
  static constexpr Duration kAgainFor = seconds(10);
  static constexpr Duration kAgainPause = milliseconds(100);
  // Who asks for a run and reads its executions next, as scripts for the original do, finds a run
  // that is over within this time.
  static constexpr Duration kShortRun = milliseconds(100);
  // The response also waits until the run is listed as started, but no longer than this.
  static constexpr Duration kStartLimit = seconds(1);
  // Of a toggle, or a submitted write, that edits of the same rows overtake.
  static constexpr int kOvertakenTries = 5;

  struct Services {
    runner::Services runner;
    runner::GroupIds& groups;
    const executor::Registry& executors;
    const cluster::PeerTable& peers;
    std::function<bool()> is_leader;  // Has taken office.
    std::function<std::string()> leader_name;
    // What of a job's settings for a processor will not work.
    std::function<Result<void>(const std::string&, const model::StringMap&)> check_processor;
    // For checks that may take long, so that they delay no launch. Null: the runner's workers.
    Workers* check_workers = nullptr;
  };
  explicit LeaderControl(Services services)
      : services_(std::move(services)),
        restorer_(services_.runner),
        give_up_timer_(services_.runner.loop.make_timer()),
        short_run_timer_(services_.runner.loop.make_timer()) {}

  void handle(state::Request request, state::OnResponse done) override;
  bool is_leader() const override { return services_.is_leader(); }
  std::string leader_name() const override { return services_.leader_name(); }

  // Whether a definition would be accepted; also where another server leads. Any thread.
  Result<void> validate(const model::Job& job) const;
  // Any thread.
  model::JobReview review(const model::SharedJob& job) const;

  // What people should know of an accepted job, each a part of a sentence: as in the original a job
  // may name an executor or processors that are not there.
  std::vector<std::string> warnings(const model::Job& job, const model::JobReview& review) const;
  // See executor_warnings.h.
  std::optional<std::string> find_run_obstacle(const model::Job& job,
                                               const model::JobReview& review) const;

  // Calls back when a run that is committed here has finished. Works on any server.
  void wait_for_run(const state::StartedRun& run, state::OnRun done);
  // Whether a request is waiting for the run of that group to start or to end.
  bool is_awaited(std::int64_t group) const {
    return short_waiters_.contains(group) || waiters_.contains(group);
  }
  // Overloaded when no further request may wait for a run.
  Result<void> check_may_wait() const;

  // No more commands are taken: the server is going down. Those under way are answered.
  void refuse_new() { is_stopping_ = true; }
  // Answers those who wait for the end of a run.
  void give_up_waiting() {
    has_given_up_ = true;
    waiters_.give_up("the server is shutting down");
  }

  // For those who wait for the end of a run.
  template <class Change>
    requires requires(RunWaiters waiters, Change change) { waiters.on_change(change); }
  void on_change(const Change& change) {
    waiters_.on_change(change);
    short_waiters_.on_change(change);
  }
  void on_change(const state::StateReplaced&) {
    waiters_.give_up("the state was replaced by a snapshot");
  }

 private:
  using StoredJobs = std::map<std::string, model::Job>;

  void execute(state::Write write, state::OnWritten done);
  void execute(state::SaveJob request, state::OnResponseTo<state::SaveJob> respond);
  void execute(state::RestoreJobs request, state::OnDone done);
  void execute(const state::DeleteJob& request, state::OnDone done);
  void execute(const state::ToggleJob& request, state::OnJob done, int tries = kOvertakenTries);
  void execute(const state::DeleteExecutions& request, state::OnDone done);
  void execute(const state::RunJob& request, state::OnRun done);
  void execute(state::CancelRuns request, state::OnResponseTo<state::CancelRuns> done);
  void execute(const state::RestoreSnapshot& request, state::OnDone done);

  Result<void> admit() const;
  Result<void> check_inputs(const model::Job& job, const model::RunInputsPtr& inputs) const;
  using Jobs = std::vector<model::SharedJob>;
  void validate_all(Jobs jobs, state::OnDone done);  // On a worker if that may take long.
  void save_valid(state::SaveJob request, state::OnJob done);
  void restore_valid(Jobs jobs, const state::WriteOptions& options, state::OnDone done);
  void propose_job(state::SaveJob request, model::JobOrigin origin, state::OnJob done);
  struct Commands {
    std::vector<raft::Command> list{};
    std::size_t links = 0;  // See LinkPacer.
  };
  using OnCommands = std::function<void(Result<Commands>)>;
  // `by`: see state::WriteOptions.
  void make_set_commands(Jobs jobs, model::JobOrigin origin, bool is_restore, const std::string& by,
                         OnCommands callback);
  static Result<raft::Command> make_set_command(const AdmissionRules& rules,
                                                const model::SharedJob& job,
                                                const model::Job* stored, const std::string& by);
  struct Submission {
    state::Write write;
    state::OnWritten done;
    int tries = kOvertakenTries;
    std::string prepared{};           // The payload that was proposed last.
    std::optional<Error> conflict{};  // Why that was refused.
  };
  void prepare_submission(const state::CommandInfo& info, Submission submission);
  void propose_submission(const state::CommandInfo& info, Submission submission);
  // Has a worker look at the store.
  template <class T>
  void look_up(std::function<Result<T>(const store::Reader&)> look,
               std::function<void(Result<T>)> callback);
  static Result<StoredJobs> find_jobs(const store::Reader& reader,
                                      const std::vector<std::string>& names);
  void read_job(const std::string& name, state::OnJob done);  // NotFound if it does not exist.
  void run_job(model::Job job, const state::RunJob& request, state::OnRun done);
  void answer_repeated(std::int64_t awaited, const state::StartedRun& earlier);
  void answer_soon(std::int64_t group);
  void answer_due();
  // Responds with the payload of the outcome. A refusal by the state machine is an error.
  void propose(raft::Command command, state::OnWritten callback);
  struct Pending;
  void propose_pending(const std::shared_ptr<Pending>& pending);
  static void answer(Pending& pending, Result<std::string> outcome);
  void arm_give_up();
  void give_up_overdue();
  void propose_void(raft::Command command, state::OnDone done);
  void propose_for_job(raft::Command command, const std::string& name, state::OnJob done);

  Services services_;
  model::ClusterDefaults defaults_;  // They no longer change once the time zone is stored.
  Restorer restorer_;
  LinkPacer pacer_{services_.runner.clock};
  bool is_stopping_ = false;
  bool has_given_up_ = false;                     // See give_up_waiting().
  std::deque<std::shared_ptr<Pending>> pending_;  // In the order of giving up; some are answered.
  std::unique_ptr<Timer> give_up_timer_;
  RunWaiters waiters_;
  RunWaiters short_waiters_;
  std::multimap<Duration, std::int64_t> short_waits_;  // Until when, for which group.
  std::unique_ptr<Timer> short_run_timer_;
};

template <class T>
void LeaderControl::look_up(std::function<Result<T>(const store::Reader&)> look,
                            std::function<void(Result<T>)> callback) {
  auto shared = std::make_shared<std::function<void(Result<T>)>>(std::move(callback));
  const bool accepted = run_on_worker(
      services_.runner.workers, services_.runner.loop,
      [look = std::move(look), &store = services_.runner.store] { return look(store.reader()); },
      [shared](Result<T> found) { (*shared)(std::move(found)); });
  if (!accepted)
    (*shared)(
        fail(ErrorCode::Overloaded, "too many requests are waiting for the store; retry later"));
}

}  // namespace dkron::leader
