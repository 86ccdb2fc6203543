// Reads the value of DKRON_RUN_ID, which every route and command accepts in place of a run.
//
// The value is JOB/RUN/TARGET with a percent-encoded job name, or the Base64 of its SHA-256 hash if
// that would be too long. executor::deduplication_key() makes it. Pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace dkron::api {

inline constexpr std::size_t kRunHashCharacters = 44;
// The plain form has two, but a hash can consist almost entirely of slashes.
inline constexpr std::size_t kRunIdSlashLimit = kRunHashCharacters;

struct RunId {
  std::string job{};
  std::int64_t run = 0;
  std::string hash{};  // In place of the others. Only a server can resolve it; see run_lookup.h.
};

// Nullopt for any other text, such as a run's number or an execution's ID. `named_job` is the job
// that the request names, if any.
std::optional<RunId> parse_run_id(std::string_view text, std::string_view named_job = {});

}  // namespace dkron::api
