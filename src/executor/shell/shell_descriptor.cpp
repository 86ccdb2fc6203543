// The settings and checks of the shell executor.
#include "base/go_text.h"
#include "executor/builtin.h"
#include "executor/shell/shell_config.h"

namespace dkron::executor {
namespace {

std::vector<Setting> shell_settings() {
  using Type = Setting::Type;
  return {
      {"command", Type::MultilineText, "The program and its arguments, quoted as in a shell."},
      {"shell", Type::Boolean, "Run the command with /bin/sh -c.", "false"},
      {"strict", Type::Boolean,
       "Reject a command that contains an unquoted shell operator when shell is false.", "false"},
      {"env", Type::Text, "Environment variables, as A=1,B=2 or as a JSON object."},
      {"cwd", Type::Text, "The working directory."},
      {"su", Type::Text, "Run as user or user:group. The node must run as root."},
      {"payload", Type::Text, "Standard input, encoded in base64."},
      {"timeout", Type::Duration, "The time limit of one attempt."},
      {"kill_grace", Type::Duration, "The time between SIGTERM and SIGKILL."},
      {"mem_limit", Type::Text, "The resident memory limit of all its processes, such as 512MB."},
      {"success_codes", Type::Text, "The exit codes that count as success, such as 0,3.", "0"},
      {"output", Type::Text, "merged records both streams; stdout discards stderr.", "merged"},
      {"kill_children", Type::Boolean, "Kill the rest of the process group when the command exits.",
       "false"},
  };
}

Result<void> check_shell_inputs(const model::RunInputs& inputs) {
  for (const auto& [name, value] : inputs.env) {
    if (value.find('\0') != std::string::npos)
      return invalid("env: the value of " + go::quote(name) + " holds a NUL");
    const bool is_name = !name.empty() && name.find('=') == std::string::npos &&
                         name.find('\0') == std::string::npos;
    if (!is_name || name.starts_with("DKRON_"))
      return invalid("env: a variable cannot be called " + go::quote(name));
  }
  return {};
}

}  // namespace

Descriptor shell_descriptor(net::Loop& loop, process::Spawner& spawner,
                            const ShellOptions& options) {
  return {
      .name = "shell",
      .make = [&loop, &spawner, options] { return make_shell_executor(loop, spawner, options); },
      .settings = shell_settings(),
      .capabilities = {.passes_environment = true},
      .validate = [options](const Config& config) { return validate_shell(config, options); },
      .check_plan =
          [options](const Config& config) {
            const auto plan = plan_shell(config, options);
            return plan ? Result<void>() : fail(plan.error());
          },
      .check_inputs = check_shell_inputs,
  };
}

}  // namespace dkron::executor
