// TraceExporter: sends spans to a collector of OpenTelemetry (OTLP over gRPC, spec metrics 9).
//
// Spans wait for at most kFlushEvery and go together; what cannot be sent is dropped and told once
// in the log. Nothing waits for it but the end of the process, for at most kLastFlush. add() may be
// called from any thread, all else belongs to the loop's.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "lib/base/error.h"
#include "lib/base/task_loop.h"
#include "lib/telemetry/span.h"

namespace dkron::rpc {

class TraceExporter {
 public:
  static constexpr Duration kFlushEvery = seconds(1);
  static constexpr Duration kLastFlush = seconds(2);
  static constexpr std::size_t kWaitingSpans = 8192;  // More are dropped.

  struct Options {
    // host:port, with TLS unless OTEL_EXPORTER_OTLP_INSECURE is true; http://host:port without,
    // https://host:port with.
    std::string endpoint;
    std::string node_name;
    std::string version;
  };
  // Reads the environment (rpc/otel_environment.h).
  static Result<std::unique_ptr<TraceExporter>> make(TaskLoop& loop, const Options& options);
  ~TraceExporter();

  void add(telemetry::Span span);

 private:
  class Impl;
  explicit TraceExporter(std::shared_ptr<Impl> impl);
  std::shared_ptr<Impl> impl_;
};

}  // namespace dkron::rpc
