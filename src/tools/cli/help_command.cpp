#include <cstdio>

#include "lib/base/text/go_text.h"
#include "tools/cli/commands.h"
#include "tools/cli/usage.h"

namespace dkron::cli {

Command help_command(const Command& root) {
  Command command;
  command.name = "help";
  command.summary = "Show help for a command";
  command.description = "Shows the usage and flags of a command.";
  command.operands = "[command]";
  command.takes = Command::Arguments::Any;
  command.reads_config = false;
  command.output = no_data_because("it prints the same as --help");
  command.run = [&root](const config::Flags& flags) -> Result<Reply> {
    std::vector<std::string> words = flags.positional;
    const Found found = find_command(root, &words);
    if (!words.empty() && found.command != &root)
      return usage_error("unknown command " + go::quote(words.front()) + " for " +
                         go::quote(found.path));
    const bool is_unknown = !words.empty();
    const std::string text =
        is_unknown ? "Unknown help topic [`" + words.front() + "`]\n" + usage_text(found)
                   : help_text(found, flags);
    std::fwrite(text.data(), 1, text.size(), is_unknown ? stderr : stdout);
    return Reply{.status = is_unknown ? 1 : 0};
  };
  return command;
}

}  // namespace dkron::cli
