// The error for stored data that a newer build wrote (docs/internals/formats.md).
//
// Pure function, thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "lib/base/error.h"

namespace dkron {

// `subject` names the data, and `kind` the version, such as "format version".
inline std::unexpected<Error> newer_version(const std::string& subject, const std::string& kind,
                                            std::uint64_t found, std::uint64_t supported) {
  return fail(ErrorCode::Unsupported,
              subject + " has " + kind + " " + std::to_string(found) +
                  ", but this version of dkron supports only up to " + std::to_string(supported) +
                  ": upgrade dkron to the version that wrote it, or a later one");
}

}  // namespace dkron
