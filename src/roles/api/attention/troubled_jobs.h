// The jobs that need attention, and which of them the list of owed work stands for.
// Reads the disk: worker threads only.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "roles/api/jobs/job_troubles.h"
#include "roles/api/owed/owed_view.h"
#include "roles/api/services.h"

namespace dkron::api {

struct TroubledJobs {
  struct Job {
    std::size_t kind = 0;  // Of its worst trouble, in kTroubleKinds.
    Instant last_event;
    std::uint64_t uid = 0;
    std::uint64_t owing_root = 0;  // Whose owed work includes that trouble, if any.
  };
  std::vector<Job> listed{};  // The worst first, and then the most recent.
  std::array<std::size_t, kTroubleKinds.size()> counts{};  // As the filter `attention` counts.
  std::size_t held = 0;
  std::size_t total = 0;
  std::size_t others = 0;  // Of the total: those without an owing root.
  std::vector<std::uint64_t> owing{};
  std::uint64_t owed_times = 0;
  bool has_hidden_root = false;  // It owes a time because of a step that the caller may read.
  bool is_filtered = false;
  bool is_behind = false;   // See JobIndex.
  bool is_loading = false;  // Nothing else is known then.
};

// The request's job filters apply. At most `limit` jobs are listed.
Result<TroubledJobs> find_troubled_jobs(const Services& services, const Exchange& exchange,
                                        const OwedView& view, std::size_t limit, Instant now);

}  // namespace dkron::api
