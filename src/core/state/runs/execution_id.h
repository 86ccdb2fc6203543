// Recognizing a stored execution by its ID.
#pragma once

#include <string_view>

#include "domain/model/rows.h"

namespace dkron::state {

// An ID is made from the start time. If the real result of a lost attempt has corrected that time,
// the earlier ID counts too.
inline bool has_execution_id(const store::Execution& row, std::string_view id) {
  const auto is_start = [&](Instant time) {
    return model::Execution::make_id(time, row.node()) == id;
  };
  return is_start(model::get_time(row.started_at())) ||
         (row.lost_start_ns() != 0 && is_start(Instant::from_unix_nanos(row.lost_start_ns())));
}

}  // namespace dkron::state
