// The descriptor of `needs`.
#include <algorithm>

#include "core/state/needs/judge.h"
#include "core/state/needs/results.h"
#include "core/state/needs/rules.h"
#include "core/state/subject_builder.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

constexpr std::size_t kNeedJobKeyBytes = kNeededJobRows.size() + 8;
constexpr std::size_t kNeedTimeKeyBytes = kNeedJobKeyBytes + 12;

Result<void> check_need_links(InvariantCheck& check, const FoundJob& job) {
  for (const store::Need& need : job.definition.needs()) {
    DK_ASSIGN(const auto needed, find_job_rows(check.reader, need.job()));
    check.expect(needed && std::ranges::count(needed->state.needed_by(), job.state.name()) == 1,
                 "a job that it needs is missing or does not list it");
  }
  for (const std::string& name : job.state.needed_by()) {
    DK_ASSIGN(const auto other,
              read_message<store::JobDefinition>(check.reader, store::keys::definition(name)));
    check.expect(std::ranges::contains(other.needs(), job.state.name(), &store::Need::job),
                 "it lists a job that does not need it");
  }
  return {};
}

Result<void> check_job_needs(InvariantCheck& check, const FoundJob& job) {
  DK_TRY(check_need_links(check, job));
  if (job.definition.needs().empty() && job.state.waiting_times() == 0) return {};
  const std::uint64_t uid = job.state.uid();
  DK_TRY(check.expect_rows(need_rows_of(kWaitingTimeRows, uid), job.state.waiting_times(),
                           "waiting times"));
  if (job.state.version() <= check.checked_index) return {};
  return check.for_each<store::LedgerRow>(
      store::keys::ledger_of(uid), [&](std::string_view, const auto& row) -> Result<void> {
        if (!is_awaiting_needs(row)) return {};
        DK_ASSIGN(const auto waiting, check.reader.get(need_row_key(kWaitingTimeRows, uid,
                                                                    model::get_time(row.last()))));
        check.expect(waiting.has_value(), "a time is listed as waiting for needs, but is not");
        return {};
      });
}

}  // namespace

Subject needs_subject() {
  Subject subject;
  subject.commands = {
      command_row<apply_settle_needs>(Kind::SettleNeeds, "SettleNeeds", kNeedsVersion,
                                      Origin::Cluster,
                                      [](auto& teller, auto& c) {
                                        return "needs of " + teller.job(c.uid()) + " checked for " +
                                               format_rfc3339(model::get_time(c.time()));
                                      }),
  };
  subject.rows = {
      // A time that was waiting in a snapshot may have run since.
      {.prefix = kWaitingTimeRows,
       .is_readable = is_row_of<store::WaitingTime, kNeedTimeKeyBytes>,
       .restore = Restore::Dropped,
       .owner = Owner::Job},
      {.prefix = kNeededResultRows,
       .is_readable = is_row_of<store::NeededResult, kNeedTimeKeyBytes>,
       .owner = Owner::Job},
      {.prefix = kManualSuccessRows,
       .is_readable = is_row_of<store::NeededResult, kNeedTimeKeyBytes>,
       .owner = Owner::Job},
      {.prefix = kNeededJobRows,
       .is_readable = is_row_of<store::NeededResults, kNeedJobKeyBytes>,
       .owner = Owner::JobOnce},
  };
  subject.hooks = {.needs_due = find_unmet_need,
                   .needs_awaited = await_needs,
                   .step_marked = record_needed_mark,
                   .run_ended = record_needed_run,
                   .result_corrected = correct_needed_run};
  subject.check_job = check_job_needs;
  return subject;
}

}  // namespace dkron::state
