// What runs are given beside their job's settings, and what a job says of it (`inputs`).
//
// Pure functions of values.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/error.h"

namespace dkron::model {

// What one run is given.
struct RunInputs {
  std::map<std::string, std::string> env;
  std::vector<std::string> args;
  std::optional<std::string> payload;  // Bytes; in place of the job's.
  bool is_empty() const { return env.empty() && args.empty() && !payload; }
};
// Null: none.
using RunInputsPtr = std::shared_ptr<const RunInputs>;

// A variable that runs of a job may be given.
struct DeclaredInput {
  bool is_required = false;
  std::optional<std::string> default_value;  // For runs that are not given it, scheduled ones too.
  std::vector<std::string> options;          // Its only values; empty: any.
  friend bool operator==(const DeclaredInput&, const DeclaredInput&) = default;
};
// By name; empty: a run may be given anything.
using DeclaredInputs = std::map<std::string, DeclaredInput>;

inline constexpr std::size_t kDeclaredInputsLimit = 64;

// `runs_by_itself`: by a schedule or behind a parent, so that nobody gives its runs anything.
Result<void> validate(const DeclaredInputs& declared, bool runs_by_itself);

// Whether a run may be given `inputs`: all that it needs, nothing unknown, no other values.
Result<void> check_run(const DeclaredInputs& declared, const RunInputsPtr& inputs);

}  // namespace dkron::model
