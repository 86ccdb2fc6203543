#include <cstdio>

#include "cli/commands.h"
#include "cli/usage.h"

namespace dkron::cli {

Command help_command(const Command& root) {
  Command command;
  command.name = "help";
  command.summary = "Show help for a command";
  command.description = "Shows the usage and flags of a command.";
  command.arguments = "[command]";
  command.takes = Command::Arguments::Any;
  command.run = [&root](const config::Flags& flags) -> Result<int> {
    std::vector<std::string> words = flags.positional;
    const Found found = find_command(root, &words);
    const bool is_unknown = found.command == &root && !words.empty();
    const std::string text =
        is_unknown ? "Unknown help topic [`" + words.front() + "`]\n" + usage_text(found)
                   : help_text(found);
    std::fwrite(text.data(), 1, text.size(), is_unknown ? stderr : stdout);
    return 0;
  };
  return command;
}

}  // namespace dkron::cli
