#include "executor/ecs/ecs_log.h"

#include <algorithm>
#include <boost/json.hpp>

#include "discovery/json_fields.h"

namespace dkron::executor {
namespace {

constexpr int kLogPagesPerCopy = 16;
// Further events of the same millisecond may be written twice.
constexpr std::size_t kLogIdLimit = 100'000;

}  // namespace

Result<bool> EcsLog::copy(AwsApi& api, RemoteCall& call) {
  for (int pages = 0; pages < kLogPagesPerCopy; ++pages) {
    if (next_page_.empty()) query_start_ms_ = last_time_ms_;
    boost::json::object request{{"logGroupName", group_}, {"startTime", query_start_ms_}};
    request["logStreamNames"].emplace_array().emplace_back(stream_);
    if (!next_page_.empty()) request["nextToken"] = next_page_;
    const auto page = api.send_with_retries(
        call, {AwsCall::Service::Logs, "FilterLogEvents", std::move(request), region_});
    if (!page) return fail(page.error());
    if (const boost::json::array* events = discovery::find_array(&*page, "events")) {
      for (const boost::json::value& event : *events) write_event(event.if_object(), call);
    }
    const std::string_view next = discovery::find_text(&*page, "nextToken");
    next_page_ = next == next_page_ ? "" : next;
    if (next_page_.empty()) return true;
  }
  return false;
}

void EcsLog::write_event(const boost::json::object* event, RemoteCall& call) {
  const double time = discovery::find_number(event, "timestamp").value_or(0);
  const auto time_ms = static_cast<std::int64_t>(std::clamp(time, 0.0, 1e15));
  if (time_ms > last_time_ms_) {
    last_time_ms_ = time_ms;
    ids_at_last_time_.clear();
  }
  std::string id(discovery::find_text(event, "eventId"));
  if (ids_at_last_time_.contains(id)) return;
  if (ids_at_last_time_.size() < kLogIdLimit) ids_at_last_time_.insert(std::move(id));
  call.write(discovery::find_text(event, "message"));
  call.write("\n");
}

}  // namespace dkron::executor
