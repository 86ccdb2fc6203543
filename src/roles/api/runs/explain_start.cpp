#include "roles/api/runs/explain_start.h"

#include <algorithm>

#include "core/state/needs/judge.h"
#include "core/state/owed/owed_rows.h"
#include "core/state/start/policy.h"
#include "lib/base/try.h"
#include "roles/api/runs/explain_entry.h"

namespace dkron::api {
namespace {

// Like state::advise_on_need(), but it knows when a manual run would leave the needed time owed.
Result<std::string> read_need_advice(const store::Reader& reader, const store::NeedStatus& need) {
  std::string advice = state::advise_on_need(need);
  DK_ASSIGN(const auto entry, state::find_owed_need(reader, need));
  if (advice.empty() || !entry || entry->kind() == state::OwedEntry::MERGED) return advice;
  const std::string& name = need.need().job();
  DK_ASSIGN(const auto job, state::find_job_rows(reader, name));
  const bool ends_with_any_success = entry->kind() == state::OwedEntry::LATEST && job &&
                                     !state::must_each_succeed(job->definition);
  if (ends_with_any_success) return advice;
  return std::string(" That time is owed: ") +
         (job && job->state.has_hold() ? "end the hold, and " : "") + "run `dkron owed finish " +
         name + "`.";
}

}  // namespace

Result<std::string> explain_coming_skip(const store::Reader& reader, std::uint64_t uid,
                                        state::RunKind kind, Instant time, Instant now) {
  DK_ASSIGN(const auto job, state::find_job_rows(reader, uid));
  if (!job) return std::string();
  state::StartRequest request{kind, time, std::max(time, now)};
  request.ignores_rivals = true;
  DK_ASSIGN(auto facts, state::read_start_facts(reader, job->definition, job->state, request));
  facts.scheduler.is_paused = false;
  facts.scheduler.recovery_pause_since.reset();
  const state::Verdict verdict = state::may_start(facts, request);
  if (verdict.action != state::Verdict::Action::Skip) return std::string();
  return " As things stand, it will not run, because " + std::string(verdict.cause) + ".";
}

Result<std::string> read_skip_advice(const store::Reader& reader, const model::Job& job,
                                     const store::LedgerRow& row, Instant time) {
  if (row.reason() != store::LedgerRow::NEEDS_UNMET) return std::string();
  DK_ASSIGN(const auto entry, state::find_owed_around(reader, job.uid, time.unix_nanos()));
  // The row does not know whether the needed work has been done since.
  DK_ASSIGN(const auto needed, state::find_owed_need(reader, row.need()));
  const bool is_settled = entry && !needed && row.need().has_time();
  DK_ASSIGN(const auto advice, is_settled ? std::string() : read_need_advice(reader, row.need()));
  // A catch-up would leave the steps owed.
  if (!entry || job.dependent_jobs.empty()) return advice + state::advise_on_skip(job.name, time);
  return advice + " Once the need is met, `dkron owed finish " + job.name +
         "` runs the skipped time.";
}

Result<std::string> explain_owed_steps(const store::Reader& reader, const model::Job& job,
                                       Instant time) {
  if (job.dependent_jobs.empty()) return std::string();
  DK_ASSIGN(const auto entry, state::find_owed_time(reader, job.uid, time.unix_nanos()));
  if (!entry ||
      (!entry->has_root_success() && (entry->step().empty() || entry->step() == job.name)))
    return std::string();
  return " A step below it has not succeeded, so that time is still owed; see `dkron owed " +
         job.name + "`.";
}

Result<std::string> explain_needs(const store::Reader& reader, const auth::Principal& caller,
                                  const model::Job& job, Instant time, Instant now) {
  DK_ASSIGN(const auto rows, state::find_job_rows(reader, job.uid));
  if (!rows) return std::string();
  DK_ASSIGN(auto needs,
            state::preview_needs(reader, rows->definition, time, TimeZone::local(), now));
  if (needs.state == state::NeedsState::Met) return std::string();
  hide_need(caller, &needs.unmet);
  DK_ASSIGN(const auto advice, read_need_advice(reader, needs.unmet));
  return " It is skipped unless its need is met by " +
         format_rfc3339(needs.deadline.floor_seconds()) + ": " + state::describe_need(needs.unmet) +
         "." + advice;
}

}  // namespace dkron::api
