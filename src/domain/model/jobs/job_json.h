// Job and Execution as JSON, in and out (spec rest-api 1.3, 1.6, 3).
//
// Fields are written in the documented order. Reading takes any JSON object with the tolerance that
// real clients need: unknown fields, null, echoed computed fields. No state, thread-safe.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "domain/model/execution.h"
#include "domain/model/jobs/job.h"
#include "lib/base/error.h"
#include "lib/base/text/json_writer.h"
#include "lib/codec/json.h"

namespace dkron::model {

// The ignored parts of a job for which its reader refuses it. They are then not among the warnings.
struct Refusals {
  // Any unknown or repeated field. Otherwise only a second job, and a near miss with a value,
  // because clients of Dkron 4 send unrelated and empty fields.
  bool is_strict = false;
  std::vector<std::string> texts{};
};

// Reads one job. Computed members that a client sends are ignored unless `take_computed` (restore).
// Errors are TooLarge, or InvalidArgument with a cause such as `retries must be a whole number`.
// `warnings` gets a sentence for the first few parts that are ignored: unknown and repeated fields,
// and text after the job. Byte order marks and UTF-16 are understood.
Result<Job> parse_job(std::string_view json, bool take_computed = false,
                      std::vector<std::string>* warnings = nullptr, Refusals* refusals = nullptr);
// The same for one job of a JobFile.
Result<Job> read_job(const codec::JsonValue& value, bool take_computed,
                     std::vector<std::string>* warnings = nullptr, Refusals* refusals = nullptr);

// Whether parse_job() replaces invalid UTF-8 or an unpaired surrogate with U+FFFD.
bool has_malformed_characters(std::string_view json);

// The body of a request that runs a job: {"env":{..},"args":[..],"payload":".."}, each optional.
// Null when it speaks of none of them; an error when it does and is broken or has other members.
Result<RunInputsPtr> parse_run_inputs(std::string_view json);
// For a body without inputs: whether it is empty, null, or an object with only empty inputs.
bool is_blank_run_body(std::string_view json);

std::string to_json(const Job& job);

// Adds to an open object. Times have the zone's offset, but the zero time is 0001-01-01T00:00:00Z.
void write_execution_fields(JsonWriter& json, const Execution& execution, const TimeZone& zone);
std::string to_json(const Execution& execution, const TimeZone& zone);

// An execution as lists show it: with only the last `output_limit_bytes` of its output, cut at a
// character, and with `output_truncated`. A negative limit means none.
void write_listed_execution(JsonWriter& json, const Execution& execution, const TimeZone& zone,
                            std::int64_t output_limit_bytes);

// Line breaks and four blanks per level (`?pretty`).
std::string pretty(std::string_view json);

}  // namespace dkron::model
