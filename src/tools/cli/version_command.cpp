#include "agent/daemon.h"
#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"
#include "tools/cli/commit.h"

namespace dkron::cli {

Command version_command() {
  Command command;
  command.name = "version";
  command.summary = "Show the version";
  command.reads_config = false;
  command.run = [](const config::Flags&) -> Result<Reply> {
    const std::string version(agent::version());
    // Labels and the protocol line are the reference's; scripts read them.
    return Reply{
        .data = json::object{{"version", version}, {"commit", commit()}},
        .text = "Name: Dkron\nVersion: " + version +
                "\nCodename: C++\nAgent Protocol: 5 (Understands back to: 2)\nCommit: " + commit()};
  };
  return command;
}

}  // namespace dkron::cli
