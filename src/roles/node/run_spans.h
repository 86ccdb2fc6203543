// Runs as spans of a trace (spec metrics 9): a run is a trace, each attempt at a node a span.
//
// The ids follow from the run alone, so the node that executes it and whoever leads at its end
// agree on them without telling each other. Pure functions, thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "domain/model/execution.h"
#include "lib/telemetry/span.h"

namespace dkron::node {

telemetry::SpanContext span_context(const std::string& job_name, std::int64_t group,
                                    const std::string& node, std::uint32_t attempt);

// Of an attempt that has ended.
telemetry::Span to_span(const model::Execution& execution);

}  // namespace dkron::node
