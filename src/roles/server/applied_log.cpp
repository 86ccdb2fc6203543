#include "roles/server/applied_log.h"

#include <algorithm>

namespace dkron::server {

void AppliedLog::wait(std::uint64_t index, Duration limit, std::function<void(bool)> done) {
  waiting_.push_back({index, clock_.steady() + limit, std::move(done)});
  const bool is_timer_running = waiting_.size() > 1;
  if (!is_timer_running || index <= applied_index_()) look();
}

void AppliedLog::look() {
  if (waiting_.empty()) return;
  const std::uint64_t applied = applied_index_();
  const Duration now = clock_.steady();
  const auto waits = [applied, now](const Waiting& w) {
    return w.index > applied && now < w.give_up_at;
  };
  const auto over = std::stable_partition(waiting_.begin(), waiting_.end(), waits);
  for (auto it = over; it != waiting_.end(); ++it) {
    // The Changes of what was applied are tasks that were posted before.
    loop_.post([done = std::move(it->done), is_there = it->index <= applied] { done(is_there); });
  }
  waiting_.erase(over, waiting_.end());
  if (!waiting_.empty()) timer_->start(kLookEvery, [this] { look(); });
}

}  // namespace dkron::server
