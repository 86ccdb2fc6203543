// Which jobs a bulk request acts on, and in which order. Reads the disk: worker threads only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "roles/api/exchange.h"
#include "roles/api/services.h"

namespace dkron::api {

inline constexpr std::size_t kBulkJobsLimit = auth::kAuditNamesLimit;

struct BulkJob {
  std::uint64_t depth = 0;  // For a deletion: the generations of ancestors. Deeper jobs come first.
  std::string name;
  std::uint64_t uid = 0;
  std::uint64_t owed_times = 0;  // For a deletion.

  // Selects the jobs after this one.
  std::string cursor() const { return std::to_string(depth) + "." + name; }
};

struct BulkSelection {
  std::size_t matched = 0;
  std::vector<BulkJob> first;    // Up to kBulkJobsLimit of them.
  std::uint64_t owed_times = 0;  // Of all of them, for a deletion.
};

// A mistake must not select more than was meant, so anything that is not understood is an error.
Result<BulkSelection> select_bulk_jobs(const Services& services, const Exchange& exchange,
                                       auth::Capability capability, bool is_deletion);

}  // namespace dkron::api
