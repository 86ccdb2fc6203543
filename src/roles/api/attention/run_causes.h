// Why runs have failed or wait, as one caller may see it. It must not outlive its arguments.
//
// Reads the disk: worker threads only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "domain/auth/authorize.h"
#include "history.pb.h"
#include "roles/api/pools/wait_causes.h"

namespace dkron::api {

class RunCauses {
 public:
  RunCauses(const store::Reader& reader, const auth::Principal& caller)
      : reader_(reader), caller_(caller) {}

  // The last attempt that failed without a retry, or else succeeded with an HTTP error.
  Result<std::optional<store::Execution>> find_deciding_attempt(std::uint64_t uid,
                                                                std::int64_t group) const;
  // See model::describe_cause(). It quotes the output only if the caller may read logs.
  Result<std::string> of_attempt(std::uint64_t uid, const store::Execution& attempt);
  // Empty if there is nothing to say, or if its executions are no longer kept.
  Result<std::string> of_finished_run(std::uint64_t uid, std::int64_t group);
  // "waiting for a slot in pool reports".
  Result<std::string> of_wait(const store::RunSummary& run);

 private:
  // For one response. Further causes do not quote the output.
  static constexpr std::size_t kOutputLimitBytes = std::size_t{32} << 20;

  const store::Reader& reader_;
  const auth::Principal& caller_;
  std::size_t output_bytes_ = 0;
  std::optional<WaitCauses> limits_;
  std::map<std::uint64_t, WaitingRuns> waiting_;  // By job.
};

}  // namespace dkron::api
