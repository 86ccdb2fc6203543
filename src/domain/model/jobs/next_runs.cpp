#include "domain/model/jobs/next_runs.h"

#include <algorithm>

namespace dkron::model {

std::vector<Instant> next_runs(const Job& job, const TimeZone& server_zone, Instant now,
                               std::size_t count) {
  std::vector<Instant> runs;
  const auto schedule = parse_schedule(job, server_zone);
  if (!schedule) return runs;
  Job state = job;
  if (schedule->kind() == cron::Schedule::Kind::Every && !job.next.is_zero())
    state.last_instant = job.next - schedule->interval();
  while (runs.size() < count) {
    const Instant run = next_activation(state, *schedule, now);
    if (run.is_zero() || (!job.expires_at.is_zero() && run > job.expires_at)) break;
    runs.push_back(run);
    state.last_instant = run;
    now = std::max(now, run);
  }
  return runs;
}

}  // namespace dkron::model
