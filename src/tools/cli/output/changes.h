// The replies of commands that can fail after they have changed something. A script that reads
// `-o json` learns what was changed, whatever happened next.
#pragma once

#include <boost/json.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "lib/base/assert.h"
#include "tools/cli/output/output.h"

namespace dkron::cli {

// `changes` has a change_of() for each object. With none, there is only the error.
inline Result<Reply> fail_after(boost::json::array changes, Error error) {
  if (changes.empty()) return fail(std::move(error));
  return Reply{.data = std::move(changes), .error = std::move(error)};
}

// Calls `change` with each operand, and stops at its first error. `result` is as in change_of().
template <class Change>
Result<Reply> change_each(const config::Flags& flags, std::string_view kind,
                          std::string_view result, const Change& change) {
  DK_ASSERT(!flags.positional.empty());
  boost::json::array changes;
  for (const std::string& name : flags.positional) {
    const Result<void> changed = change(name);
    if (!changed) return fail_after(std::move(changes), changed.error());
    changes.push_back(change_of(kind, name, result));
  }
  return Reply{.data = std::move(changes)};
}

// For work that the command has `started`, and has then waited for. `status` is its exit status,
// or why the wait failed. Then the result is unknown, and the data has no field "success".
inline Reply after_waiting(boost::json::object started, const Result<int>& status) {
  if (!status) return Reply{.data = std::move(started), .error = status.error()};
  started["success"] = *status == 0;
  return Reply{.data = std::move(started), .status = *status};
}

}  // namespace dkron::cli
