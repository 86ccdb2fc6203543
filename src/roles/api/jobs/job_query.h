// Which jobs a request means: the filters, the order and the page of GET /v1/jobs (spec rest-api
// 4.1).
//
// Filters are answered from the job index. Definitions are read only for jobs that the index cannot
// decide, and to sort the matches by a field that the index lacks.
#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/index/job_index.h"
#include "roles/api/exchange.h"
#include "storage/store/store.h"

namespace dkron::api {

// For has_trouble(). No job is late while the scheduler is paused, or this server is behind.
Result<Instant> read_late_before(const store::Reader& reader, const state::JobIndex& index,
                                 Instant now);
// The job's JSON with the field `troubles`. It judges as the filter `attention` does. A job becomes
// late without any change, so the result must not be cached.
std::string with_troubles(std::string_view job_json, const state::JobIndex& index,
                          std::uint64_t uid, Instant late_before);

bool is_job_filter(std::string_view parameter);
// A sentence for each of the first few parameters that are neither filters nor among `others`, are
// repeated in vain, or have a value that no job can have.
std::vector<std::string> find_filter_faults(const Exchange& exchange, const store::Reader& reader,
                                            std::initializer_list<std::string_view> others);

class DefinitionOrders;

// What a route adds to the filters of its request.
struct JobSearch {
  std::function<bool(const state::JobSummary&)> test{};
  std::optional<state::Mark> mark{};
  DefinitionOrders* orders = nullptr;  // Null: a sort by definitions reads all matches.
};

// Blocks on the disk. InvalidArgument: it cannot be sorted so, or a value has no meaning.
// It finds only jobs on which the caller has the capability.
Result<state::IndexPage> find_jobs(const Exchange& exchange, const state::JobIndex& index,
                                   const store::Reader& reader, Instant now,
                                   auth::Capability capability, const JobSearch& search = {});
// Removes the jobs that the request's filters exclude, at a cost that depends on no other job.
// They must be in name order. Blocks on the disk.
Result<void> keep_matching_jobs(const Exchange& exchange, const state::JobIndex& index,
                                const store::Reader& reader, Instant now,
                                std::vector<state::JobSummary>* jobs);

}  // namespace dkron::api
