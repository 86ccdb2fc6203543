// Span: one piece of work of a trace, as OpenTelemetry and W3C Trace Context know it (spec metrics
// 9). Plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/base/time.h"

namespace dkron::telemetry {

// Where a piece of work stands: which trace, and which span of it.
struct SpanContext {
  std::uint64_t trace_high = 0;
  std::uint64_t trace_low = 0;
  std::uint64_t span = 0;  // 0: none.
};

// The text of a `traceparent` header or of the variable TRACEPARENT.
std::string to_traceparent(const SpanContext& context);
// Nullopt for what is none; later versions are read as far as they are known.
std::optional<SpanContext> parse_traceparent(std::string_view text);

struct Span {
  enum class Kind { Internal = 1, Server = 2 };  // Numbers of the protocol.

  SpanContext context;
  std::uint64_t parent = 0;  // 0: the first one of its trace.
  Kind kind = Kind::Internal;
  std::string name;
  Instant started_at;
  Instant ended_at;
  std::vector<std::pair<std::string, std::string>> attributes;
  bool has_failed = false;
};

}  // namespace dkron::telemetry
