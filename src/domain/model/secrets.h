// The names of secrets, a job's references to them, and the values that one run receives.
//
// Pure functions, thread-safe.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <string_view>

#include "domain/model/execution.h"
#include "domain/model/jobs/job.h"
#include "lib/base/error.h"

namespace dkron::codec {
class JsonValue;
}

namespace dkron::model {

inline constexpr std::size_t kSecretNameLimitBytes = 128;
inline constexpr std::size_t kSecretValueLimitBytes = std::size_t{64} * 1024;
inline constexpr std::size_t kJobSecretsLimit = 64;

// Plain values, which must never be stored or logged.
struct RunSecrets {
  StringMap values{};   // By the name of the secret.
  std::string error{};  // Not empty: why the values are missing. The attempt fails with it.
};

// The error does not quote the name, in case a value was put in its place.
Result<void> check_secret_name(std::string_view name);

std::set<std::string> secret_names(const JobSecrets& secrets);

// Reads the job field "secrets".
Result<void> read_job_secrets(const codec::JsonValue& value, JobSecrets* secrets);
Result<void> validate_secrets(const Job& job);
// A run's inputs may not set a variable that comes from a secret.
Result<void> check_inputs_against_secrets(const JobSecrets& secrets, const RunInputsPtr& inputs);

}  // namespace dkron::model
