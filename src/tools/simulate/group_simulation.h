// GroupSimulation: the events of one group of jobs, in order of time, produced on demand.
//
// They come from a VirtualCluster. While that is idle and the next scheduled times repeat an
// earlier episode, they are copied from the episode instead (episodes.h). One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "tools/simulate/episodes.h"
#include "tools/simulate/virtual_cluster.h"

namespace dkron::simulate {

class GroupSimulation {
 public:
  GroupSimulation(const Surroundings& surroundings, const JobGroup& group);

  // The next event, which is valid until the next call. Null at the end, and after an error.
  const Event* peek();
  void pop() { ++taken_; }

  const Result<void>& status() const { return cluster_.status(); }
  const std::vector<ClusterJob>& jobs() const { return cluster_.jobs(); }
  const NodeReports& nodes() const { return cluster_.nodes(); }
  std::uint64_t copied_runs() const { return copied_runs_; }

 private:
  enum class Mode { Deciding, Copying, Finished };

  void decide();
  void end_episode();
  void copy_episode();
  Instant next_boundary() const;

  const bool copies_episodes_;
  Events events_;
  std::size_t taken_ = 0;
  VirtualCluster cluster_;
  Mode mode_ = Mode::Deciding;

  // Sorted. From each of these instants on, a scheduled time may be handled differently.
  std::vector<Instant> boundaries_;
  Episodes episodes_;
  // The episodes hold before this boundary, and for this generation of the cluster.
  Instant valid_until_;
  std::uint64_t generation_ = 0;
  // While the cluster decides, this stays at the start of the episode.
  Timetable timetable_;
  std::optional<ScheduledTime> awaited_;  // The first time of that episode.
  std::optional<Events> recorded_;        // Its events, unless there are too many.
  std::uint64_t copied_runs_ = 0;
};

}  // namespace dkron::simulate
