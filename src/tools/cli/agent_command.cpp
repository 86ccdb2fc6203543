#include <cstdio>

#include "agent/agent.h"
#include "lib/base/text/go_text.h"
#include "lib/base/try.h"
#include "tools/cli/commands.h"
#include "tools/cli/settings.h"

namespace dkron::cli {

namespace {

Result<int> check_sources(const config::Sources& sources) {
  const auto lines = agent::check_settings(sources);
  if (!lines) return fail(lines.error());
  for (const std::string& line : *lines) std::printf("%s\n", line.c_str());
  std::printf("The settings are valid.\n");
  return 0;
}

// The reference runs these parts of itself as processes of their own; here they are in the agent.
Command part_command(const std::string& name) {
  Command command;
  command.name = name;
  command.is_hidden = true;
  command.takes = Command::Arguments::Raw;
  command.output = no_data_because("it only fails");
  command.run = [name](const config::Flags&) -> Result<Reply> {
    return fail(
        ErrorCode::Unsupported,
        "the " + name + " executor is built into `dkron agent` and cannot be started separately");
  };
  return command;
}

}  // namespace

Command shell_command() {
  return part_command("shell");
}

Command http_command() {
  return part_command("http");
}

Command agent_command(std::vector<std::string> command_line) {
  Command command;
  command.name = "agent";
  command.summary = "Start a server or an agent";
  command.description =
      "Starts a dkron node. Every node runs jobs. With --server, the node also stores the\n"
      "cluster state, serves the HTTP API and the web UI, and schedules jobs when it is the\n"
      "leader.";
  command.options = config::agent_options();
  command.error_status = agent::invalid_settings_status();
  // Refusing a stray argument would keep an installed service from starting after an upgrade.
  command.takes = Command::Arguments::Any;
  command.output = no_data_because("it runs a node, and each of its flags is a setting");
  command.run = [command_line =
                     std::move(command_line)](const config::Flags& flags) -> Result<Reply> {
    for (const std::string& argument : flags.positional) {
      std::fprintf(stderr,
                   "warning: ignoring argument %s: `dkron agent` takes no arguments. To give a "
                   "Boolean flag a value, write --flag=false\n",
                   go::quote(argument).c_str());
    }
    auto sources = process_settings();
    if (!sources) return fail(sources.error());
    sources->flags = flags;
    const bool only_checks = flags.get("check-config", config::agent_options()) == "true";
    DK_ASSIGN(const int status,
              only_checks ? check_sources(*sources) : agent::run_agent(*sources, command_line));
    return Reply{.status = status};
  };
  return command;
}

}  // namespace dkron::cli
