// The descriptor of backfills.
#include "core/state/backfill/backfill_rows.h"
#include "core/state/backfill/lost_times.h"
#include "core/state/backfill/rules.h"
#include "core/state/runs/open_run.h"
#include "core/state/subject_builder.h"

namespace dkron::state {
namespace {

bool is_own_backfill(std::string_view key, std::string_view value) {
  store::Backfill backfill;
  return key.size() == kUidKeyBytes && parse_into(value, &backfill) &&
         backfill.uid() == uid_in(key);
}

// A restore ends all pipeline runs.
bool fail_restored_pipelines(RestoredRow* row) {
  auto backfill = parse_as<store::Backfill>(row->value);
  if (!backfill.request().include_dependents()) return true;
  backfill.set_failed(backfill.failed() + running_of(backfill));
  row->value = to_row_bytes(backfill);
  return true;
}

// The subject of pipelines checks a backfill that includes dependent jobs.
Result<void> check_plain_backfill(InvariantCheck& check, const FoundJob& job) {
  DK_ASSIGN(const auto backfill, find_backfill(check.reader, job.state.uid()));
  if (!backfill || backfill->request().include_dependents()) return {};
  return check_backfill(check, *backfill, 0);
}

Result<void> abandon_after_recovery(Txn& txn, const store::Recovery& recovery) {
  return abandon_backfills(txn, recovery.at(), "an outage recovery");
}

}  // namespace

Result<void> check_backfill(InvariantCheck& check, const store::Backfill& backfill,
                            std::uint64_t pipeline_runs) {
  const std::uint64_t uid = backfill.uid();
  check.expect(backfill.launched() <= backfill.total(), "its backfill launched too many runs");
  DK_ASSIGN(const auto times,
            read_message<store::BackfillTimes>(check.reader, store::keys::backfill_times(uid)));
  check.expect_count(static_cast<std::uint64_t>(times.steps_ns_size()),
                     has_pending(backfill) ? backfill.total() : 0, "backfill times");
  std::uint64_t running = pipeline_runs;
  DK_TRY(scan_prefix<store::OpenGroup>(
      check.reader, store::keys::groups_of(uid), [&](std::string_view, const auto& group) {
        if (group.kind() == store::OpenGroup::BACKFILL && !group.is_reopened() &&
            !group.is_recalled() && !is_step(group) && !group.finishes_owed())
          ++running;
        return true;
      }));
  check.expect_count(running, running_of(backfill), "backfill runs in progress");
  check.expect(
      backfill.status() != store::Backfill::RUNNING || running > 0 || has_pending(backfill),
      "its backfill is running but has nothing left to do");
  return {};
}

Subject backfill_subject() {
  Subject subject;
  subject.commands = {
      command_row<apply_start_backfill, prepare_start_backfill>(
          Kind::StartBackfill, "StartBackfill", 7, Origin::User,
          [](auto& teller, auto& c) { return "backfill of " + teller.job(c.name()) + " started"; }),
      command_row<apply_cancel_backfill, prepare_cancel_backfill>(
          Kind::CancelBackfill, "CancelBackfill", 7, Origin::User,
          [](auto& teller, auto& c) {
            return "backfill of " + teller.job(c.name()) + " canceled";
          }),
      command_row<apply_backfill_run>(
          Kind::BackfillRun, "BackfillRun", 7, Origin::Cluster,
          [](auto& teller, auto& c) { return teller.job(c.uid()) + " run by a backfill"; }),
  };
  subject.rows = {
      {.prefix = "b/",
       .is_readable = is_own_backfill,
       .owner = Owner::JobOnce,
       .noun = "backfill",
       .json_name = "backfills",
       .adapt = fail_restored_pipelines},
      {.prefix = "e/", .is_readable = is_timed_row_of<store::BackfilledRun>, .owner = Owner::Job},
      {.prefix = "n/",
       .is_readable = is_row_of<store::BackfillTimes, kUidKeyBytes>,
       .owner = Owner::JobOnce},
  };
  subject.hooks = {.run_opening = leave_out_replayed_time,
                   .run_closed = end_backfill_run,
                   .result_corrected = correct_backfill_run,
                   .start_reported = settle_lost_time,
                   .cluster_recovered = abandon_after_recovery};
  subject.check_job = check_plain_backfill;
  return subject;
}

}  // namespace dkron::state
