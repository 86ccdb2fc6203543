#include "core/runner/due/read_ahead.h"

#include <utility>

#include "lib/base/assert.h"

namespace dkron::runner {

ReadAhead::ReadAhead(Services services, Term& term, PlannedJobs& cache)
    : services_(std::move(services)), term_(term), cache_(cache) {}

void ReadAhead::prepare(const std::vector<scheduler::Due>& jobs) {
  queue_.assign(jobs.begin(), jobs.end());
  prepare_page();
}

void ReadAhead::clear() {
  queue_.clear();
  reading_.clear();
  is_reading_ = false;
}

bool ReadAhead::is_upcoming(const state::JobSummary& job) const {
  const Instant now = services_.clock.wall();
  return !job.is_held && job.next > now && job.next <= now + kLead;
}

void ReadAhead::prepare_page() {
  if (is_reading_) return;
  std::vector<state::JobSummary> unread;
  state::JobSummary job;
  for (std::size_t i = 0; i < kPageJobs && !queue_.empty(); ++i, queue_.pop_front()) {
    if (!services_.index.find(queue_.front().uid, &job) || !is_upcoming(job)) continue;
    if (cache_.find(job.uid) != cache_.end()) continue;
    reading_.insert(job.uid);
    unread.push_back(job);
  }
  if (unread.empty()) {
    if (!queue_.empty()) alarm_.after(Duration(0), [this] { prepare_page(); });
    return;
  }
  is_reading_ = term_.read(
      [reader = PlanReader(services_), jobs = std::move(unread)] { return reader.read(jobs); },
      [this](std::vector<Planned> jobs) { on_read(std::move(jobs)); });
  if (!is_reading_) clear();  // The launcher reads them when they are due.
}

void ReadAhead::on_read(std::vector<Planned> jobs) {
  DK_ASSERT(is_reading_);
  is_reading_ = false;
  state::JobSummary job;
  for (Planned& planned : std::exchange(jobs, {})) {
    const std::uint64_t uid = planned.job->uid;
    if (!reading_.contains(uid) || planned.is_estimate) continue;
    if (!services_.index.find(uid, &job) || !is_upcoming(job)) continue;
    cache_.try_emplace(uid, std::move(planned));
  }
  reading_.clear();
  prepare_page();
}

}  // namespace dkron::runner
