// Teams: which jobs belong to the same people, as far as the stored policies show.
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <string_view>

#include "storage/store/store.h"

namespace dkron::state {

// A policy owns a job if it may write the job or read its output. Two jobs belong to one team if
// the same policies own them, so all jobs do in a cluster without policies.
Result<bool> are_of_one_team(const store::Reader& reader, std::string_view job,
                             std::string_view other);

// Whether each policy that owns `job` also owns or may read `other`. Owners choose where a job's
// messages go, so only then may those messages say anything about `other`.
Result<bool> may_owners_read(const store::Reader& reader, std::string_view job,
                             std::string_view other);

}  // namespace dkron::state
