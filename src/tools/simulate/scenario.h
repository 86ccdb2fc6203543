// Scenario: the jobs, the range of time and the assumptions of one simulation. A plain value.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "domain/model/jobs/job.h"
#include "lib/base/time.h"
#include "lib/base/time_zone.h"
#include "lib/cron/days.h"
#include "store.pb.h"

namespace dkron::simulate {

inline constexpr std::size_t kJobsLimit = 100'000;
inline constexpr std::size_t kNodesLimit = 10'000;
inline constexpr std::size_t kOutagesLimit = 1'000;
inline constexpr Duration kRangeLimit = hours(24 * 3'660);
inline constexpr Duration kShortestRun = milliseconds(1);
inline constexpr Duration kLongestRun = hours(24 * 366);
inline constexpr Duration kDefaultRunDuration = seconds(1);
inline constexpr std::uint32_t kConcurrentRunsLimit = 200'000;
inline constexpr std::size_t kLedgerLimit = 200'000;  // Outcomes of all jobs together.

struct SimulatedJob {
  // `next`, if it is set, gives the phase of an @every schedule.
  model::Job job;
  Duration duration = kDefaultRunDuration;  // Of each run.
  bool keeps_ledger = false;
};

// The cluster has no leader from `from` until just before `to`.
struct Outage {
  Instant from;
  Instant to;
};

struct SimulatedNode {
  model::StringMap tags;
  std::uint32_t max_running_jobs = 0;  // 0: no limit.
};
using SimulatedNodes = std::map<std::string, SimulatedNode>;

struct Scenario {
  std::vector<SimulatedJob> jobs;
  std::map<std::string, cron::Days> calendars;
  std::map<std::string, store::Pool> pools;
  SimulatedNodes nodes;  // Empty: one node without a limit, which matches every job.
  Instant from;
  Instant to;  // Not included.
  TimeZone server_zone;
  std::vector<Outage> outages;  // In any order; they may overlap.
  // Whether repeated episodes are copied (episodes.h). The report is the same either way.
  bool copies_episodes = true;
};

// The position of a job in Scenario::jobs.
using JobNumber = std::uint32_t;

}  // namespace dkron::simulate
