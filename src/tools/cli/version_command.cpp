#include <array>
#include <cstdio>

#include "agent/daemon.h"
#include "lib/base/text/json_writer.h"
#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"
#include "tools/cli/commit.h"

namespace dkron::cli {

Command version_command() {
  Command command;
  command.name = "version";
  command.summary = "Show the version";
  command.reads_config = false;
  static constexpr std::array kOptions{kFormat};
  command.options = kOptions;
  command.run = [](const config::Flags& flags) -> Result<int> {
    const auto as_json = wants_json(flags, kOptions);
    if (!as_json) return fail(as_json.error());
    if (*as_json) {
      auto out = JsonWriter::object();
      out.field("version", agent::version()).field("commit", commit());
      print_line(formatted(flags, out.take()));
      return 0;
    }
    // Labels and the protocol line are the reference's; scripts read them.
    std::printf(
        "Name: Dkron\nVersion: %s\nCodename: C++\nAgent Protocol: 5 (Understands back to: 2)\n"
        "Commit: %s\n",
        std::string(agent::version()).c_str(), commit());
    return 0;
  };
  return command;
}

}  // namespace dkron::cli
