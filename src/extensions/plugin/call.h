// One call to a plugin: a run for an executor, or a finished execution for a processor.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "domain/model/execution.h"
#include "lib/base/error.h"

namespace dkron::plugin {

using CallId = std::uint64_t;

struct Request {
  model::Execution execution;  // An executor receives only the job's name.
  std::map<std::string, std::string> config;
};

struct Reply {
  std::string output;
  std::string error;  // What the plugin reported; empty on success.
};

// The callbacks run on the plugin's thread, where they may block on the disk.
struct Call {
  Request request;
  Duration timeout{0};                     // 0: none. Includes the wait for the plugin to start.
  std::vector<std::string> mask_patterns;  // Kept out of the plugin's log.
  // Right before the request is sent. An error ends the call.
  std::function<Result<void>()> on_begin = [] { return Result<void>(); };
  std::function<void(std::string_view)> on_output = [](std::string_view) {};
  // Exactly once. Timeout and Canceled mean what they say; other errors are the plugin's failures.
  std::function<void(Result<Reply>)> done;
};

}  // namespace dkron::plugin
