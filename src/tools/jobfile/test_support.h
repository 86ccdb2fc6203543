// What the tests of this folder share.
#pragma once

#include <gmock/gmock.h>

#include <string_view>

#include "tools/jobfile/definitions.h"

namespace dkron::jobfile {

// A Monday.
inline const Instant kTestNow = parse_rfc3339("2035-01-01T12:00:00Z").value();

inline Definitions parse_valid(std::string_view text) {
  Definitions definitions = parse_definitions("a.yaml", text, kTestNow);
  EXPECT_THAT(definitions.errors, testing::IsEmpty()) << text;
  return definitions;
}

}  // namespace dkron::jobfile
