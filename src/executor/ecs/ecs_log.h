// EcsLog: copies a stream of CloudWatch Logs into a run's output. Blocking; for one thread.
//
// It uses FilterLogEvents, which is the permission that installations of Dkron Pro have granted.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "executor/ecs/aws_api.h"

namespace dkron::executor {

class EcsLog {
 public:
  EcsLog(std::string region, std::string group, std::string stream)
      : region_(std::move(region)), group_(std::move(group)), stream_(std::move(stream)) {}

  // Writes the events that are new. Returns false if there are more than one call reads.
  Result<bool> copy(AwsApi& api, RemoteCall& call);

 private:
  void write_event(const boost::json::object* event, RemoteCall& call);

  std::string region_;
  std::string group_;
  std::string stream_;
  // The next page of the current query, which must be repeated with the same start time.
  std::string next_page_;
  std::int64_t query_start_ms_ = 0;
  // A new query starts at the time of the last event, and skips those that have been written.
  std::int64_t last_time_ms_ = 0;
  std::set<std::string> ids_at_last_time_;
};

}  // namespace dkron::executor
