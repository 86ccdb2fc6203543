// Short forms for the tests of this folder.
#pragma once

#include <string>
#include <string_view>

#include "domain/model/jobs/job_json.h"

namespace dkron::model {

inline Instant time(std::string_view text) {
  return *parse_rfc3339(text);
}

inline std::string json_of(const Job& job) {
  return to_json(job);
}

}  // namespace dkron::model
