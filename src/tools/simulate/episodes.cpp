#include "tools/simulate/episodes.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "core/scheduler/plan.h"

namespace dkron::simulate {
namespace {

bool repeats(const Episode& episode, Timetable& timetable, Instant limit) {
  const Duration shift = timetable.peek(0)->at - episode.start();
  const Instant end = episode.end + shift;
  if (end >= limit) return false;
  for (std::size_t i = 1; i < episode.times.size(); ++i) {
    const ScheduledTime* time = timetable.peek(i);
    const ScheduledTime& known = episode.times[i];
    if (time == nullptr || *time != ScheduledTime{known.at + shift, known.position}) return false;
  }
  const ScheduledTime* following = timetable.peek(episode.times.size());
  return following == nullptr || following->at >= end;
}

}  // namespace

void Timetable::reset(const std::vector<ClusterJob>& jobs) {
  jobs_ = &jobs;
  peeked_.clear();
  heap_.clear();
  for (std::size_t position = 0; position < jobs.size(); ++position) {
    if (!jobs[position].next.is_zero()) heap_.push_back({jobs[position].next, position});
  }
  std::ranges::make_heap(heap_, std::greater<>());
}

const ScheduledTime* Timetable::peek(std::size_t index) {
  while (peeked_.size() <= index) {
    if (heap_.empty()) return nullptr;
    std::ranges::pop_heap(heap_, std::greater<>());
    ScheduledTime& time = heap_.back();
    peeked_.push_back(time);
    time.at = scheduler::following(*(*jobs_)[time.position].schedule, time.at);
    if (time.at.is_zero()) {
      heap_.pop_back();
    } else {
      std::ranges::push_heap(heap_, std::greater<>());
    }
  }
  return &peeked_[index];
}

void Timetable::take(std::size_t count) {
  peeked_.erase(peeked_.begin(), peeked_.begin() + static_cast<std::ptrdiff_t>(count));
}

std::vector<Instant> Timetable::next_times() const {
  std::vector<Instant> next(jobs_->size());
  for (const auto* times : {&peeked_, &heap_}) {
    for (const ScheduledTime& time : *times) {
      if (next[time.position].is_zero()) next[time.position] = time.at;
    }
  }
  return next;
}

void Episode::copy_to(Instant new_start, Events* out) const {
  const Duration shift = new_start - start();
  for (const Event& event : events) {
    Event& copy = out->emplace_back(event);
    copy.at = event.at + shift;
    if (event.kind != Event::Kind::Decided) continue;
    copy.row.first = event.row.first + shift;
    copy.row.last = event.row.last + shift;
    // The ID of a run is the time of its launch.
    if (event.row.group != 0) copy.row.group += shift.count();
    if (event.row.blocked_by != 0) copy.row.blocked_by += shift.count();
  }
}

void Episodes::add(Episode episode) {
  if (events_ + episode.events.size() > capacity_) clear();
  events_ += episode.events.size();
  const std::size_t first_job = episode.times.front().position;
  by_first_job_.emplace(first_job, std::move(episode));
}

void Episodes::clear() {
  by_first_job_.clear();
  events_ = 0;
}

const Episode* Episodes::find(Timetable& timetable, Instant limit) const {
  const ScheduledTime* first = timetable.peek(0);
  if (first == nullptr) return nullptr;
  const auto [begin, end] = by_first_job_.equal_range(first->position);
  const auto found = std::find_if(
      begin, end, [&](const auto& entry) { return repeats(entry.second, timetable, limit); });
  return found == end ? nullptr : &found->second;
}

}  // namespace dkron::simulate
