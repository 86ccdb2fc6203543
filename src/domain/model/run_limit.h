// Who ends a run when it is nobody's wish, as its record and its output name it.
#pragma once

#include <string>
#include <string_view>

#include "lib/base/time.h"

namespace dkron::model {

inline constexpr std::string_view kReplacedText =
    "the next run of the job (concurrency replace)";

inline constexpr std::string_view kRunLimitText = "its max_run_time of ";

// Of a run that is over its job's max_run_time.
inline std::string name_run_limit(Duration max_run_time) {
  return std::string(kRunLimitText) + format_duration(max_run_time);
}

}  // namespace dkron::model
