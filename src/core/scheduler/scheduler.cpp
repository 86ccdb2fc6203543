#include "core/scheduler/scheduler.h"

#include <algorithm>

#include "lib/base/log.h"

namespace dkron::scheduler {

Scheduler::Scheduler(TaskLoop& loop, const Clock& clock, Callbacks callbacks, Duration recheck)
    : clock_(clock),
      callbacks_(std::move(callbacks)),
      recheck_(recheck),
      timer_(loop.make_timer()) {}

void Scheduler::start() {
  running_ = true;
  awake_since_ = newest_wall_ = last_wall_ = clock_.wall();
  last_steady_ = clock_.steady();
  arm();
}

void Scheduler::stop() {
  running_ = false;
  timer_->cancel();
}

void Scheduler::set(std::uint64_t uid, Instant next) {
  if (next.is_zero()) {
    remove(uid);
    return;
  }
  auto [entry, added] = next_.try_emplace(uid, next);
  if (!added && entry->second == next) return;
  entry->second = next;
  const bool first = heap_.empty() || next < heap_.top().next;
  heap_.push(Entry{next, uid});
  if (heap_.size() > 64 + 2 * next_.size()) compact();
  if (running_ && first) arm();
}

void Scheduler::bring_forward(std::uint64_t uid, Instant next) {
  if (const auto entry = next_.find(uid); entry == next_.end() || next < entry->second)
    set(uid, next);
}

void Scheduler::remove(std::uint64_t uid) {
  next_.erase(uid);
}

void Scheduler::clear() {
  next_.clear();
  heap_ = {};
}

void Scheduler::compact() {
  std::vector<Entry> entries;
  entries.reserve(next_.size());
  for (const auto& [uid, next] : next_) entries.push_back(Entry{next, uid});
  heap_ = decltype(heap_)(std::greater<>(), std::move(entries));
}

void Scheduler::arm() {
  Duration delay = recheck_;
  if (!heap_.empty()) {
    delay = std::clamp<Duration>(heap_.top().next - clock_.wall(), Duration(0), recheck_);
  }
  wake_at_ = clock_.steady() + delay;
  timer_->start(delay, [this] { tick(); });
}

void Scheduler::tick() {
  if (!running_) return;
  const Instant now = clock_.wall();
  check_clocks(now);
  auto due = take_due(now);
  if (!due.empty()) callbacks_.on_due(std::move(due));
  if (running_) arm();
}

void Scheduler::check_clocks(Instant wall) {
  const Duration steady = clock_.steady();
  const Duration step =
      (wall - std::exchange(last_wall_, wall)) - (steady - std::exchange(last_steady_, steady));
  if (step > kClockStep) {
    log::warning("scheduler: The system clock stepped forward, or the machine was suspended",
                 {{"by", step}});
  }
  const Duration late = steady - wake_at_;
  if (late > kLateTick) {
    log::warning("scheduler: The event loop was delayed", {{"late", late}});
  }
  if (step > kClockStep || late > kLateTick || wall < awake_since_) awake_since_ = wall;
  if (newest_wall_ - wall > kClockBack) {
    log::warning("scheduler: The system clock stepped back", {{"by", newest_wall_ - wall}});
    newest_wall_ = wall;
    callbacks_.on_clock_back();
  } else if (step < -kClockStep) {
    log::warning("scheduler: The system clock stepped back; launches resume when it catches up",
                 {{"by", -step}, {"until", newest_wall_}});
  }
  newest_wall_ = std::max(newest_wall_, wall);
}

// From the top of the heap.
void Scheduler::drop_stale() {
  while (!heap_.empty()) {
    const auto entry = next_.find(heap_.top().uid);
    if (entry != next_.end() && entry->second == heap_.top().next) return;
    heap_.pop();
  }
}

std::optional<Instant> Scheduler::nearest() {
  drop_stale();
  if (heap_.empty()) return std::nullopt;
  return heap_.top().next;
}

std::vector<Due> Scheduler::take_due(Instant now) {
  std::vector<Due> due;
  for (auto next = nearest(); next && *next <= now && due.size() < kDuePerTick; next = nearest()) {
    const std::uint64_t uid = heap_.top().uid;
    heap_.pop();
    next_.erase(uid);
    due.push_back(Due{uid, *next});
  }
  return due;
}

}  // namespace dkron::scheduler
