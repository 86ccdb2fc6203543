#include "roles/node/run_spans.h"

#include <algorithm>

#include "lib/base/checksum.h"

namespace dkron::node {
namespace {

// 0 would mean none.
std::uint64_t span_id_of(const std::string& text) {
  return std::max<std::uint64_t>(checksum64(text), 1);
}

}  // namespace

telemetry::SpanContext span_context(const std::string& job_name, std::int64_t group,
                                    const std::string& node, std::uint32_t attempt) {
  const std::string run = job_name + '\n' + std::to_string(group);
  return {span_id_of(run), span_id_of(run + "\ntrace"),
          span_id_of(run + '\n' + node + '\n' + std::to_string(attempt))};
}

telemetry::Span to_span(const model::Execution& e) {
  telemetry::Span span;
  span.context = span_context(e.job_name, e.group, e.node_name, e.attempt);
  if (e.attempt > 1) span.parent = span_context(e.job_name, e.group, e.node_name, 1).span;
  span.name = "agent.Run";
  span.started_at = e.started_at.is_zero() ? e.finished_at : e.started_at;
  span.ended_at = e.finished_at;
  span.attributes = {{"job_name", e.job_name},
                     {"node", e.node_name},
                     {"group", std::to_string(e.group)},
                     {"attempt", std::to_string(e.attempt)},
                     {"success", e.success ? "true" : "false"}};
  if (!e.scheduled_at.is_zero())
    span.attributes.emplace_back("scheduled_at", format_rfc3339(e.scheduled_at));
  if (e.lost) span.attributes.emplace_back("lost", "true");
  if (!e.canceled_by.empty()) span.attributes.emplace_back("cancelled_by", e.canceled_by);
  span.has_failed = !e.success;
  return span;
}

}  // namespace dkron::node
