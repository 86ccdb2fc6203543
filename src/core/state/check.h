// check_state: whether the rows of a state fit together, as the state machine takes for granted.
//
// For states that come from outside: every row is decoded, and what one row says of another is
// looked up. Blocks for as long as a scan of everything takes; memory does not grow with the state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "lib/base/time_zone.h"
#include "storage/store/store.h"

namespace dkron::state {

struct CheckReport {
  static constexpr std::size_t kProblemsLimit = 20;
  std::uint64_t jobs = 0;
  std::uint64_t executions = 0;
  // Sentences, the first ones; empty: a server can go on with this state.
  std::vector<std::string> problems;
  // Of jobs that a server would keep and not run: schedules that cannot be used.
  std::vector<std::string> warnings;
};

// An Error is a failure to read.
Result<CheckReport> check_state(const store::Reader& reader, const TimeZone& server_zone);

}  // namespace dkron::state
