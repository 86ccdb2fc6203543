#include "core/runner/time_limits.h"

#include <algorithm>

namespace dkron::runner {

bool TimeLimits::has_passed(const model::Job& job, Instant since) const {
  return job.*length_ > Duration(0) && services_.clock.wall() - since >= job.*length_;
}

void TimeLimits::begin(const model::Job& job, const Key& run, Instant since) {
  const Duration length = job.*length_;
  if (length <= Duration(0)) return;
  // Neither a retry nor a new leader gives a run its time again.
  const Duration passed = services_.clock.wall() - since;
  const Duration left = std::clamp<Duration>(length - passed, Duration(0), length);
  set(run, {services_.clock.steady() + left, length});
}

void TimeLimits::end(const state::AttemptFinished& attempt) {
  if (attempt.has_retry) return;  // The pause before it counts, too.
  end(Key{attempt.uid, attempt.execution.group, attempt.execution.node_name});
}

void TimeLimits::end(const Key& key) {
  const auto found = limits_.find(key);
  if (found == limits_.end()) return;
  by_time_.erase({found->second.due, found->first});
  limits_.erase(found);
}

void TimeLimits::clear() {
  limits_.clear();
  by_time_.clear();
}

void TimeLimits::set(const Key& key, Limit limit) {
  const auto [entry, is_new] = limits_.try_emplace(key);
  if (!is_new) by_time_.erase({entry->second.due, key});
  entry->second = limit;
  by_time_.emplace(limit.due, key);
  if (by_time_.begin()->second == key) arm();
}

void TimeLimits::arm() {
  if (by_time_.empty()) return;
  const Duration wait = by_time_.begin()->first - services_.clock.steady();
  alarm_.after(std::max(wait, Duration(0)), [this] { look(); });
}

void TimeLimits::look() {
  const Duration now = services_.clock.steady();
  while (!by_time_.empty() && by_time_.begin()->first <= now) {
    const Key key = by_time_.begin()->second;
    const Duration length = limits_.at(key).length;
    by_time_.erase(by_time_.begin());
    limits_.erase(key);
    propose(key, length);
  }
  arm();
}

void TimeLimits::propose(const Key& key, Duration length) {
  term_.propose({make_command_(key, length, services_.clock.wall())},
                [this, key, length](const Result<std::vector<raft::Outcome>>& outcomes) {
                  // Refused: it is over, or was done before.
                  if (!outcomes) set(key, {services_.clock.steady() + kAgain, length});
                });
}

}  // namespace dkron::runner
