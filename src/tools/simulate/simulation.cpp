#include "tools/simulate/simulation.h"

#include <algorithm>
#include <deque>
#include <queue>
#include <utility>

#include "lib/telemetry/metrics.h"
#include "tools/simulate/clock_changes.h"
#include "tools/simulate/group_simulation.h"
#include "tools/simulate/idle_jobs.h"
#include "tools/simulate/job_groups.h"
#include "tools/simulate/tally.h"

namespace dkron::simulate {
namespace {

// The ID of a run is its launch time in nanoseconds, which must fit into 63 bits.
constexpr Instant kEarliestTime = Instant::from_unix(946'684'800);  // 2000-01-01
constexpr Instant kLatestTime = Instant::from_unix(7'258'118'400);  // 2200-01-01
constexpr std::uint64_t kEventsPerProgress = 1'024;

Result<void> check_range(const Scenario& scenario) {
  if (scenario.to <= scenario.from) return invalid("the range must end after it starts");
  if (scenario.from < kEarliestTime || scenario.to > kLatestTime)
    return invalid("the range must be within the years 2000 to 2199");
  if (scenario.to - scenario.from > kRangeLimit)
    return invalid("the range is longer than 3660 days; simulate it in parts");
  return {};
}

// Sorted, and merged where they touch.
Result<std::vector<Outage>> arrange_outages(const Scenario& scenario) {
  if (scenario.outages.size() > kOutagesLimit) return invalid("there are more than 1000 outages");
  std::vector<Outage> sorted = scenario.outages;
  std::ranges::sort(sorted, {}, &Outage::from);
  std::vector<Outage> merged;
  for (const Outage& outage : sorted) {
    const std::string name = "the outage at " + format_rfc3339(outage.from);
    if (outage.to <= outage.from) return invalid(name + " must have a positive length");
    // Times that are missed get their outcome only when the outage ends.
    if (outage.from < scenario.from || outage.to >= scenario.to)
      return invalid(name + " must start and end within the range");
    if (merged.empty() || merged.back().to < outage.from) merged.push_back(outage);
    merged.back().to = std::max(merged.back().to, outage.to);
  }
  return merged;
}

// Merges the events of all groups by time. Each group runs only a few events ahead, so memory
// does not grow with the range.
Result<void> tally_events(const Scenario& scenario, std::deque<GroupSimulation>& groups,
                          const OnProgress& on_progress, Tally* tally) {
  using Head = std::pair<Instant, std::size_t>;  // A group's next event.
  std::priority_queue<Head, std::vector<Head>, std::greater<>> heads;
  for (std::size_t i = 0; i < groups.size(); ++i) heads.emplace(Instant(), i);
  std::uint64_t events = 0;
  while (!heads.empty()) {
    const auto [at, number] = heads.top();
    heads.pop();
    GroupSimulation& group = groups[number];
    const Event* event = group.peek();
    for (; event != nullptr && event->at == at; event = group.peek()) {
      if (auto added = tally->add(*event); !added) return added;
      group.pop();
      if (++events % kEventsPerProgress == 0 && on_progress)
        on_progress(to_seconds(at - scenario.from) / to_seconds(scenario.to - scenario.from));
    }
    if (!group.status()) return group.status();
    if (event != nullptr) heads.emplace(event->at, number);
  }
  return {};
}

}  // namespace

Result<Report> simulate(const Scenario& scenario, const OnProgress& on_progress) {
  if (auto checked = check_range(scenario); !checked) return fail(checked.error());
  const auto outages = arrange_outages(scenario);
  if (!outages) return fail(outages.error());
  const auto job_groups = split_into_groups(scenario);
  if (!job_groups) return fail(job_groups.error());

  telemetry::Metrics metrics;
  const telemetry::Counter unread = metrics.counter("unread");
  SeededRandom random(0);  // Chooses among nodes.
  const Surroundings surroundings{scenario, *outages, random, {unread, unread, unread}};
  std::deque<GroupSimulation> groups;
  for (const JobGroup& jobs : *job_groups) {
    const GroupSimulation& group = groups.emplace_back(surroundings, jobs);
    if (!group.status()) return fail(group.status().error());
  }
  Tally tally(scenario);
  if (auto done = tally_events(scenario, groups, on_progress, &tally); !done)
    return fail(done.error());

  Report report = tally.finish();
  for (const GroupSimulation& group : groups) {
    report.copied_runs += group.copied_runs();
    if (!scenario.nodes.empty()) report.nodes = group.nodes();
    explain_idle_jobs(scenario, group.jobs(), &report);
    for (const ClusterJob& job : group.jobs()) {
      JobReport& found = report.jobs[job.number];
      found.missed_deadlines = job.missed_deadlines;
      const Instant until = found.stopped_at.is_zero() ? scenario.to : found.stopped_at;
      if (job.schedule)
        found.clock_changes = find_clock_changes(job.job, *job.schedule, scenario.from, until);
    }
  }
  return report;
}

}  // namespace dkron::simulate
