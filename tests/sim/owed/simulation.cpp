#include "owed/simulation.h"

#include <algorithm>
#include <tuple>

#include "core/state/backfill/backfill_rows.h"
#include "core/state/cluster/scheduler_pause.h"
#include "core/state/pools/pools.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "owed/advised_operator.h"
#include "report.h"
#include "sim_time.h"

namespace dkron::sim {
namespace {

constexpr Instant kOwedStart = Instant::from_unix(1'806'191'007);
constexpr Duration kOwedTrouble = hours(4);
constexpr Duration kOwedCalm = hours(2);  // Every fault has come to light by then.
constexpr Duration kOwedRepairLimit = hours(24);

class OwedSimulation {
 public:
  explicit OwedSimulation(std::uint64_t seed) : random_(seed) {}

  std::string run() {
    // An operator who is rarely there lets the history of the jobs be trimmed.
    const std::uint64_t presence_permille = happens(random_, 500) ? 100 : 5;
    while (cluster_.now() < kOwedStart + kOwedTrouble) {
      pass(presence_permille);
      if (cluster_.has_leader() && happens(random_, 100)) disturb(pick(workload_.families()));
    }
    workload_.end_faults();
    const Instant calm_from = cluster_.now();
    while (cluster_.now() < calm_from + kOwedCalm || !describe_work_left().empty()) {
      pass(200);
      if (cluster_.now() > calm_from + kOwedRepairLimit)
        fail_simulation("the list does not become empty:" + describe_work_left());
    }
    workload_.check_all_done(calm_from + kOwedCalm / 2);
    cluster_.check_invariants();
    return workload_.summary() + "; " + operator_.summary();
  }

 private:
  template <class Item>
  const Item& pick(const std::vector<Item>& items) {
    return items[random_.below(items.size())];
  }
  const store::Reader& reader() { return cluster_.reader(); }
  state::FoundJob rows_of(const model::Job& job) {
    return *must(state::find_job_rows(reader(), job.name));
  }
  Duration fault_length() { return any_duration(random_, seconds(10), minutes(30)); }
  // The cluster may refuse what a colleague asks.
  template <class Command>
  void attempt(state::Kind kind, const Command& command) {
    std::ignore = cluster_.write(kind, command);
  }
  template <class Command>
  void attempt_later(state::Kind kind, const Command& command) {
    cluster_.at(cluster_.now() + fault_length(), [this, kind, command] {
      cluster_.has_leader() ? attempt(kind, command) : attempt_later(kind, command);
      for (const JobFamily& family : workload_.families()) workload_.note_wait(family);
    });
  }
  NightCluster& cluster_with_pool() {
    store::Pool pool;
    pool.set_name(kOwedPool);
    pool.set_max_running(1'000);
    must(cluster_.write(state::Kind::SetPool, pool));
    return cluster_;
  }

  void pass(std::uint64_t presence_permille) {
    cluster_.pass(any_duration(random_, milliseconds(1), seconds(40)));
    if (happens(random_, 3)) cluster_.check_invariants();
    if (!cluster_.has_leader()) return;
    for (const JobFamily& family : workload_.families())
      is_kept_waiting(family) ? workload_.note_wait(family) : workload_.check_list(family);
    for (const JobFamily& family : workload_.families()) {
      if (family.root().name != kPollerJob && happens(random_, presence_permille))
        operator_.attend_to(family);
    }
  }

  // Times that still wait are not owed yet.
  bool is_kept_waiting(const JobFamily& family) {
    if (must(state::read_scheduler(reader())).has_pause()) return true;
    const state::FoundJob root = rows_of(family.root());
    if (root.definition.disabled()) return true;
    const bool has_pool = std::ranges::count(family.jobs, kOwedPool, &model::Job::pool) > 0;
    return has_pool &&
           (root.state.has_hold() || must(state::find_pool(reader(), kOwedPool))->has_pause());
  }

  std::string describe_work_left() {
    std::string text = operator_.describe_list();
    for (const store::Backfill& backfill : must(state::list_running_backfills(reader()))) {
      const state::FoundJob job = *must(state::find_job_rows(reader(), backfill.uid()));
      text += "\n" + job.definition.ShortDebugString() + "\n  " + backfill.ShortDebugString();
    }
    return text;
  }

  void disturb(const JobFamily& family) {
    const model::Job& job = pick(family.jobs);
    if (job.name == kPollerJob) return disturb_cluster();
    switch (random_.below(8)) {
      case 0: return workload_.break_job(job.name, cluster_.now() + fault_length());
      case 1: return hold(job.name);
      case 2: return cancel(job);
      case 3: return change_pipeline_run(family);
      case 4: return catch_up(family);
      case 5: return backfill_earlier_times(family);
      default: return cluster_.lose_leader(any_duration(random_, seconds(1), seconds(5)));
    }
  }

  void disturb_cluster() {
    const std::uint64_t kind = random_.below(5);
    if (kind == 0) cluster_.lose_leader(fault_length());
    if (kind == 1) {
      attempt(state::Kind::PauseScheduler, store::PauseSchedulerCommand());
      store::ResumeSchedulerCommand resume;
      resume.set_skips_missed(happens(random_, 500));
      attempt_later(state::Kind::ResumeScheduler, resume);
    } else if (kind == 2) {
      store::PausePoolCommand command;
      command.set_name(kOwedPool);
      attempt_later(state::Kind::PausePool, command);
      command.set_paused(true);
      attempt(state::Kind::PausePool, command);
    }
  }

  // Some holds are forgotten.
  void hold(const std::string& name) {
    store::HoldJobCommand command;
    command.set_name(name);
    if (happens(random_, 700)) attempt_later(state::Kind::HoldJob, command);
    command.mutable_hold()->set_reason("maintenance");
    attempt(state::Kind::HoldJob, command);
  }

  void cancel(const model::Job& job) {
    store::CancelRunsCommand command;
    command.set_uid(rows_of(job).state.uid());
    command.set_by("a colleague");
    if (happens(random_, 500)) model::set_time(command.mutable_dequeue_at(), cluster_.now());
    attempt(state::Kind::CancelRuns, command);
  }

  void change_pipeline_run(const JobFamily& family) {
    auto runs = must(state::list_messages<store::PipelineRun>(
        reader(), state::pipelines_of(rows_of(family.root()).state.uid())));
    std::erase_if(runs, [](const auto& run) { return state::has_succeeded(run); });
    if (runs.empty()) return;
    if (state::is_running(runs.back())) {
      store::CancelPipelineCommand command;
      *command.mutable_root() = runs.back().root();
      return attempt(state::Kind::CancelPipeline, command);
    }
    const store::PipelineRun& run = pick(runs);
    const auto plan = must(state::plan_resume(reader(), run, cluster_.now()));
    store::ResumePipelineCommand command;
    *command.mutable_root() = run.root();
    command.mutable_jobs()->Assign(plan.jobs.begin(), plan.jobs.end());
    command.mutable_request();
    command.set_revision(run.revision());
    attempt(state::Kind::ResumePipeline, command);
    workload_.note_wait(family);
  }

  store::StartBackfillCommand backfill_of(const JobFamily& family, Instant from, Instant to) {
    store::StartBackfillCommand command;
    command.set_name(family.root().name);
    store::BackfillRequest& request = *command.mutable_request();
    model::set_time(request.mutable_from(), from);
    model::set_time(request.mutable_to(), to);
    request.set_parallel(1 + static_cast<std::uint32_t>(random_.below(3)));
    request.set_include_dependents(family.jobs.size() > 1);
    return command;
  }

  void catch_up(const JobFamily& family) {
    auto command = backfill_of(family, kOwedStart, cluster_.now());
    command.mutable_request()->set_missed_only(true);
    if (happens(random_, 500)) command.mutable_request()->clear_include_dependents();
    attempt(state::Kind::StartBackfill, command);
  }

  // The long ones exceed what a job keeps of its executions and its pipeline runs.
  void backfill_earlier_times(const JobFamily& family) {
    if (!family.root().needs.empty()) return;
    const Instant end = workload_.first_time(family);
    const Instant from = end - family.period * (happens(random_, 200) ? 181 : 5);
    if (cluster_.write(state::Kind::StartBackfill, backfill_of(family, from, end - family.period)))
      workload_.expect_from(family, from);
  }

  SeededRandom random_;
  NightCluster cluster_{kOwedStart, random_};
  OwedWorkload workload_{cluster_with_pool(), random_};
  AdvisedOperator operator_{cluster_, workload_};
};

}  // namespace

std::string simulate_owed(std::uint64_t seed) {
  return OwedSimulation(seed).run();
}

}  // namespace dkron::sim
