// HttpWatch: what is told of each answered request of the API: metrics, a line in the log at debug
// level, and a span of the caller's trace (spec metrics 9, 10, 12). Thread-safe.
#pragma once

#include <map>
#include <mutex>
#include <string>
#include <utility>

#include "coordination/rpc/trace_exporter.h"
#include "lib/telemetry/metrics.h"
#include "roles/api/router.h"

namespace dkron::agent {

class HttpWatch {
 public:
  // `traces` null: none. Both outlive the API.
  HttpWatch(telemetry::Metrics& metrics, rpc::TraceExporter* traces)
      : metrics_(metrics), traces_(traces) {}

  void on_answered(const api::Answered& answered);

 private:
  struct Series {
    telemetry::Counter requests;
    telemetry::Histogram duration;
  };
  const Series& series_of(const api::Answered& answered);

  telemetry::Metrics& metrics_;
  rpc::TraceExporter* const traces_;
  std::mutex mutex_;
  std::map<std::pair<std::string, int>, Series> series_;  // By method and route, and by status.
};

}  // namespace dkron::agent
