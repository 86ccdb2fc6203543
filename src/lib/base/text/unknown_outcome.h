// The words with which every interface reports a write that may or may not have taken effect.
//
// Clients may match on them. Pure functions.
#pragma once

#include <string>
#include <string_view>

namespace dkron {

inline bool says_outcome_unknown(std::string_view message) {
  return message.contains("the outcome is unknown");
}

// A message that already says so is returned unchanged.
inline std::string as_unknown_outcome(const std::string& message) {
  if (says_outcome_unknown(message)) return message;
  return "the outcome is unknown (the request may have taken effect): " + message;
}

}  // namespace dkron
