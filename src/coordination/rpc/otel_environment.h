// Reads the standard environment variables of OpenTelemetry for the trace exporter.
//
// A value that cannot be used is left out with a warning, as the specification asks. Everything in
// the result is safe to pass to gRPC, which aborts the process on a malformed header. A pure
// function, thread-safe.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "lib/base/time.h"

namespace dkron::rpc {

struct OtelEnvironment {
  std::vector<std::pair<std::string, std::string>> headers;
  std::map<std::string, std::string> resource;  // Attributes that replace or extend ours.
  Duration timeout = seconds(10);
  bool is_insecure = false;
  bool uses_gzip = false;
  std::string ca_file;
  std::string certificate_file;  // Both or neither.
  std::string key_file;
  std::vector<std::string> warnings;  // They never show a header, which may be a secret.
};

// `get` returns "" for a variable that is not set.
OtelEnvironment read_otel_environment(const std::function<std::string(const std::string&)>& get);

}  // namespace dkron::rpc
