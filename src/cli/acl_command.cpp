#include "cli/commands.h"

namespace dkron::cli {

// Known, so that scripts which call it hear the reason and not that the word is wrong.
Command acl_command() {
  Command command;
  command.name = "acl";
  command.is_hidden = true;
  command.takes = Command::Arguments::Raw;
  command.run = [](const config::Flags&) -> Result<int> {
    return fail(ErrorCode::Unsupported,
                "ACL policies and tokens are not available yet in this version");
  };
  return command;
}

}  // namespace dkron::cli
