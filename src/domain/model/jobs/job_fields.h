// Describes the fields of a job. The rows are in job_fields.inc.
//
// The table drives JSON, the protobuf conversions, warnings about unknown fields, job files and
// their schema, debug archives, the cluster version gate and the simulator's random jobs.
// Immutable, thread-safe.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "domain/model/jobs/job.h"

namespace dkron::model {

enum class FieldType : std::uint8_t {
  Text,
  Boolean,
  Number,
  Interval,   // A Duration. Its protobuf fields end in "_ns".
  Time,       // An Instant that is null when unset.
  Timestamp,  // An Instant that is in year 1 when unset.
  List,       // Of strings.
  Codes,      // A List that also accepts numbers.
  Map,        // Of strings. Null and empty are stored differently.
  Config,     // A Map that stores nested values as JSON text.
  Processors,
  CatchUp,
  Backoff,
  Inputs,
  Secrets,
  Needs,
  Count,  // A Text that is a number in JSON if it can be.
};

inline constexpr unsigned kAlwaysWritten = 1;  // JSON has the field even when it is unset.
inline constexpr unsigned kNotSensitive = 2;   // Debug archives may contain it.
inline constexpr unsigned kReadByNodes = 4;    // A node that lacks it would run the job wrongly.
inline constexpr unsigned kComputed = 8;       // Set for every DK_JOB_STATUS row.
inline constexpr unsigned kInDefinition = 16;  // It is computed, but stored with the settings.

struct JobField {
  std::string_view name;
  std::string_view member;  // In Job and in store.proto.
  FieldType type = FieldType::Text;
  std::uint64_t since = 1;  // The first cluster version that has the field.
  unsigned flags = 0;
  bool (*is_set)(const Job& job) = nullptr;
  std::string_view description;
  std::string_view default_text{};  // Empty if the default is the type's zero value.
  std::string_view schema{};        // JSON Schema keywords that replace those of the type.

  bool has(unsigned flag) const { return (flags & flag) != 0; }
};

std::span<const JobField> job_fields();
// Null for an unknown name. Names are in lower case.
const JobField* find_job_field(std::string_view name);
// The closest setting within two edits, or within one edit for a short name. Empty if none is.
std::string_view find_closest_field(std::string_view name);
// Whether `given` is so close to `name` that it cannot have been meant as another word.
bool is_near_miss(std::string_view given, std::string_view name);

// Whether a field differs from the zero value of its type.
template <class Value>
bool is_nonzero(const Value& value) {
  if constexpr (requires { value.empty(); }) {
    return !value.empty();
  } else if constexpr (requires { value.has_value(); }) {
    return value.has_value();
  } else {
    return value != Value();
  }
}

}  // namespace dkron::model
