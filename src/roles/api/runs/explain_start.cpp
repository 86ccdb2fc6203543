#include "roles/api/runs/explain_start.h"

#include <algorithm>

#include "core/state/needs/judge.h"
#include "core/state/start/policy.h"
#include "lib/base/try.h"
#include "roles/api/runs/explain_entry.h"

namespace dkron::api {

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

Result<std::string> explain_needs(const store::Reader& reader, const auth::Principal& caller,
                                  const model::Job& job, Instant time, Instant now) {
  DK_ASSIGN(const auto rows, state::find_job_rows(reader, job.uid));
  if (!rows) return std::string();
  DK_ASSIGN(auto needs,
            state::preview_needs(reader, rows->definition, time, TimeZone::local(), now));
  if (needs.state == state::NeedsState::Met) return std::string();
  hide_need(caller, &needs.unmet);
  return " It is skipped unless its need is met by " +
         format_rfc3339(needs.deadline.floor_seconds()) + ": " + state::describe_need(needs.unmet) +
         "." + state::advise_on_need(needs.unmet);
}

}  // namespace dkron::api
