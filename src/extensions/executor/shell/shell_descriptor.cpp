// The settings and checks of the shell executor.
#include "extensions/executor/builtin.h"
#include "extensions/executor/run_environment.h"
#include "extensions/executor/shell/shell_config.h"

namespace dkron::executor {
namespace {

std::vector<Setting> shell_settings() {
  using enum Setting::Type;
  using enum Setting::Use;
  return {
      {"command", "Command", MultilineText, Required,
       "The program and its arguments. Quotes group words.", "", false,
       "cmd script args arguments"},
      {"shell", "Run in a shell", Boolean, Common,
       "Use /bin/sh -c. Needed for pipes, redirection, variables and wildcards.", "false"},
      {"pipefail", "Fail if a part of a pipe fails", Boolean, Rare,
       "With a shell, a pipe fails if any of its commands does. If /bin/sh cannot do that, the "
       "command runs in bash.",
       "true"},
      {"strict", "Reject shell operators", Boolean, Rare,
       "Reject the job if it contains a shell operator but does not run in a shell.", "false"},
      {"env", "Environment", Text, Rare,
       "Extra variables, as A=1,B=2. If a value contains a comma, use a JSON object.", "", false,
       "environment"},
      {"cwd", "Working directory", Text, Rare, "The working directory. The default is job-dir.", "",
       false, "dir workdir working_dir working_directory"},
      {"su", "Run as", Text, Rare, "Run as user or user:group. The node must run as root.", "",
       false, "user run_as"},
      {"payload", "Standard input", Text, Rare, "Standard input, encoded in Base64.", "", false,
       "stdin input"},
      {"timeout", "Timeout", Duration, Rare,
       "The time limit for one attempt, such as 90s. By default, there is none."},
      {"kill_grace", "Grace period", Duration, Rare,
       "The time between SIGTERM and SIGKILL. The default is 10s on cancellation and none on "
       "timeout."},
      {"mem_limit", "Memory limit", Text, Rare,
       "Kill the job if the resident memory of all its processes exceeds this size, such as 512MB. "
       "It is checked every 200 ms.",
       "", false, "memory memory_limit mem_limit_kb"},
      {"success_codes", "Successful exit codes", Text, Rare,
       "The exit codes that count as success, such as 0,3,10-20.", "0"},
      {"output", "Streams to record", Text, Rare, "Set it to stdout to discard standard error.",
       "merged"},
      {"kill_children", "Kill child processes", Boolean, Rare,
       "Kill what remains of the process group when the program exits.", "false"},
  };
}

void simplify_shell_settings(Config* config) {
  for (const char* key : {"timeout", "kill_grace"}) {
    const auto duration = parse_duration(find_value(*config, key));
    if (duration && find_value(*config, key).find_first_of("dw") != std::string_view::npos)
      (*config)[key] = format_duration(*duration);
  }
  simplify_codes(config, "success_codes");
}

}  // namespace

Descriptor shell_descriptor(net::Loop& loop, process::Spawner& spawner,
                            const ShellOptions& options) {
  return {
      .name = "shell",
      .make = [&loop, &spawner, options] { return make_shell_executor(loop, spawner, options); },
      .settings = shell_settings(),
      .capabilities = {.passes_environment = true},
      .secret_examples = {{"command", "true"}, {"cwd", "/"}, {"payload", "AAAA"}},
      .simplify = simplify_shell_settings,
      .has_linear_checks = [](const Config&) { return true; },
      .validate = [options](const Config& config) { return validate_shell(config, options); },
      .check_plan =
          [options](const Config& config) {
            const auto plan = plan_shell(config, options);
            return plan ? Result<void>() : fail(plan.error());
          },
      .dropped = [options](const Config& config) { return find_dropped_in_shell(config, options); },
      .warnings = [options](const Config& config) { return shell_warnings(config, options); },
      .check_inputs = check_environment_inputs,
  };
}

}  // namespace dkron::executor
