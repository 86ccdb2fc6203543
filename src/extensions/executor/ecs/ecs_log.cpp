#include "extensions/executor/ecs/ecs_log.h"

#include <algorithm>
#include <boost/json.hpp>

#include "lib/base/clock.h"
#include "lib/codec/json_fields.h"

namespace dkron::executor {
namespace {

constexpr int kLogPagesPerCopy = 16;
constexpr std::int64_t kLogOverlapMs = 10'000;
// Beyond this, the overlap becomes shorter.
constexpr std::size_t kLogIdLimit = 20'000;

}  // namespace

Result<bool> EcsLog::copy(AwsApi& api, RemoteCall& call) {
  for (int pages = 0; pages < kLogPagesPerCopy; ++pages) {
    if (next_page_.empty()) query_start_ms_ = next_start_ms_;
    boost::json::object request{{"logGroupName", group_}, {"startTime", query_start_ms_}};
    request["logStreamNames"].emplace_array().emplace_back(stream_);
    if (!next_page_.empty()) request["nextToken"] = next_page_;
    const auto page =
        api.send(call, {AwsCall::Service::Logs, "FilterLogEvents", std::move(request), region_},
                 &throttling_);
    if (!page && page.error().code == ErrorCode::RateLimited)
      allowed_at_ = system_clock().steady() + throttling_.next();
    if (!page) return fail(page.error());
    throttling_ = cloud::Backoff();
    if (const boost::json::array* events = codec::find_array(&*page, "events")) {
      for (const boost::json::value& event : *events) write_event(event.if_object(), call);
    }
    const std::string_view next = codec::find_text(&*page, "nextToken");
    next_page_ = next == next_page_ ? "" : next;
    forget_old_events();
    if (next_page_.empty()) return true;
  }
  return false;
}

Duration EcsLog::time_until_allowed() const {
  return std::max(allowed_at_ - system_clock().steady(), Duration(0));
}

void EcsLog::forget_old_events() {
  if (written_.empty()) return;
  const std::int64_t newest_ms = written_.rbegin()->first;
  // The rest of an unfinished query can repeat events that an earlier one has written.
  if (next_page_.empty()) next_start_ms_ = std::max(next_start_ms_, newest_ms - kLogOverlapMs);
  while (!written_.empty() &&
         (written_.begin()->first < next_start_ms_ || written_.size() > kLogIdLimit)) {
    next_start_ms_ = std::max(next_start_ms_, written_.begin()->first + 1);
    written_.erase(written_.begin());
  }
}

void EcsLog::write_event(const boost::json::object* event, RemoteCall& call) {
  const double time = codec::find_number(event, "timestamp").value_or(0);
  const auto time_ms = static_cast<std::int64_t>(std::clamp(time, 0.0, 1e15));
  if (!written_.emplace(time_ms, codec::find_text(event, "eventId")).second) return;
  call.write(codec::find_text(event, "message"));
  call.write("\n");
}

}  // namespace dkron::executor
