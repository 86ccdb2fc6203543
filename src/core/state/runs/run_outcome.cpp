#include "core/state/runs/run_outcome.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/state/runs/open_run.h"
#include "core/state/typed_rows.h"
#include "domain/model/execution_cause.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"

namespace dkron::state {

using store::RunSummary;

store::OpenGroup finished_run_of(std::vector<store::Execution> attempts) {
  std::ranges::stable_sort(attempts, {}, &store::Execution::attempt);
  store::OpenGroup run;
  std::map<std::uint32_t, store::Target*> retried;  // By the target's number.
  for (const store::Execution& attempt : attempts) {
    const std::uint32_t number = attempt.target_number();
    // Before cluster version 10, nothing links an attempt to its retry.
    if (number == 0 && attempt.has_retry()) continue;
    const auto earlier = retried.extract(number);
    store::Target* target = earlier ? earlier.mapped() : run.add_targets();
    if (attempt.has_retry()) retried.emplace(number, target);
    if (target->success() && attempt.never_started()) continue;
    target->set_number(number);
    target->set_node(attempt.node());
    target->set_attempt(attempt.attempt());
    target->set_phase(store::Target::FINAL);
    target->set_success(attempt.success());
    target->set_http_error(http_error_of(attempt));
    target->set_canceled_by(attempt.canceled_by());
  }
  return run;
}

Result<std::vector<store::Execution>> read_attempts(const store::Reader& reader, std::uint64_t uid,
                                                    std::int64_t group) {
  return list_messages<store::Execution>(reader, store::keys::executions_from(uid, group));
}

Result<store::OpenGroup> read_finished_run(const store::Reader& reader, std::uint64_t uid,
                                           std::int64_t group) {
  DK_ASSIGN(auto attempts, read_attempts(reader, uid, group));
  return finished_run_of(std::move(attempts));
}

std::string_view result_name(RunSummary::Outcome outcome) {
  switch (outcome) {
    case RunSummary::WAITING:
    case RunSummary::RUNNING: return "running";
    case RunSummary::SUCCESS: return "success";
    case RunSummary::CANCELED: return "cancelled";
    case RunSummary::PARTIALLY_FAILED: return "partially_failed";
    default: return "failed";
  }
}

std::string_view status_of(const store::OpenGroup& run) {
  const RunSummary::Outcome outcome = outcome_of(run);
  if (outcome != RunSummary::CANCELED) return result_name(outcome);
  return std::ranges::any_of(run.targets(), &store::Target::success) ? "partially_failed"
                                                                     : "failed";
}

void set_job_status(ClusterVersion version, const store::JobDefinition& definition,
                    const store::OpenGroup& run, store::JobState* state) {
  state->set_status(std::string(status_of(run)));
  state->clear_ignored_http_status();
  if (version >= kSafeDefaultsVersion || definition.executor() != "http") return;
  // Nothing reads this field, but the logs of earlier versions must replay to the same rows.
  const auto& settings = definition.executor_config().entries();
  const auto expected = settings.find("expectCode");
  if ((expected == settings.end() || expected->second.empty()) &&
      !definition.secrets().config().contains("expectCode"))
    state->set_ignored_http_status(http_error_of(run));
}

std::uint32_t http_error_of(const store::Execution& attempt) {
  const bool is_error = attempt.success() && model::is_http_error(attempt.http_status());
  return is_error ? attempt.http_status() : 0;
}

std::uint32_t http_error_of(const store::OpenGroup& run) {
  std::uint32_t error = 0;
  for (const store::Target& target : run.targets()) error = std::max(error, target.http_error());
  return error != 0 && outcome_of(run) == RunSummary::SUCCESS ? error : 0;
}

}  // namespace dkron::state
