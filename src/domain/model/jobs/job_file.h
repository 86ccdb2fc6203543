// A file of job definitions, as `dkron job apply`, `dkron import` and POST /v1/restore read it.
//
// It holds any sequence of jobs and lists of jobs, in JSON or YAML. JSON is read in place, one job
// at a time. YAML is first converted to JSON. Errors give the line and column, and the caller adds
// the file's name. Immutable, thread-safe.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/base/error.h"
#include "lib/codec/json.h"
#include "lib/codec/source_text.h"

namespace dkron::model {

class JobFile {
 public:
  // The format follows from the extension of `name`, or else from the first character. Valid JSON
  // is always read as JSON. `bytes` must outlive the result. YAML takes a hundred times its size to
  // read, hence its own limit.
  static Result<JobFile> open(std::string_view bytes, std::string_view name,
                              std::size_t yaml_limit_bytes);

  // Calls `visit` for each job until that fails. The jobs are views of json().
  using Visit = std::function<Result<void>(const codec::JsonValue& job, TextPosition position)>;
  Result<void> for_each(const Visit& visit) const;

  std::string_view json() const { return is_yaml_ ? std::string_view(converted_) : source_.view(); }
  // The first invalid byte or unpaired surrogate, which reading replaces with U+FFFD.
  std::optional<TextPosition> find_malformed_character() const;
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  explicit JobFile(codec::SourceText source) : source_(std::move(source)) {}
  Result<void> convert_yaml();

  codec::SourceText source_;
  bool is_yaml_ = false;
  std::string converted_;                // One list of all jobs.
  std::vector<TextPosition> positions_;  // Of each job in the YAML text.
  std::vector<std::string> warnings_;
};

// Whether the text starts like a JSON object or array, in any encoding.
bool looks_like_json(std::string_view bytes);

// Where further text starts after a valid JSON value.
std::optional<TextPosition> find_text_after_json(std::string_view bytes);

}  // namespace dkron::model
