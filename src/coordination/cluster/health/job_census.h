// The enabled jobs, grouped by what they need from a node.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "core/needs/needs.h"
#include "domain/model/jobs/job.h"
#include "lib/base/run_on_worker.h"
#include "storage/store/store.h"
#include "store.pb.h"

namespace dkron::cluster {

using Placement = std::tuple<model::StringMap, std::string, needs::Needs>;  // Tags, executor.

struct JobSample {
  std::size_t count = 0;
  std::vector<std::string> examples;
  bool is_pressing = false;  // One of them runs at least once a month, or has a time that is due.

  void add(const JobSample& more, std::size_t examples_limit);
};

using Census = std::map<Placement, JobSample>;

inline constexpr std::size_t kMaxPlacements = 4'096;  // Further ones are not counted.
inline constexpr std::size_t kJobsPerRead = 2'000;
inline constexpr std::size_t kExamplesPerPlacement = 100;

// A job with only the placement's tags and executor.
model::Job job_of(const Placement& placement);
// Nullopt if the job is disabled or has expired.
std::optional<Placement> placement_of(const model::Job& job, Instant now);

struct CensusSource {
  TaskLoop& loop;
  Workers& workers;
  const store::Store& store;
  Instant now;
};

// Reads in pages on a worker, so that neither requests nor a shutdown wait for it.
using OnCensus = std::function<void(Result<Census>)>;
void take_census(const CensusSource& source, const OnCensus& done);

}  // namespace dkron::cluster
