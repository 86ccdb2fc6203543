dkron_library(telemetry
  SOURCES metrics.cpp process_metrics.cpp span.cpp statsd.cpp statsd_socket.cpp timings.cpp
  DEPS dkron_base PkgConfig::PROMETHEUS)
dkron_test(telemetry
  SOURCES metrics_test.cpp span_test.cpp statsd_test.cpp
  DEPS dkron_telemetry)
