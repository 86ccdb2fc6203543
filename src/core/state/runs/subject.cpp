// The descriptor of runs: launches, admission, results and the ledger.
#include "core/state/runs/lost_attempts.h"
#include "core/state/runs/no_start.h"
#include "core/state/runs/rules.h"
#include "core/state/start/need_status.h"
#include "core/state/subject_builder.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

const char* describe_result(const store::DoneCommand& done) {
  return done.success() ? "successfully" : done.lost() ? "as lost" : "with a failure";
}

bool is_output_row(std::string_view key, std::string_view) {
  return key.size() > kUidKeyBytes + 8;
}

bool is_execution_row(std::string_view key, std::string_view value) {
  return is_output_row(key, value) && is_row_of<store::Execution>(key, value);
}

bool has_key_of_group(RestoredRow* row) {
  return row->key ==
         store::keys::group(uid_in(row->key), parse_as<store::OpenGroup>(row->value).group());
}

// A run that was queued in the snapshot may have started since, so it never starts after a restore.
bool settle_restored_queue(RestoredRow* row) {
  auto time = parse_as<store::LedgerRow>(row->value);
  if (row->version >= 9 && time.outcome() == store::LedgerRow::SKIPPED &&
      (time.reason() == store::LedgerRow::QUEUED || is_awaiting_needs(time))) {
    if (is_awaiting_needs(time)) time.clear_blocked_by_job();
    time.set_reason(store::LedgerRow::RESTORED);
    row->value = to_row_bytes(time);
  }
  return true;
}

}  // namespace

Subject runs_subject() {
  Subject subject;
  subject.commands = {
      command_row<apply_launch>(Kind::Launch, "Launch", 1, Origin::Cluster,
                                [](auto& teller, auto& c) {
                                  return teller.job(c.uid()) + " launched for " +
                                         format_rfc3339(model::get_time(c.instant()));
                                }),
      command_row<apply_miss>(Kind::Miss, "Miss", 1, Origin::Cluster,
                              [](auto& teller, auto& c) {
                                return std::to_string(c.count()) +
                                       (c.count() == 1 ? " scheduled time of "
                                                       : " scheduled times of ") +
                                       teller.job(c.uid()) + " recorded as not run";
                              }),
      command_row<apply_manual_run>(
          Kind::ManualRun, "ManualRun", 1, Origin::User,
          [](auto& teller, auto& c) { return teller.job(c.name()) + " run manually"; }),
      command_row<apply_retry>(
          Kind::Retry, "Retry", 1, Origin::Cluster,
          [](auto& teller, auto& c) {
            return "attempt " + std::to_string(c.attempt()) + " of " + teller.job(c.uid()) +
                   (c.is_move() ? " reassigned from " + c.node() : " dispatched");
          }),
      command_row<apply_started>(
          Kind::Started, "Started", 1, Origin::Cluster,
          [](auto& teller, auto& c) { return teller.job(c.uid()) + " started on " + c.node(); }),
      command_row<apply_done>(Kind::Done, "Done", 1, Origin::Cluster,
                              [](auto& teller, auto& c) {
                                return teller.job(c.uid()) + " ended " + describe_result(c) +
                                       " on " + c.node();
                              }),
      command_row<apply_trim_ledger>(Kind::TrimLedger, "TrimLedger", 1, Origin::Cluster,
                                     [](auto& teller, auto& c) {
                                       return "old ledger rows of " + teller.job(c.uid()) +
                                              " deleted";
                                     }),
      command_row<apply_cancel_runs>(
          Kind::CancelRuns, "CancelRuns", 1, Origin::User,
          [](auto& teller, auto& c) { return "runs of " + teller.job(c.uid()) + " canceled"; }),
      command_row<apply_too_long>(Kind::TooLong, "TooLong", 1, Origin::Cluster,
                                  [](auto& teller, auto& c) {
                                    return teller.job(c.uid()) +
                                           " reported as running too long on " + c.node();
                                  }),
      command_row<apply_success_overdue>(Kind::SuccessOverdue, "SuccessOverdue", 7, Origin::Cluster,
                                         [](auto& teller, auto& c) {
                                           return teller.job(c.uid()) +
                                                  " reported as overdue for a success";
                                         }),
      command_row<apply_mark_node_wait>(Kind::MarkNodeWait, "MarkNodeWait", 11, Origin::Cluster,
                                        [](auto& teller, auto& c) {
                                          return teller.job(c.uid()) +
                                                 (c.is_waiting() ? " reported as waiting for a node"
                                                                 : " no longer waits for a node");
                                        }),
      command_row<apply_recall_run>(Kind::RecallRun, "RecallRun", 9, Origin::Cluster,
                                    [](auto& teller, auto& c) {
                                      return "run of " + teller.job(c.uid()) +
                                             " reported by its nodes";
                                    }),
      command_row<apply_reopen_runs, prepare_as_sent>(
          Kind::ReopenRuns, "ReopenRuns", 9, Origin::Cluster,
          [](auto&, auto& c) { return "lost runs found running on " + c.node(); }),
      command_row<apply_raise_fence>(Kind::RaiseFence, "RaiseFence", 9, Origin::Cluster,
                                     [](auto&, auto&) { return "fence raised"; }),
      command_row<apply_forget_lost_attempts>(
          Kind::ForgetLostAttempts, "ForgetLostAttempts", kUnstartedRunsVersion, Origin::Cluster,
          [](auto&, auto&) { return "lost attempts checked with their nodes"; }),
  };
  subject.rows = {
      {.prefix = "g/",
       .is_readable = is_row_of<store::OpenGroup, kUidKeyBytes + 8>,
       .owner = Owner::Job,
       .noun = "unfinished run",
       .json_name = "runs under way",
       .adapt = has_key_of_group},
      {.prefix = "x/",
       .is_readable = is_execution_row,
       .owner = Owner::Job,
       .noun = "execution",
       .json_name = "executions"},
      {.prefix = "o/",
       .is_readable = is_output_row,
       .owner = Owner::Job,
       .noun = "output",
       .json_name = "outputs"},
      {.prefix = "l/",
       .is_readable = is_timed_row_of<store::LedgerRow>,
       .owner = Owner::Job,
       .noun = "ledger row",
       .json_name = "outcomes of the ledger",
       .adapt = settle_restored_queue},
      // After a restore, it is unknown whether these runs have started since the snapshot.
      {.prefix = "f/",
       .is_readable = is_row_of<store::FollowUp, kUidKeyBytes + 8>,
       .restore = Restore::Dropped,
       .noun = "pending dependency trigger",
       .json_name = "children to start"},
      {.prefix = "w/", .restore = Restore::Dropped, .owner = Owner::Job},
      // After a restore, it is unknown whether their times have been started again.
      {.prefix = kLostAttemptRows, .restore = Restore::Dropped},
      {.prefix = "k/",
       .is_readable = is_row_of<store::KeyedJobs>,
       .noun = "concurrency key",
       .json_name = "keys of concurrency"},
      {.prefix = "d/",
       .is_readable = is_row_of<store::DailyStatistics>,
       .noun = "daily statistics record",
       .json_name = "days of statistics"},
      {.prefix = "m/deleted-runs/", .restore = Restore::NotArchived},
  };
  subject.hooks = {.run_closed = mark_unstarted_time};
  subject.check_job = check_runs;
  subject.check = check_concurrency_keys;
  return subject;
}

}  // namespace dkron::state
