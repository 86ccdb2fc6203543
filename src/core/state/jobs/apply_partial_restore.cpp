// Restoring chosen objects (backup/partial_restore.h).
//
// Each is saved by the rule that saves it for a user, so all limits and counters apply. A deleted
// job gets a new uid, because nodes and caches may still refer to its old one.
#include <algorithm>
#include <set>

#include "core/state/backfill/rules.h"
#include "core/state/backup/partial_restore.h"
#include "core/state/backup/rules.h"
#include "core/state/calendars/calendars.h"
#include "core/state/jobs/plan_save.h"
#include "core/state/jobs/rules.h"
#include "core/state/machine.h"
#include "core/state/runs/rules.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/text/go_text.h"
#include "lib/cron/following.h"
#include "storage/store/generations.h"

namespace dkron::state {
namespace {

using RestoredJobPlan = store::RestoreObjectsCommand::JobPlan;

// Nothing has checked that the uploaded rows fit together.
Result<FoundJob> get_uploaded_job(const store::Reader& snapshot, const std::string& name) {
  FoundJob job;
  DK_ASSIGN(const bool exists, read_into(snapshot, store::keys::definition(name), &job.definition));
  DK_TRY(read_into(snapshot, store::keys::state(job.definition.uid()), &job.state));
  if (exists && job.state.name() == name) return job;
  return fail(ErrorCode::NotFound, "the snapshot has no job " + go::quote(name));
}

Result<std::uint64_t> measure_history(const store::Reader& snapshot, std::uint64_t uid) {
  std::uint64_t size_bytes = 0;
  for (const RowKind* kind : row_kinds()) {
    if (kind->owner == Owner::None) continue;
    const std::string rows = owned_rows(*kind, uid);
    DK_TRY(snapshot.scan(rows, store::keys::end_of(rows), [&size_bytes](auto key, auto value) {
      size_bytes += key.size() + value.size();
      return size_bytes <= kRestoredHistoryLimitBytes;
    }));
  }
  return size_bytes;
}

// A leader whose clock was slightly ahead may have launched times after `now`.
Result<Instant> find_end_of_gap(const PrepareContext& context) {
  DK_ASSIGN(const auto deleted, read_message<store::Time>(context.reader, kDeletedUntilKey));
  DK_ASSIGN(const auto restore, read_restore(context.reader));
  Instant end = context.now;
  for (const Instant time : {model::get_time(deleted), model::get_time(restore.decided_until())}) {
    if (time <= context.now + kClockBack) end = std::max(end, time);
  }
  return end;
}

// The times since the snapshot may have run before the job was deleted or edited.
Result<void> plan_gap(const PrepareContext& context, const model::Job& job, RestoredJobPlan* plan) {
  DK_ASSIGN(const auto schedule, model::parse_schedule(job, context.server_zone));
  DK_ASSIGN(const Instant end, find_end_of_gap(context));
  const store::Overdue times = find_overdue(job, schedule, end);
  if (!times.has_first()) return {};
  *plan->mutable_save()->mutable_next() = times.first();
  store::MissCommand& gap = *plan->mutable_gap();
  *gap.mutable_first() = times.first();
  *gap.mutable_last() = times.last();
  *gap.mutable_now() = plan->save().now();
  gap.set_count(times.count());
  gap.set_count_is_minimum(times.count_is_minimum());
  gap.set_reason(store::LedgerRow::RESTORED);
  const Instant next = cron::following(schedule, model::get_time(times.last()));
  if (!next.is_zero()) model::set_time(gap.mutable_next(), next);
  return {};
}

Result<RestoredJobPlan> plan_restored_job(const PrepareContext& context, const FoundJob& archived) {
  model::Job job = model::to_job(archived.definition, archived.state);
  DK_TRY(model::validate_name(job.name));
  if (!job.is_child()) DK_TRY(model::parse_schedule(job, context.server_zone));
  DK_TRY(read_days(context.reader, &job));
  DK_ASSIGN(const auto current, find_job(context.reader, job.name));
  if (current) job.last_instant = std::max(job.last_instant, current->last_instant);
  RestoredJobPlan plan;
  DK_ASSIGN(*plan.mutable_save(),
            plan_save(job, current ? &*current : nullptr, context.server_zone, context.now));
  // The rest of the definition is already in the log.
  store::JobDefinition& stamp = *plan.mutable_save()->mutable_definition();
  stamp.Clear();
  stamp.set_name(job.name);
  stamp.set_changed_by(context.by.empty() ? "a snapshot restore"
                                          : context.by + ", restoring a snapshot");
  *stamp.mutable_changed_at() = plan.save().now();
  if (current) plan.set_replaced_uid(current->uid);
  if (job.is_child()) return plan;
  // A recurring job continues as after an edit, but a timer has no later time.
  DK_ASSIGN(const auto schedule, model::parse_schedule(job, context.server_zone));
  using enum cron::Schedule::Kind;
  const bool sets_timer =
      current && (!current->has_same_schedule(job) || current->disabled || current->is_child()) &&
      (schedule.kind() == At || schedule.kind() == After);
  if (sets_timer)
    job.last_instant = std::max(job.last_instant, model::get_time(plan.save().overdue().last()));
  if (!current || sets_timer) DK_TRY(plan_gap(context, job, &plan));
  return plan;
}

Result<void> plan_restored_jobs(const PrepareContext& context, const store::Reader& snapshot,
                                store::RestoreObjectsCommand* command) {
  const std::set<std::string> names(command->jobs().begin(), command->jobs().end());
  if (names.size() > kMergedJobsLimit || std::ssize(names) != command->jobs_size())
    return invalid("jobs must have at most 1000 names, and none twice");
  std::uint64_t total_bytes = 0;
  for (const std::string& name : command->jobs()) {
    DK_ASSIGN(const FoundJob archived, get_uploaded_job(snapshot, name));
    DK_ASSIGN(const auto size_bytes, measure_history(snapshot, archived.state.uid()));
    total_bytes += size_bytes;
    if (total_bytes > kRestoredHistoryLimitBytes)
      return fail(ErrorCode::TooLarge, "one request can restore at most 128 MiB of history");
    auto plan = plan_restored_job(context, archived);
    if (!plan) return fail(plan.error().code, "job " + name + ": " + plan.error().message);
    *command->add_plans() = std::move(*plan);
  }
  return {};
}

Result<void> plan_restored_object(const PrepareContext& context, const store::Reader& snapshot,
                                  store::RestoreObjectsCommand* command) {
  DK_ASSIGN(const std::string key, restorable_key(command->object()));
  const RowKind& kind = *find_row_kind(key);
  if (kind.copy == nullptr) return invalid("name a job in jobs, not in object");
  DK_ASSIGN(const auto row, snapshot.get(key));
  if (!row) return fail(ErrorCode::NotFound, "the snapshot has no " + command->object());
  const Write write = kind.copy(key.substr(kind.prefix.size()), *row);
  auto& copy = *command->mutable_copy();
  copy.set_kind(static_cast<std::uint32_t>(write.kind));
  DK_ASSIGN(*copy.mutable_payload(), find_command(write.kind)->prepare(context, write.payload));
  return {};
}

Result<Outcome> copy_restored_object(Txn& txn, const store::RestoreObjectsCommand& command) {
  DK_ASSIGN(const auto current, txn.batch().get(restorable_key(command.object()).value_or("")));
  store::RestoreObjectsAnswer answer;
  if (current && !command.replaces()) {
    answer.add_skipped(command.object());
  } else {
    DK_TRY_RULE(apply_step(txn, {static_cast<std::uint16_t>(command.copy().kind()), kCommandVersion,
                                 0, command.copy().payload()}));
  }
  return accept(answer);
}

Result<Outcome> save_restored_job(Txn& txn, Txn& snapshot, const RestoredJobPlan& plan) {
  const std::string& name = plan.save().definition().name();
  DK_ASSIGN(const auto current, txn.read<store::JobDefinition>(store::keys::definition(name)));
  if (current.uid() != plan.replaced_uid())
    return refuse(ErrorCode::Conflict,
                  "job " + name + " was changed by another request; try again");
  DK_ASSIGN(const FoundJob archived, get_uploaded_job(snapshot.batch(), name));
  store::SetJobCommand save = plan.save();
  *save.mutable_definition() = archived.definition;
  *save.mutable_definition()->mutable_changed_at() = save.now();
  save.mutable_definition()->set_changed_by(plan.save().definition().changed_by());
  if (plan.replaced_uid() != 0) {
    save.set_is_restore(true);
    *save.mutable_restored() = archived.state;
  } else {
    // An incomplete upload is the client's mistake, and must not stop the servers.
    const auto lost = lose_runs(snapshot, archived.state.uid(), model::get_time(save.now()));
    if (!lost && lost.error().code == ErrorCode::Corrupt)
      return refuse(ErrorCode::InvalidArgument,
                    "the uploaded rows of job " + name + " are incomplete");
    DK_TRY(lost);
  }
  DK_ASSIGN(Outcome saved, apply_set_job(txn, save));
  if (saved.code != ErrorCode::Ok) saved.message.insert(0, "job " + name + ": ");
  return saved;
}

Result<Outcome> record_restored_gap(Txn& txn, const RestoredJobPlan& plan) {
  if (!plan.has_gap()) return Outcome{};
  const std::string& name = plan.save().definition().name();
  DK_ASSIGN(const auto job, txn.read<store::JobDefinition>(store::keys::definition(name)));
  store::MissCommand gap = plan.gap();
  gap.set_uid(job.uid());
  gap.set_schedule_revision(job.schedule_revision());
  return apply_miss(txn, gap);
}

Result<Outcome> complete_replaced_job(Txn& txn, const store::Reader& snapshot,
                                      const RestoredJobPlan& plan) {
  const std::string& name = plan.save().definition().name();
  DK_TRY(add_missing_executions(txn, snapshot, name, plan.save().now()));
  DK_ASSIGN(const FoundJob archived, get_uploaded_job(snapshot, name));
  DK_ASSIGN(const auto current, txn.read<store::JobState>(store::keys::state(plan.replaced_uid())));
  const Instant now = model::get_time(plan.save().now());
  if (current.has_hold() || !facts_of(archived.definition, archived.state).is_on_hold(now))
    return Outcome{};
  store::HoldJobCommand hold;
  hold.set_name(name);
  *hold.mutable_hold() = archived.state.hold();
  *hold.mutable_now() = plan.save().now();
  return apply_hold_job(txn, hold);
}

}  // namespace

Result<void> prepare_restore_objects(const PrepareContext& context,
                                     store::RestoreObjectsCommand* command) {
  if (command->jobs().empty() == command->object().empty())
    return invalid("give either jobs or object");
  DK_ASSIGN(const auto restore, read_restore(context.reader));
  DK_TRY(check_restore_id(restore, command->id()));
  DK_ASSIGN(const auto cluster, read_cluster(context.reader));
  if (cluster.paused())
    return fail(ErrorCode::Conflict,
                "job submissions are paused; resume them with POST /v1/unpause");
  command->set_pages(restore.pages());
  command->clear_plans();
  command->clear_copy();
  const store::GenerationReader snapshot(context.reader, restore.generation());
  return command->jobs().empty() ? plan_restored_object(context, snapshot, command)
                                 : plan_restored_jobs(context, snapshot, command);
}

Result<Outcome> apply_restore_objects(Txn& txn, const store::RestoreObjectsCommand& command) {
  DK_ASSIGN(const auto restore, read_restore(txn.batch()));
  if (!check_restore_id(restore, command.id()) || restore.pages() != command.pages())
    return refuse(ErrorCode::Conflict, "the uploaded snapshot has changed; try again");
  if (command.has_copy()) return copy_restored_object(txn, command);
  store::GenerationBatch rows(txn.batch(), restore.generation());
  Changes unpublished;
  Txn snapshot(rows, txn.index(), unpublished);
  store::RestoreObjectsAnswer answer;
  std::vector<const RestoredJobPlan*> saved;
  txn.deferred_dependents().emplace();
  for (const RestoredJobPlan& plan : command.plans()) {
    if (plan.replaced_uid() != 0 && !command.replaces()) {
      answer.add_skipped("jobs/" + plan.save().definition().name());
      continue;
    }
    DK_TRY_RULE(save_restored_job(txn, snapshot, plan));
    saved.push_back(&plan);
  }
  DK_TRY(add_deferred_dependents(txn));
  txn.deferred_dependents().reset();
  if (!saved.empty())
    DK_TRY(abandon_backfills(snapshot, saved.front()->save().now(), "a snapshot restore"));
  DK_TRY(snapshot.run_deferred());
  // The history of a pipeline refers to its other jobs, so all of them need their uids first.
  for (const RestoredJobPlan* plan : saved) {
    if (plan->replaced_uid() == 0) {
      DK_TRY(adopt_history(txn, rows, plan->save().definition().name()));
    } else {
      DK_TRY_RULE(complete_replaced_job(txn, rows, *plan));
    }
    DK_TRY_RULE(record_restored_gap(txn, *plan));
  }
  return accept(answer);
}

}  // namespace dkron::state
