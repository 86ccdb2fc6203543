#include "roles/api/runs/explain_start.h"

#include <algorithm>

#include "core/state/start/policy.h"
#include "lib/base/try.h"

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

}  // namespace dkron::api
