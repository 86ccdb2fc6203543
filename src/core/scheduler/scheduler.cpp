#include "core/scheduler/scheduler.h"

#include <algorithm>
#include <queue>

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
  const bool first = heap_.empty() || next < heap_.front().next;
  heap_.push_back(Entry{next, uid});
  std::ranges::push_heap(heap_, std::greater<>());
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
  heap_ = std::vector<Entry>();
}

void Scheduler::compact() {
  std::vector<Entry> entries;
  entries.reserve(next_.size());
  for (const auto& [uid, next] : next_) entries.push_back(Entry{next, uid});
  heap_ = std::move(entries);
  std::ranges::make_heap(heap_, std::greater<>());
}

void Scheduler::arm() {
  Duration delay = recheck_;
  if (!heap_.empty()) {
    const Instant next = heap_.front().next;
    const Instant wake = is_to_announce(next) ? next - callbacks_.lead : next;
    delay = std::clamp<Duration>(wake - clock_.wall(), Duration(0), recheck_);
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
  if (const auto next = nearest();
      running_ && next && *next > now && *next <= now + callbacks_.lead && is_to_announce(*next)) {
    announced_until_ = now + callbacks_.lead;
    callbacks_.on_soon(list_due(announced_until_));
  }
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
  announced_until_ = std::min(announced_until_, wall + callbacks_.lead);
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

bool Scheduler::is_to_announce(Instant next) const {
  return callbacks_.lead > Duration(0) && next > announced_until_;
}

// Visits the heap in order, without changing it.
std::vector<Due> Scheduler::list_due(Instant until) const {
  const auto is_later = [this](std::size_t a, std::size_t b) { return heap_[a] > heap_[b]; };
  std::priority_queue<std::size_t, std::vector<std::size_t>, decltype(is_later)> open(is_later);
  const auto add = [&](std::size_t position) {
    if (position < heap_.size() && heap_[position].next <= until) open.push(position);
  };
  add(0);
  std::vector<Due> due;
  for (std::size_t visited = 0; visited < kSoonPerTick && !open.empty(); ++visited) {
    const std::size_t position = open.top();
    open.pop();
    add(2 * position + 1);
    add(2 * position + 2);
    const Entry& entry = heap_[position];
    // A job that was moved and moved back has two equal entries.
    if (!is_stale(entry) && (due.empty() || due.back().uid != entry.uid))
      due.push_back({entry.uid, entry.next});
  }
  return due;
}

bool Scheduler::is_stale(const Entry& entry) const {
  const auto current = next_.find(entry.uid);
  return current == next_.end() || current->second != entry.next;
}

void Scheduler::pop() {
  std::ranges::pop_heap(heap_, std::greater<>());
  heap_.pop_back();
}

void Scheduler::drop_stale() {
  while (!heap_.empty() && is_stale(heap_.front())) pop();
}

std::optional<Instant> Scheduler::nearest() {
  drop_stale();
  if (heap_.empty()) return std::nullopt;
  return heap_.front().next;
}

std::vector<Due> Scheduler::take_due(Instant now) {
  std::vector<Due> due;
  for (auto next = nearest(); next && *next <= now && due.size() < kDuePerTick; next = nearest()) {
    const std::uint64_t uid = heap_.front().uid;
    pop();
    next_.erase(uid);
    due.push_back(Due{uid, *next});
  }
  return due;
}

}  // namespace dkron::scheduler
