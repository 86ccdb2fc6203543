// The permission checks on jobs that REST and gRPC share, beyond the rule of the route.
//
// Functions that take a Reader may block, unless the matching needs_store() is false.
#pragma once

#include <optional>
#include <string>

#include "core/state/index/job_index.h"
#include "domain/auth/authorize.h"
#include "storage/store/store.h"

namespace dkron::state {

// Whether the caller may save the job. A new parent or concurrency key would reach into other jobs,
// so it needs `write` on them. Links that the stored job already has are kept.
Result<void> authorize_save(const store::Reader& reader, const auth::Grant& grant,
                            const model::Job& job);

// Variables, arguments or a payload can change what a job does. A caller who could not have written
// the job may pass only the inputs that it declares.
Result<void> authorize_inputs(const store::Reader& reader, const auth::Grant& grant,
                              const std::string& job, const model::RunInputsPtr& inputs);
bool needs_store(const auth::Grant& grant, const model::RunInputsPtr& inputs);

// Records who saves the job. As in Dkron Pro, a job without an owner gets the token's accessor. The
// job of a confined caller is marked as confined.
void stamp_with_caller(const auth::Grant& grant, model::Job* job);

// Nullopt if the caller may see all of the job. Otherwise a copy without the dependent jobs that
// they cannot read, or with nothing but its name and results if they cannot read the job.
std::optional<model::Job> redacted(const auth::Grant& grant, const model::Job& job);

// Limits the query to the jobs on which the caller has the capability.
void confine(const auth::Grant& grant, auth::Capability capability, IndexQuery* query);

}  // namespace dkron::state
