// How many runs are to be expected in each minute of the coming day, of all jobs together.
//
// Of many jobs some are looked at, chosen evenly by name, and each stands for its neighbours. Reads
// the store: worker threads.
#pragma once

#include <cstddef>
#include <vector>

#include "core/state/index/job_index.h"
#include "lib/base/time.h"
#include "storage/store/store.h"

namespace dkron::api {

inline constexpr std::size_t kSampledJobs = 500;
inline constexpr std::size_t kLoadMinutes = 24 * 60;

struct ExpectedLoad {
  Instant from;  // The beginning of a minute.
  std::vector<double> runs;
};
Result<ExpectedLoad> expected_load(const store::Reader& reader, const state::JobIndex& index,
                                   Instant now);

}  // namespace dkron::api
