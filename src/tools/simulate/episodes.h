// Episodes: stretches of time that the state machine has decided once, and that can be copied.
//
// An episode starts with a scheduled time of an idle group and lasts until the group is idle again.
// The apply rules are deterministic, and an idle group carries nothing over from earlier runs. So
// the same jobs, due at the same distances from the start, lead to the same events at the same
// distances. The exceptions are rules that name a point in time, such as expires_at, and the owner
// forgets all episodes at those points. One thread.
#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "tools/simulate/event.h"
#include "tools/simulate/virtual_cluster.h"

namespace dkron::simulate {

struct ScheduledTime {
  Instant at;
  std::size_t position = 0;  // Of the job in its group.
  friend auto operator<=>(const ScheduledTime&, const ScheduledTime&) = default;
};

// The scheduled times of a group in order, from the function that the launcher uses.
class Timetable {
 public:
  // Starts again at each job's next time. `jobs` must outlive its use.
  void reset(const std::vector<ClusterJob>& jobs);
  // The time at `index` among those that are not taken yet; null if there is none.
  const ScheduledTime* peek(std::size_t index);
  // The first `count` times must have been peeked at.
  void take(std::size_t count);
  // The first time of each job that is not taken, by position; zero: none.
  std::vector<Instant> next_times() const;

 private:
  const std::vector<ClusterJob>* jobs_ = nullptr;
  std::vector<ScheduledTime> peeked_;
  std::vector<ScheduledTime> heap_;  // Of each job, the first time after those in `peeked_`.
};

struct Episode {
  std::vector<ScheduledTime> times;  // Not empty.
  Events events;
  Instant end;  // The next scheduled time must not be earlier.

  Instant start() const { return times.front().at; }
  // Appends the events as they happen if the episode starts at `new_start`.
  void copy_to(Instant new_start, Events* out) const;
};

class Episodes {
 public:
  // `capacity`: of all their events together. When it is reached, all episodes are forgotten.
  explicit Episodes(std::size_t capacity) : capacity_(capacity) {}

  std::size_t capacity() const { return capacity_; }
  void add(Episode episode);
  void clear();
  // One that has exactly the next times of the timetable, and would end before `limit`.
  const Episode* find(Timetable& timetable, Instant limit) const;

 private:
  const std::size_t capacity_;
  std::size_t events_ = 0;
  std::multimap<std::size_t, Episode> by_first_job_;
};

}  // namespace dkron::simulate
