// The permission checks on jobs that REST and gRPC share, beyond the rule of the route.
//
// Functions that take a Reader may block, unless the matching needs_store() is false.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/state/index/job_index.h"
#include "domain/auth/authorize.h"
#include "domain/model/execution.h"
#include "storage/store/store.h"

namespace dkron::state {

// Whether the caller may save the job. A new parent or concurrency key would reach into other jobs,
// so it needs `write` on them. A processor's path on the leader needs an administrator. Links and
// paths that the stored job already has are kept.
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

// Whoever may write a job could make it send its credentials anywhere. Nobody else sees them.
bool may_see_credentials(const auth::Grant& grant, std::string_view job);

// Every job and execution in a response passes one of these two. Nullopt: the job as it is.
std::optional<model::Job> redacted(const auth::Grant& grant, const model::Job& job);
void redact(const auth::Grant& grant, model::Execution* execution);

// The part of redacted() that depends on other jobs: a copy without the dependent jobs that the
// caller cannot read, or with nothing but its name and results if they cannot read the job.
std::optional<model::Job> without_hidden_jobs(const auth::Grant& grant, const model::Job& job);

// Limits the query to the jobs on which the caller has the capability.
void confine(const auth::Grant& grant, auth::Capability capability, IndexQuery* query);

}  // namespace dkron::state
