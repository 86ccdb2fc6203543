#include "core/runner/due/due_queue.h"

#include <algorithm>

namespace dkron::runner {

void DueQueue::push(std::uint64_t uid, LaneId lane) {
  if (!jobs_.try_emplace(uid, Job{lane, ++tickets_}).second) return;
  Lane& own = lanes_[lane];
  own.line.push_back({uid, tickets_});
  ++own.waiting;
}

std::vector<std::uint64_t> DueQueue::take(std::size_t limit) {
  std::deque<decltype(lanes_)::iterator> turns;
  auto lane = lanes_.upper_bound(last_lane_);
  for (std::size_t i = 0; i < lanes_.size() && turns.size() < limit; ++i, ++lane) {
    if (lane == lanes_.end()) lane = lanes_.begin();
    if (is_ready(lane->second)) turns.push_back(lane);
  }
  std::vector<Place> places;
  for (; !turns.empty() && places.size() < limit; turns.pop_front()) {
    lane = turns.front();
    last_lane_ = lane->first;
    places.push_back(take_first(&lane->second));
    if (is_ready(lane->second)) turns.push_back(lane);
  }
  std::ranges::sort(places, {}, &Place::ticket);
  std::vector<std::uint64_t> uids(places.size());
  std::ranges::transform(places, uids.begin(), &Place::uid);
  return uids;
}

void DueQueue::remove(std::uint64_t uid) {
  const auto found = jobs_.find(uid);
  if (found == jobs_.end()) return;
  const Job job = found->second;
  jobs_.erase(found);
  Lane& lane = lanes_.at(job.lane);
  if (job.ticket == 0) {
    --lane.taken;
    --taken_;
  } else if (--lane.waiting < lane.line.size() / 2) {
    std::erase_if(lane.line, [this](const Place& place) { return is_vacated(place); });
  }
  if (lane.waiting + lane.taken == 0) lanes_.erase(job.lane);
}

std::optional<DueQueue::LaneId> DueQueue::find_lane(std::uint64_t uid) const {
  const auto found = jobs_.find(uid);
  if (found == jobs_.end() || found->second.ticket == 0) return std::nullopt;
  return found->second.lane;
}

bool DueQueue::is_vacated(const Place& place) const {
  const auto found = jobs_.find(place.uid);
  return found == jobs_.end() || found->second.ticket != place.ticket;
}

bool DueQueue::is_ready(const Lane& lane) const {
  return lane.waiting > 0 && lane.taken < (taken_ < kTakenLimit ? taken_per_lane_ : kSmallestShare);
}

DueQueue::Place DueQueue::take_first(Lane* lane) {
  while (is_vacated(lane->line.front())) lane->line.pop_front();
  const Place place = lane->line.front();
  lane->line.pop_front();
  jobs_.at(place.uid).ticket = 0;
  --lane->waiting;
  ++lane->taken;
  ++taken_;
  return place;
}

}  // namespace dkron::runner
