#include "tools/simulate/group_simulation.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

namespace dkron::simulate {
namespace {

// Several events at a time keep a group's data in the processor's cache.
constexpr std::size_t kEventsAhead = 24;
constexpr std::size_t kEpisodeEvents = 512;
constexpr std::size_t kEpisodeEventsPerJob = 128;

// Node choices, the turns of several pools, needs, and the time of a deletion depend on earlier
// episodes. A deadline can outlast its episode.
bool has_independent_episodes(const Scenario& scenario, const JobGroup& group) {
  std::set<std::string_view> pools;
  for (const JobNumber number : group) {
    const model::Job& job = scenario.jobs[number].job;
    if (job.delete_after > Duration(0) || !job.needs.empty() || !job.finish_by.empty())
      return false;
    if (!job.pool.empty()) pools.insert(job.pool);
  }
  return scenario.nodes.empty() && pools.size() <= 1;
}

}  // namespace

GroupSimulation::GroupSimulation(const Surroundings& surroundings, const JobGroup& group)
    : copies_episodes_(surroundings.scenario.copies_episodes &&
                       has_independent_episodes(surroundings.scenario, group)),
      cluster_(surroundings, group, events_),
      boundaries_{surroundings.scenario.to},
      episodes_(kEpisodeEvents + kEpisodeEventsPerJob * group.size()) {
  for (const Outage& outage : surroundings.outages) boundaries_.push_back(outage.from);
  for (const ClusterJob& one : cluster_.jobs()) {
    if (!one.job.starts_at.is_zero()) boundaries_.push_back(one.job.starts_at);
    if (!one.job.held_until.is_zero()) boundaries_.push_back(one.job.held_until);
    if (!one.job.expires_at.is_zero()) boundaries_.push_back(one.job.expires_at + nanoseconds(1));
  }
  std::ranges::sort(boundaries_);
}

const Event* GroupSimulation::peek() {
  if (taken_ < events_.size()) return &events_[taken_];
  events_.clear();
  taken_ = 0;
  while (events_.size() < kEventsAhead && mode_ != Mode::Finished) {
    if (mode_ == Mode::Copying) {
      copy_episode();
    } else {
      decide();
    }
  }
  return events_.empty() ? nullptr : events_.data();
}

void GroupSimulation::decide() {
  const auto earlier_events = std::ssize(events_);
  if (!cluster_.step()) {
    cluster_.finish();
    mode_ = Mode::Finished;
    return;
  }
  if (!copies_episodes_) return;
  if (recorded_) {
    recorded_->insert(recorded_->end(), events_.begin() + earlier_events, events_.end());
    if (recorded_->size() > episodes_.capacity()) recorded_.reset();
  }
  // After copying, the cluster's clock lags until it reaches the awaited time.
  const bool has_begun = !awaited_ || jobs()[awaited_->position].next != awaited_->at;
  if (has_begun && cluster_.is_idle()) end_episode();
}

void GroupSimulation::end_episode() {
  const Instant end = std::max(cluster_.now(), cluster_.settles_at());
  if (end >= valid_until_ || cluster_.generation() != generation_) {
    episodes_.clear();
  } else if (recorded_) {
    Episode episode{{}, std::move(*recorded_), end};
    for (const ScheduledTime* time = timetable_.peek(0); time != nullptr && time->at < end;
         time = timetable_.peek(episode.times.size()))
      episode.times.push_back(*time);
    if (!episode.times.empty()) episodes_.add(std::move(episode));
  }
  recorded_.reset();
  valid_until_ = next_boundary();
  generation_ = cluster_.generation();
  timetable_.reset(jobs());
  mode_ = Mode::Copying;
}

// Returns to the cluster at the first scheduled time that does not start a known episode.
void GroupSimulation::copy_episode() {
  if (const Episode* episode = episodes_.find(timetable_, valid_until_)) {
    episode->copy_to(timetable_.peek(0)->at, &events_);
    timetable_.take(episode->times.size());
    copied_runs_ += static_cast<std::uint64_t>(
        std::ranges::count(episode->events, Event::Kind::Started, &Event::kind));
    return;
  }
  const ScheduledTime* first = timetable_.peek(0);
  if (first == nullptr) {
    mode_ = Mode::Finished;
    return;
  }
  awaited_ = *first;
  const std::vector<Instant> next = timetable_.next_times();
  for (std::size_t position = 0; position < next.size(); ++position)
    cluster_.skip_to(position, next[position]);
  recorded_.emplace();
  mode_ = Mode::Deciding;
}

// The end of the range is a boundary, and the cluster's clock never reaches it.
Instant GroupSimulation::next_boundary() const {
  return *std::ranges::upper_bound(boundaries_, cluster_.now());
}

}  // namespace dkron::simulate
