// EcsLog: copies a stream of CloudWatch Logs into a run's output. Blocking; for one thread.
//
// It uses FilterLogEvents, which is the permission that installations of Dkron Pro have granted.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "extensions/executor/ecs/aws_api.h"

namespace dkron::executor {

class EcsLog {
 public:
  EcsLog(std::string region, std::string group, std::string stream)
      : region_(std::move(region)), group_(std::move(group)), stream_(std::move(stream)) {}

  // Writes the events that are new. Returns false if there are more than one call reads.
  Result<bool> copy(AwsApi& api, RemoteCall& call);
  // After throttling, how long until copy() should be called again.
  Duration time_until_allowed() const;

 private:
  void forget_old_events();
  void write_event(const boost::json::object* event, RemoteCall& call);

  std::string region_;
  std::string group_;
  std::string stream_;
  cloud::Backoff throttling_;
  Duration allowed_at_{0};
  // The next page of the current query, which must be repeated with the same start time.
  std::string next_page_;
  std::int64_t query_start_ms_ = 0;
  // Events can become visible out of order, so queries overlap. The IDs of the events that have
  // been written are kept, with their times, from the point where the next query starts.
  std::int64_t next_start_ms_ = 0;
  std::set<std::pair<std::int64_t, std::string>> written_;
};

}  // namespace dkron::executor
