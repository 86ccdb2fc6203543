// A job's secrets as its executor sees them: checked when the job is saved, filled in for a run.
//
// Pure functions, thread-safe.
#pragma once

#include "domain/model/secrets.h"
#include "extensions/executor/registry.h"

namespace dkron::executor {

// As a key of Descriptor::secret_examples, it lets every setting come from a secret.
inline constexpr const char* kAnySetting = "*";

// Whether the executor can take these variables and settings from secrets.
Result<void> check_secret_targets(const Descriptor& descriptor, const model::JobSecrets& secrets);

// The job's settings for checks and warnings, with a harmless example in place of each secret.
// The result refers to the job if its settings can be used as they are, and otherwise to `*copy`.
const Config& config_with_examples(const Registry& registry, const model::Job& job, Config* copy);

// Checks the job's settings, secrets and declared inputs. An unknown executor passes.
Result<void> check_job_settings(const Registry& registry, const model::Job& job);

// A job or a request of up to this size is checked on the main loop, which saves two thread hops.
inline constexpr std::size_t kQuickCheckLimitBytes = 4'096;
// Whether validating the job and finding its warnings is certain to be quick.
bool is_quick_to_check(const Registry& registry, const model::Job& job);

// Fails with the reason why the run cannot have its secrets.
Result<SecretValues> resolve_secrets(const model::JobSecrets& references,
                                     const model::RunSecrets& secrets);

}  // namespace dkron::executor
