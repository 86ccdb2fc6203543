// `dkron node`: draining a node, over the REST API.
#include <array>
#include <boost/json.hpp>
#include <string>

#include "lib/net/http/http.h"
#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"

namespace dkron::cli {
namespace {

constexpr std::array kNodeOptions{kApiAddr, kFormat};

std::string drain_report(const std::string& name, const json::object& response) {
  const bool changed = is_true(response, "changed");
  if (!is_true(response, "drained"))
    return changed ? "Undrained node " + name + "." : "Node " + name + " is not drained.";
  const std::string runs = text_of(response, "active_runs");
  return (changed ? "Drained node " + name + "." : "Node " + name + " is already drained.") +
         (runs == "0"   ? " No runs are active there."
          : runs == "1" ? " 1 run is still active there."
                        : " " + runs + " runs are still active there.");
}

Result<int> change_drain(const Flags& flags, const std::string& action) {
  if (flags.positional.size() != 1 || flags.positional.front().empty())
    return usage_error("expected exactly one node name");
  const auto as_json = wants_json(flags, kNodeOptions);
  if (!as_json) return fail(as_json.error());
  const std::string& name = flags.positional.front();
  const auto body =
      client_of(flags).call("POST", "/v1/nodes/" + net::encode_segment(name) + "/" + action);
  if (!body) return fail(body.error());
  const auto value = parse(*body);
  if (!value) return fail(value.error());
  if (!value->is_object() || !value->as_object().contains("drained"))
    return fail(ErrorCode::Corrupt, "the server's response has no drain state");
  print_line(*as_json ? formatted(flags, *body) : drain_report(name, value->as_object()));
  return 0;
}

}  // namespace

Command node_command() {
  Command group;
  group.name = "node";
  group.summary = "Drain and undrain nodes";
  group.is_ours = true;
  group.commands = {
      {"drain",
       "Stop sending new runs to a node",
       "Stops sending new runs to a node until `dkron node undrain`, also across restarts.\n"
       "Its running jobs finish, and a server keeps its vote. Repeat the command to see how\n"
       "many runs are still active.",
       "NAME",
       kNodeOptions,
       [](const Flags& flags) { return change_drain(flags, "drain"); },
       {}},
      {"undrain",
       "Send runs to a drained node again",
       "",
       "NAME",
       kNodeOptions,
       [](const Flags& flags) { return change_drain(flags, "undrain"); },
       {}},
  };
  return group;
}

}  // namespace dkron::cli
