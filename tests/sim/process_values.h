// The values that simulated processes pass to their children (docs/values.md).
//
// A process whose command is kPrintJsonCommand prints a JSON object, from which the job's `outputs`
// take one value. Any other process writes one value to $DKRON_OUTPUT. Each value identifies the
// attempt that produced it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "domain/model/known_run.h"
#include "domain/model/values.h"

namespace dkron::sim {

inline constexpr const char* kPrintJsonCommand = "print-json";
inline constexpr const char* kJsonPointer = "/id";
// The name of an input, and of the value that a user gives to a marked step.
inline constexpr const char* kUserValueName = "MODE";

inline std::string json_value_name(const std::string& job) {
  return job + "_id";
}

struct ProcessValues {
  std::string node;
  model::RunKey run;
  bool prints_json = false;
  std::string name;  // Of the value that it produces.
  std::string value;
  model::Values received;
  std::optional<std::int32_t> failure_code{};  // Its exit code, if it fails.
};

}  // namespace dkron::sim
