// What `dkron completion SHELL` prints: how each shell asks the program for candidates.
#pragma once

#include <string>

namespace dkron::cli {

struct ShellScript {
  const char* shell;
  const char* how_to_load;
  // With `%ask%` where the word stands that asks: __complete, or __completeNoDesc.
  const char* text;
};

inline constexpr std::size_t kShells = 4;
extern const ShellScript kShellScripts[kShells];

}  // namespace dkron::cli
