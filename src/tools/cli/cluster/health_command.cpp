// The hidden `dkron health`, for the health check of the container image, which has no HTTP client.
#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"

namespace dkron::cli {

Command health_command() {
  Command command;
  command.name = "health";
  command.summary = "Check that a server responds";
  command.is_hidden = true;
  command.is_ours = true;
  command.options = kPlainOptions;
  command.run = [](const Flags& flags) -> Result<Reply> {
    const auto body = client_of(flags).call("GET", "/health/live", {}, seconds(3));
    if (!body) return fail(body.error());
    return Reply{.body = *body};
  };
  command.output = document_output();
  return command;
}

}  // namespace dkron::cli
