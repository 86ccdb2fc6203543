// What an operator can see of a plugin. A plain value.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace dkron::plugin {

struct Status {
  enum class State {
    Idle,  // It starts with the next call.
    Starting,
    Running,
    Down,       // It has failed, and has not been restarted successfully yet.
    Overridden  // A built-in of the same name is used instead.
  };
  State state = State::Idle;
  int pid = 0;  // 0: there is no process.
  std::uint64_t failures = 0;
  std::string last_error;
};

std::string_view to_string(Status::State state);

}  // namespace dkron::plugin
