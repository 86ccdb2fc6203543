// The descriptor of the list of owed work.
#include "core/state/owed/rules.h"
#include "core/state/owed/undone.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/subject_builder.h"

namespace dkron::state {
namespace {

bool is_owed_row(std::string_view key, std::string_view value) {
  OwedEntry entry;
  return parse_into(value, &entry) && is_valid(entry) &&
         key == owed_key(store::keys::read_u64(key.substr(kOwedRows.size())), entry);
}

// It may have been finished since the snapshot. The job's state changes its totals to match.
bool doubt_restored_entry(RestoredRow* row) {
  auto entry = parse_as<OwedEntry>(row->value);
  entry.set_is_stale(true);
  entry.clear_progress();
  row->value = to_row_bytes(entry);
  return true;
}

std::string describe_owed_change(CommandTeller& teller, const store::ChangeOwedCommand& command) {
  const char* what = command.action() == store::ChangeOwedCommand::DISMISS  ? " dismissed"
                     : command.action() == store::ChangeOwedCommand::CANCEL ? " no longer requested"
                                                                            : " requested";
  return "owed times of " + teller.job(command.uid()) + what;
}

std::string owed_time_text(std::int64_t time) {
  return format_rfc3339(Instant::from_unix_nanos(time));
}

Result<void> check_owed(InvariantCheck& check, const FoundJob& job) {
  if (check.checked_index != 0 && job.state.version() <= check.checked_index) return {};
  const std::uint64_t uid = job.state.uid();
  store::JobState::Owed totals;
  std::int64_t last_time = -1;
  DK_TRY(check.for_each<OwedEntry>(
      owed_rows_of(uid), [&](std::string_view key, const OwedEntry& entry) -> Result<void> {
        check.expect(is_valid(entry) && key == owed_key(uid, entry), "an owed entry is malformed");
        count_owed(entry, true, &totals);
        if (entry.kind() == OwedEntry::TIMES) {
          check.expect(entry.first() > last_time, "two of its owed entries overlap");
          last_time = entry.last();
        }
        check.expect(
            entry.progress() == OwedEntry::IDLE ||
                owed_position(entry.kind(), entry.last()) >= job.state.owed().requested_from(),
            "a requested entry would not be finished");
        if (entry.pipeline_run() == 0) return {};
        DK_ASSIGN(const auto run,
                  find_pipeline(check.reader, pipeline_root(uid, entry.pipeline_run())));
        check.expect(run && run->is_owed(), "the pipeline run of an owed entry is not kept");
        return {};
      }));
  totals.set_requested_from(job.state.owed().requested_from());
  check.expect(to_row_bytes(totals) == to_row_bytes(job.state.owed()) &&
                   job.state.has_owed() == (totals.entries() > 0),
               "its totals of owed work do not agree with its entries");
  return {};
}

}  // namespace

Subject owed_subject() {
  Subject subject;
  subject.commands = {
      command_row<apply_change_owed, prepare_change_owed>(
          Kind::ChangeOwed, "ChangeOwed", kOwedVersion, Origin::User,
          [](auto& teller, auto& c) { return describe_owed_change(teller, c); }),
      command_row<apply_mark_time, prepare_mark_time>(
          Kind::MarkTime, "MarkTime", kOwedVersion, Origin::User,
          [](auto& teller, auto& c) {
            return teller.job(c.uid()) + " marked as done for " + owed_time_text(c.time());
          }),
      command_row<apply_mark_owed, prepare_mark_owed>(
          Kind::MarkOwed, "MarkOwed", kSafeDefaultsVersion, Origin::User,
          [](auto& teller, auto& c) {
            return "owed times of " + teller.job(c.uid()) + " marked as done";
          }),
      command_row<apply_finish_owed>(Kind::FinishOwed, "FinishOwed", kOwedVersion, Origin::Cluster,
                                     [](auto& teller, auto& c) {
                                       return teller.job(c.uid()) + " run to finish " +
                                              owed_time_text(c.time());
                                     }),
      command_row<apply_list_owed_times>(
          Kind::ListOwedTimes, "ListOwedTimes", kOwedVersion, Origin::Cluster,
          [](auto& teller, auto& c) { return "owed times of " + teller.job(c.uid()) + " listed"; }),
      command_row<apply_adopt_owed>(Kind::AdoptOwed, "AdoptOwed", kOwedVersion, Origin::Cluster,
                                    [](auto& teller, auto& c) {
                                      return "owed times of " + teller.job(c.uid()) + " derived";
                                    }),
      command_row<apply_review_runs>(
          Kind::ReviewRuns, "ReviewRuns", kSafeDefaultsVersion, Origin::Cluster,
          [](auto& teller, auto& c) { return "runs of " + teller.job(c.uid()) + " reviewed"; }),
  };
  subject.rows = {
      {.prefix = kOwedRows,
       .is_readable = is_owed_row,
       .owner = Owner::Job,
       .adapt = doubt_restored_entry},
      {.prefix = kOwedClosureRows,
       .is_readable = is_row_of<store::OwedClosures, kOwedClosureRows.size() + 8>,
       .owner = Owner::JobOnce},
  };
  subject.hooks = {.run_opening = note_opening_run,
                   .run_closed = note_closed_run,
                   .result_corrected = note_corrected_run,
                   .times_recorded = note_recorded_times,
                   .pipeline_finished = note_finished_pipeline,
                   .backfill_time_skipped = note_skipped_backfill_time,
                   .backfill_abandoned = note_abandoned_backfill,
                   .backfill_started_at_step = note_unstarted_root,
                   .cluster_recovered = note_recovery};
  subject.hooks.root_marking = take_values_of_root_success;
  subject.hooks.step_marked = note_marked_step;
  subject.check_job = check_owed;
  return subject;
}

}  // namespace dkron::state
