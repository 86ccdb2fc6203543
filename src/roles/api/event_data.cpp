#include "roles/api/event_data.h"

#include <utility>

#include "domain/model/jobs/job_json.h"

namespace dkron::api {

EventData& EventData::text(std::string_view name, std::string_view value) {
  begin(name);
  model::append_json_string(&json_, value);
  return *this;
}

EventData& EventData::raw(std::string_view name, std::string_view value) {
  begin(name);
  json_ += value;
  return *this;
}

EventData& EventData::time(std::string_view name, Instant value) {
  return value.is_zero() ? *this : text(name, format_rfc3339(value));
}

std::string EventData::take() {
  json_ += '}';
  return std::move(json_);
}

void EventData::begin(std::string_view name) {
  json_ += json_.size() == 1 ? "\"" : ",\"";
  json_ += name;
  json_ += "\":";
}

EventData attempt_data(const std::string& job_name, std::int64_t group, std::uint32_t attempt,
                       const std::string& node) {
  EventData data;
  data.text("job_name", job_name)
      .text("group", std::to_string(group))
      .raw("attempt", std::to_string(attempt))
      .text("node_name", node);
  return data;
}

}  // namespace dkron::api
