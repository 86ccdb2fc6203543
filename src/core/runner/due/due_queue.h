// DueQueue: the jobs that are due, until each has its outcome.
//
// A waiting job costs a few bytes and no work, however long it waits. Jobs wait in lanes, which
// take turns and can each have only a limited number of jobs taken. A burst or a stuck node
// therefore delays only its own lane. Main loop's thread.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

namespace dkron::runner {

class DueQueue {
 public:
  using LaneId = std::uint64_t;

  // With this many jobs taken in all, a lane gets only kSmallestShare. This bounds the memory for
  // their definitions when many nodes are stuck.
  static constexpr std::size_t kTakenLimit = 16'384;
  static constexpr std::size_t kSmallestShare = 16;

  explicit DueQueue(std::size_t taken_per_lane) : taken_per_lane_(taken_per_lane) {}

  // Does nothing if the job is already waiting or taken.
  void push(std::uint64_t uid, LaneId lane);
  // Up to `limit` waiting jobs, in the order of their arrival. They are taken until remove().
  std::vector<std::uint64_t> take(std::size_t limit);
  void remove(std::uint64_t uid);
  void clear() { *this = DueQueue(taken_per_lane_); }

  bool contains(std::uint64_t uid) const { return jobs_.contains(uid); }
  // Nullopt unless the job is waiting.
  std::optional<LaneId> find_lane(std::uint64_t uid) const;
  bool empty() const { return jobs_.empty(); }
  std::size_t taken() const { return taken_; }
  std::size_t waiting() const { return jobs_.size() - taken_; }

 private:
  struct Job {
    LaneId lane = 0;
    std::uint64_t ticket = 0;  // 0: it is taken.
  };
  struct Place {
    std::uint64_t uid = 0;
    std::uint64_t ticket = 0;
  };
  struct Lane {
    std::deque<Place> line;  // Can have the places of removed jobs.
    std::size_t waiting = 0;
    std::size_t taken = 0;
  };

  bool is_vacated(const Place& place) const;
  bool is_ready(const Lane& lane) const;
  Place take_first(Lane* lane);

  std::size_t taken_per_lane_;
  boost::unordered_flat_map<std::uint64_t, Job> jobs_;
  std::map<LaneId, Lane> lanes_;  // Only those with jobs.
  LaneId last_lane_ = 0;
  std::uint64_t tickets_ = 0;
  std::size_t taken_ = 0;
};

}  // namespace dkron::runner
