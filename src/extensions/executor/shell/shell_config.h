// What the config of a shell job says (spec executors 1), read and checked.
//
// Free functions; values without thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "extensions/executor/builtin.h"
#include "extensions/executor/config_text.h"

namespace dkron::executor {

struct ShellPlan {
  std::vector<std::string> argv;
  bool is_shell_text = false;    // argv is that of `sh -c`.
  bool was_cut = false;          // By an unquoted shell operator, which needs `shell`.
  std::string lossy_operator;    // See ShellWords.
  bool drops_command = false;
  bool has_name_argument = false;  // argv already has the $0 of the shell.
  std::vector<std::string> env;  // The entries of `env`, in their order.
  std::string working_directory;
  std::string input;
  Duration timeout{0};  // 0: none
  std::optional<Duration> kill_grace;
  CodeSet success_codes;
  std::string user;                      // See process::Command.
  std::uint64_t memory_limit_bytes = 0;  // 0: none
  bool discard_stderr = false;
  bool kill_children = false;
};

// For a job that is saved. What Dkron accepts stays accepted; the texts for `timeout` are its own.
Result<void> validate_shell(const Config& config, const ShellOptions& options);

// See Descriptor::warnings and Descriptor::dropped.
std::vector<Dropped> find_dropped_in_shell(const Config& config, const ShellOptions& options);
std::vector<std::string> shell_warnings(const Config& config, const ShellOptions& options);
// Says that the command ends at this operator, and what to do.
std::string describe_cut(std::string_view shell_operator);

// For a run; the error is the run's.
Result<ShellPlan> plan_shell(const Config& config, const ShellOptions& options);

// What a run that has begun still needs of its config, and the plan that this makes: its limits and
// what counts as success. Of `command` the beginning, which is shown when a limit strikes.
Config config_of_begun(const Config& config, const ShellOptions& options);
Result<ShellPlan> plan_begun(const Config& config);

// The part of this program's environment that jobs see.
std::vector<std::string> inherited_environment(const char* const* environment,
                                               const ShellOptions& options);

}  // namespace dkron::executor
