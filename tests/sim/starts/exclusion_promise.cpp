// `forbid` and `queue` hold by default (docs/concurrency.md, docs/retries.md).
//
//   - A manual run does not start alongside another run of its job, unless the user opts out.
//   - A lost attempt is retried only if retry_on lists `lost`.
//   - A time of a `forbid` job is not skipped for another job's run while its own place in the
//   queue
//     is free.
//   - Only a run that has lasted a minute marks a job as hung.
#include <algorithm>
#include <set>

#include "core/state/commands.h"
#include "core/state/definitions/job_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "starts/promise.h"

namespace dkron::sim {
namespace {

class ExclusionPromise final : public Promise {
 public:
  using Promise::Promise;

  void before_entry(const raft::Command& first) override {
    must_be_refused_ = 0;
    has_free_place_ = 0;
    const auto kind = static_cast<state::Kind>(first.kind);
    if (kind == state::Kind::ManualRun) {
      const auto run = sim::decode<store::ManualRunCommand>(first.payload);
      const auto job = must(state::find_job(reader(), run.name()));
      if (job && is_exclusive(*job) && job->concurrency_scope != "node" && job->open_groups > 0 &&
          run.has_default_concurrency())
        must_be_refused_ = run.group();
    } else if (kind == state::Kind::Launch) {
      const auto launch = sim::decode<store::LaunchCommand>(first.payload);
      const auto job = must(state::find_job_rows(reader(), launch.uid()));
      if (job && !job->state.is_queued()) has_free_place_ = launch.group();
    }
  }

  void on_trigger(const Trigger& trigger) override {
    if (trigger.group == must_be_refused_ && trigger.launched_job != nullptr)
      broken(*trigger.launched_job, "a manual run starts alongside another run by default");
    if (trigger.group != has_free_place_ || trigger.reason != store::LedgerRow::CONCURRENCY) return;
    const auto job = must(state::find_job(reader(), trigger.uid));
    const auto row = must(state::find_outcome(reader(), trigger.uid, trigger.scheduled_at));
    if (job && row && !row->blocked_by_job().empty())
      broken(*job, describe(trigger) + " is skipped for job " + row->blocked_by_job());
  }

  void on_changes(const state::Changes& changes) override {
    std::set<std::uint64_t> edited;
    ended_.clear();
    for (const state::Change& change : changes) {
      const auto* edit = std::get_if<state::JobChanged>(&change);
      if (edit != nullptr && edit->definition_changed) edited.insert(edit->summary.uid);
    }
    for (const state::Change& change : changes) {
      const auto* end = std::get_if<state::AttemptFinished>(&change);
      if (end != nullptr) ended_.insert(end->uid);
      if (end == nullptr || !end->execution.lost || !end->has_retry || edited.contains(end->uid))
        continue;
      const auto job = must(state::find_job(reader(), end->uid));
      if (job && is_exclusive(*job) && !std::ranges::contains(job->retry_on, "lost"))
        broken(*job, "a lost attempt is retried, although retry_on does not list it");
    }
  }

  void on_command(const raft::Command& command) override {
    if (static_cast<state::Kind>(command.kind) != state::Kind::ReviewRuns) return;
    const auto review = sim::decode<store::ReviewRunsCommand>(command.payload);
    const auto job = must(state::find_job_rows(reader(), review.uid()));
    if (!job || !job->state.has_hung_run() || job->definition.concurrency() != "allow") return;
    const Instant latest_start = model::get_time(review.now()) - minutes(1);
    const auto is_old = [&](const store::OpenGroup& run) {
      return run.uid() == review.uid() && Instant::from_unix_nanos(run.group()) < latest_start;
    };
    // A later command of the entry may have ended the run.
    if (!ended_.contains(review.uid()) &&
        std::ranges::none_of(must(state::list_open_work(reader())).groups, is_old))
      broken(model::to_job(job->definition, job->state), "it is marked as hung without an old run");
  }

 private:
  static bool is_exclusive(const model::Job& job) {
    return job.concurrency == "forbid" || job.concurrency == "queue";
  }

  std::set<std::uint64_t> ended_;  // The jobs with a result in this entry.
  // The groups of the entry's first command, if that applies.
  std::int64_t must_be_refused_ = 0;
  std::int64_t has_free_place_ = 0;
};

}  // namespace

std::unique_ptr<Promise> make_exclusion_promise(const Scene& scene) {
  return std::make_unique<ExclusionPromise>(scene);
}

}  // namespace dkron::sim
