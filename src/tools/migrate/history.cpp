#include "tools/migrate/history.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace dkron::migrate {

bool has_results(const model::Job& job) {
  return job.success_count > 0 || job.error_count > 0 || !job.last_success.is_zero() ||
         !job.last_error.is_zero();
}

bool has_history(const model::Job& job) {
  const bool has_phase = !job.next.is_zero() && job.schedule.contains("@every");
  return has_results(job) || !job.status.empty() || has_phase;
}

Result<void> send_history(const model::Job& job, std::vector<model::Execution> executions,
                          Counting counting, Target& target) {
  std::erase_if(executions, [](const auto& run) { return run.finished_at.is_zero(); });
  std::ranges::sort(executions, {}, [](const model::Execution& run) {
    return std::tuple(run.group, run.attempt, run.started_at);
  });
  return target.import_history(job, executions, counting);
}

Result<void> copy_history(const model::Job& job, Cluster& source, Counting counting,
                          Target& target) {
  if (!has_results(job)) return send_history(job, {}, counting, target);
  auto executions = source.executions(job.name);
  if (!executions) return fail(executions.error());
  // The job was read first, so its counters do not include what has finished since.
  if (counting == Counting::Raise) {
    const Instant counted_until = std::max(job.last_success, job.last_error);
    std::erase_if(*executions, [&](const auto& run) { return run.finished_at > counted_until; });
  }
  return send_history(job, std::move(*executions), counting, target);
}

}  // namespace dkron::migrate
