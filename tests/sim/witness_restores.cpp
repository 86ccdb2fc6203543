// How the Witness follows jobs through the restore of a snapshot, or of single jobs.
#include "core/state/machine.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "report.h"
#include "restore.pb.h"
#include "witness.h"

namespace dkron::sim {
namespace {

void check_passed_timer(const store::Reader& reader, const std::string& name,
                        const store::MissCommand& gap) {
  const auto job = must(state::find_job(reader, name));
  if (!job) return;  // Deleted in the same entry.
  const cron::Schedule schedule = must(model::parse_schedule(*job, TimeZone::utc()));
  if (schedule.kind() != cron::Schedule::Kind::At && schedule.kind() != cron::Schedule::Kind::After)
    fail_simulation("a restore skips times of the recurring job " + name);
  if (schedule.instant() > model::get_time(gap.now()) + state::kClockBack)
    fail_simulation("a restore skips the timer " + name + ", which has not passed");
  if (!must(state::find_outcome(reader, job->uid, schedule.instant())))
    fail_simulation("the restored timer " + name + " has passed without a record");
}

}  // namespace

void Witness::on_restore() {
  jobs_.clear();
  edits_.clear();
  admitted_.clear();
  must(state::visit_jobs(reader(), [this](const model::Job& job) {
    watch_restored(job);
    return true;
  }));
}

void Witness::watch_restored(const model::Job& job) {
  Watched& w = jobs_[job.uid];
  w.job = must(state::require_job(reader(), job.name));
  w.schedule = must(model::parse_schedule(w.job, TimeZone::utc()));
  w.next = job.next;
  w.newest = job.last_instant;
}

// For a job that exists, the restore is an edit, except that a one-time schedule that has passed is
// recorded as restored. A deleted job continues after the restore (docs/reference/backup-rules.md,
// "What a restored job gets").
void Witness::on_restored_jobs(const std::string& payload) {
  const auto command = decode<store::RestoreObjectsCommand>(payload);
  for (const auto& plan : command.plans()) {
    if (plan.replaced_uid() != 0) {
      if (!command.replaces()) continue;
      store::SetJobCommand edit = plan.save();
      if (plan.has_gap()) {
        check_passed_timer(reader(), edit.definition().name(), plan.gap());
        edit.clear_next();
      }
      on_set_job(edit, {});
      continue;
    }
    const auto job = must(state::find_job(reader(), plan.save().definition().name()));
    if (!job) continue;  // Deleted in the same entry.
    watch_restored(*job);
    if (!job->next.is_zero() && job->next <= model::get_time(plan.save().now()))
      fail_simulation("a restored job may repeat a time: " + say(jobs_[job->uid]));
  }
}

}  // namespace dkron::sim
