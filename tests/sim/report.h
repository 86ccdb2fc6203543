// How a simulation fails: with the seed that shows it, and at once.
#pragma once

#include <cstdint>
#include <string>
#include <type_traits>
#include <utility>

#include "lib/base/error.h"

namespace dkron::sim {

// Said in front of every failure; set before a simulation begins.
void name_simulation(std::uint64_t seed, std::string flags);
// Prints what is wrong, and how to see it again; ends the program with status 1.
[[noreturn]] void fail_simulation(const std::string& what);
// What it prints before the message, and the command that it prints after it.
std::string failure_prefix(std::uint64_t seed);
std::string repeat_command(std::uint64_t seed, const std::string& flags);

// The value of a step that only a bug can make fail.
template <class T>
T must(Result<T> result) {
  if (!result) fail_simulation(result.error().message);
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

}  // namespace dkron::sim
