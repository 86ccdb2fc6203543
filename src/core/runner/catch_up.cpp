#include "core/runner/catch_up.h"

#include <algorithm>

#include "lib/base/assert.h"

namespace dkron::runner {

bool CatchUp::applies_to(const model::Job& job) {
  return job.missed().policy == model::MissedPolicy::All &&
         (job.concurrency == "forbid" || job.concurrency == "queue" || job.max_active_runs > 0);
}

void CatchUp::add_backlog(const model::Job& job, Instant until) {
  if (!applies_to(job)) return;
  Instant& known = jobs_[job.uid].backlog_until;
  known = std::max(known, until);
}

std::optional<Instant> CatchUp::wait_limit(const model::Job& job, const scheduler::Step& launch,
                                           Instant now) {
  DK_ASSERT(launch.is_launch);
  if (!applies_to(job)) return std::nullopt;
  const auto found = jobs_.find(job.uid);
  const Progress progress = found == jobs_.end() ? Progress() : found->second;
  const bool is_backlog = launch.first <= progress.backlog_until;
  if (is_backlog && progress.delay > Duration(0)) return Instant();
  const Instant expected = launch.first + progress.delay;
  const bool is_next_due = !launch.next.is_zero() && launch.next + progress.delay <= now;
  if (is_backlog || is_next_due || now - expected > scheduler::kOnTime) {
    add_backlog(job, now);
    return Instant();
  }
  return now < expected ? std::optional(expected) : std::nullopt;
}

void CatchUp::on_launched(std::uint64_t uid, Instant time, Instant now) {
  const auto found = jobs_.find(uid);
  if (found == jobs_.end()) return;
  found->second.delay = now - time;
  found->second.launched_at = now;
  found->second.left_key_at = Instant();
  if (now - time < kCaughtUp) jobs_.erase(found);
}

std::optional<Instant> CatchUp::leave_key(std::uint64_t uid, Instant awake_since, Instant now) {
  const auto found = jobs_.find(uid);
  if (found == jobs_.end() || found->second.launched_at < awake_since) return std::nullopt;
  Instant& since = found->second.left_key_at;
  if (since.is_zero() || since > now) since = now;
  return now - since < kTurnTime ? std::optional(since + kTurnTime) : std::nullopt;
}

}  // namespace dkron::runner
