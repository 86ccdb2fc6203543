// Merging jobs from a fenced server by the rules of a partial restore (backup/partial_restore.h).
//
// The server lists the rows of a job like objects, under keys that sort after all others. Pure
// functions, except for read_job_rows().
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "coordination/rpc/recovery_calls.h"
#include "core/state/request.h"
#include "storage/store/store.h"

namespace dkron::recover {

// As they are listed, by key.
using JobRows = std::map<std::string, std::string>;

// The key at which the job's rows begin.
std::string job_rows_key(const std::string& job);
bool is_job_rows_key(std::string_view key);
// The rows of one job from this key on, without its executions. Blocks on the disk.
Result<rpc::ObjectPage> read_job_rows(const store::Reader& state, const std::string& from,
                                      std::size_t limit_bytes);

struct MergedJob {
  std::string name;
  bool is_new = false;  // Otherwise it only gets the definition.
};
// The requests that upload the rows, save all jobs or none, and discard the upload. Parents must
// come before their children. `id` is that of the restore.
std::vector<state::Request> plan_job_restore(const std::vector<MergedJob>& jobs,
                                             const JobRows& rows, std::uint64_t id);

}  // namespace dkron::recover
