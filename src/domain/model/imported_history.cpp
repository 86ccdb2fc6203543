#include "domain/model/imported_history.h"

#include <algorithm>
#include <charconv>
#include <string>

#include "domain/model/jobs/job_json.h"
#include "lib/base/error_detail.h"

namespace dkron::model {
namespace {

template <class Number>
Result<void> read_exported_number(const codec::JsonValue& value, const std::string& name,
                                  Number* number) {
  const std::string_view text = value.raw();
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), *number);
  if (error == std::errc() && end == text.data() + text.size()) return {};
  return invalid(name + " must be a whole number within its range");
}

Result<void> read_execution_field(const std::string& name, const codec::JsonValue& value,
                                  Execution* execution) {
  if (name == "group") return read_exported_number(value, name, &execution->group);
  if (name == "attempt") return read_exported_number(value, name, &execution->attempt);
  if (name == "started_at" || name == "finished_at") {
    Instant& field = name == "started_at" ? execution->started_at : execution->finished_at;
    return read_exported_time(value, name).transform([&field](Instant time) { field = time; });
  }
  if (name == "success" || name == "output_truncated") {
    if (!value.is(codec::ValueKind::Boolean)) return invalid(name + " must be true or false");
    (name == "success" ? execution->success : execution->output_truncated) = value.raw() == "true";
  } else if (name == "output" || name == "node_name") {
    if (!value.is(codec::ValueKind::String)) return invalid(name + " must be a string");
    (name == "output" ? execution->output : execution->node_name) = value.text();
  }
  return {};
}

}  // namespace

Result<Job> read_exported_job(const codec::JsonValue& value) {
  auto job = read_job(value, true);
  if (!job) return job;
  for (const auto& [key, field] : value) {
    if (key.text() == "next") job->next = read_exported_time(field, "next").value_or(Instant());
  }
  // Dkron 4 shows the epoch for a child without a schedule.
  if (job->next <= Instant::from_unix(0)) job->next = Instant();
  return job;
}

Result<Execution> read_exported_execution(const codec::JsonValue& value) {
  if (!value.is(codec::ValueKind::Map)) return invalid("an execution must be an object");
  Execution execution;
  for (const auto& [key, field] : value) {
    if (field.is(codec::ValueKind::Null)) continue;
    if (auto read = read_execution_field(key.text(), field, &execution); !read)
      return invalid("execution: " + read.error().message);
  }
  execution.attempt = std::max(execution.attempt, 1U);
  return execution;
}

Result<Instant> read_exported_time(const codec::JsonValue& value, std::string_view name) {
  const std::string text = value.text();
  if (text.empty() || text.starts_with("0000-12-31T") || text.starts_with("0001-01-01T"))
    return Instant();
  const auto time = parse_rfc3339(text);
  if (!time) {
    return fail(ErrorCode::InvalidArgument,
                std::string(name) + " must be a time such as 2026-01-31T08:00:00Z",
                ErrorDetail::InvalidTime);
  }
  return *time;
}

Instant newest_in_phase(Instant anchor, Duration interval, Instant until) {
  const std::int64_t step = std::max<std::int64_t>(interval / seconds(1), 1);
  const std::int64_t past = (until.unix_seconds() - anchor.unix_seconds()) % step;
  return Instant::nearest(until.unix_seconds() - (past < 0 ? past + step : past), 0);
}

}  // namespace dkron::model
