// Checks: the conditions of `dkron simulate --fail-on`. Plain values, thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "lib/base/error.h"
#include "tools/simulate/report.h"

namespace dkron::simulate {

class Check {
 public:
  // "overlap", "missed", "cancelled", "dropped", "deadline", "dst", "never", "idle" or "peak=N".
  static Result<Check> parse(std::string_view text);

  // What is wrong, starting with the name of the condition; nullopt if the report passes.
  std::optional<std::string> find_failure(const Scenario& scenario, const Report& report) const;

 private:
  struct JobCondition;

  const JobCondition* condition_ = nullptr;  // Null for the peak.
  std::int64_t peak_limit_ = 0;
};

}  // namespace dkron::simulate
