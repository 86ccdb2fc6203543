// The rows of lost attempts whose nodes may still prove that they never started.
//
// A row is written when an attempt is recorded as lost, unless its start had been reported. Any
// result from the node erases it, so a node that has forgotten a finished attempt is never asked
// about it. leader::LostRuns asks the nodes.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "domain/model/execution.h"
#include "storage/store/keys.h"

namespace dkron::state {

inline constexpr std::string_view kLostAttemptRows = "a/";

inline std::string lost_attempt_key(const std::string& node, const model::RunKey& attempt) {
  std::string key = std::string(kLostAttemptRows) + node + '\0';
  store::keys::append_u64(&key, attempt.uid);
  store::keys::append_u64(&key, static_cast<std::uint64_t>(attempt.group));
  store::keys::append_u64(&key, attempt.attempt);
  return key;
}

}  // namespace dkron::state
