// Why an execution ended as it did, in one line for lists. Pure functions, thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "domain/model/execution.h"

namespace dkron::model {

inline constexpr std::size_t kCauseQuoteLimitBytes = 160;

constexpr bool is_http_error(std::uint32_t status) {
  return status >= 400;
}

// "HTTP 500".
std::string http_status_text(std::uint32_t status);

// The executor's error, which is the first line of a failure's output. It omits a request's URL.
std::string_view error_line_of(std::string_view output);

// Replaces the user information and the query values of each URL with `mask`. Mask a text before
// shortening it, because a part of a URL may not be recognized.
std::string mask_urls(std::string_view text, std::string_view mask = "***");

// "timed out after 30s", "exit code 1: no such table". It quotes the output, so clear that for a
// caller who may not read it. Empty while it runs, and for a success without an HTTP error.
std::string describe_cause(const Execution& execution);
// Its beginning, which the executions of one incident share: "timed out", "exit code 1".
std::string describe_cause_briefly(const Execution& execution);

// Whether it records that no node matched the job. Below cluster version 11, only its output tells.
bool found_no_node(const Execution& execution);

}  // namespace dkron::model
