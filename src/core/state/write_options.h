// What a client may attach to any write: a condition, an idempotency key and its own name.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/error.h"
#include "lib/base/error_detail.h"

namespace dkron::state {

// What must hold of the job for a write to happen, else it is refused with a Conflict of this text.
// The state machine decides it, in the order of the log.
inline constexpr std::string_view kFailedCondition =
    "the job is not what the request makes a condition: read it again";
inline bool is_failed_condition(const Error& error) {
  return error.detail == ErrorDetail::FailedCondition;
}
struct Condition {
  enum class Kind { None, Exists, Absent, Revision };
  Kind kind = Kind::None;
  std::vector<std::uint64_t> revisions;  // Of kind Revision: one of them is the job's.
};

// Of a request that may come twice: the second one does nothing and has the first one's outcome.
struct Repeatable {
  std::uint64_t request_id = 0;   // 0: every request counts.
  std::uint64_t fingerprint = 0;  // Of what is asked; something else under the same id: Conflict.

  // A key that dkron makes for its own retries is also its fingerprint.
  bool is_chosen_by_caller() const { return request_id != fingerprint; }
};

struct WriteOptions {
  Condition only_if{};
  Repeatable repeatable{};
  std::string by{};  // Who asks, for the history of a job; see caller_text().
  // Lets the leader check the caller's permissions again; see auth::Principal::proof.
  std::string proof{};
};

// Who asks, as it is recorded: short, and a text whatever a client has sent.
std::string caller_text(std::string_view by);

}  // namespace dkron::state
