// `dkron node`: listing, draining and removing nodes, over the REST API.
#include <array>
#include <boost/json.hpp>
#include <cstdio>
#include <string>

#include "lib/base/error_detail.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "lib/net/http/http.h"
#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"
#include "tools/cli/conventions/names.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/output/columns.h"

namespace dkron::cli {
namespace {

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

Result<Reply> change_drain(const Flags& flags, const std::string& action) {
  const std::string& name = flags.positional.front();
  const auto body =
      client_of(flags).call("POST", "/v1/nodes/" + net::encode_segment(name) + "/" + action);
  if (!body) return fail(body.error());
  const auto value = parse(*body);
  if (!value) return fail(value.error());
  if (!value->is_object() || !value->as_object().contains("drained"))
    return fail(ErrorCode::Corrupt, "the server's response has no drain state");
  return Reply{.body = *body, .text = drain_report(name, value->as_object())};
}

constexpr Column kNodeColumns[] = {{"NAME", "name"},
                                   {"ROLE", "role"},
                                   {"JOINED", "joined_at", time_of},
                                   {"EXPIRES", "certificate_expires_at", time_of},
                                   {"TAGS", "tags", pairs_or_dash}};
constexpr Table kNodeTable{"RegisteredNode", kNodeColumns, "name"};

// Only a cluster with managed credentials has a registry of its nodes.
Result<Reply> list_cluster_nodes(const Flags& flags) {
  auto listed = fetch_list(flags, "/v1/nodes");
  if (listed || listed.error().detail != ErrorDetail::NoManagedCredentials) return listed;
  print_notes("note: ",
              {"this is `dkron members`, because `dkron init` did not set up this cluster"});
  return members_command().run(flags);
}

Result<Reply> remove_registered_node(const Flags& flags) {
  const std::string& name = flags.positional.front();
  DK_ASSIGN(const auto node,
            object_from(client_of(flags).call("DELETE", "/v1/nodes/" + net::encode_segment(name))));
  const std::string warning = escape_control_characters(text_of(node, "warning"));
  if (!warning.empty()) std::fprintf(stderr, "warning: %s\n", warning.c_str());
  std::string text = (warning.empty() ? "Removed node " : "Started to remove node ") + name + ".\n";
  if (text_of(node, "role") == "witness") {
    text +=
        "It still has the gossip key and a copy of the data. If you no longer trust the machine,\n"
        "see \"Trusting a witness\" in docs/operations/sites.md.";
    return Reply{.data = node, .text = text};
  }
  text += text_of(node, "role") == "server"
              ? "It still has all of the cluster's keys. If you no longer trust the machine, run\n"
                "  dkron rotate ca\n  dkron rotate gossip-key\n  dkron rotate secrets-key\n"
                "Then check `dkron node list`, and change the secrets."
              : "It still has the gossip key. If you no longer trust the machine, run\n"
                "  dkron rotate gossip-key\nThen change the secrets that its jobs used.";
  return Reply{.data = node, .text = text};
}

}  // namespace

Command node_command() {
  Command group;
  group.name = "node";
  group.summary = "List, drain and remove nodes";
  group.is_ours = true;
  const Operands name("NAME", "expected exactly one node name");
  group.commands = {
      {"drain",
       "Stop sending new runs to a node",
       "Stops sending new runs to a node until `dkron node undrain`, also across restarts.\n"
       "Its running jobs finish, and a server keeps its vote. Repeat the command to see how\n"
       "many runs are still active.",
       name,
       kPlainOptions,
       [](const Flags& flags) { return change_drain(flags, "drain"); },
       {}},
      get_entry_command(NameKind::Node, "Show the address, status and tags of a node"),
      {"list", "List the nodes that have joined, and when their certificates expire",
       "Lists the nodes that have joined, and when their certificates expire. Without managed\n"
       "credentials, it is the same as `dkron members`.",
       "", kPlainOptions, list_cluster_nodes,
       list_of(kNodeTable, *members_command().output.tables.front())},
      {"remove",
       "Remove a node and revoke its certificate",
       "Revokes a node's key everywhere and closes its connections. A server also leaves the Raft\n"
       "configuration. To let its running jobs finish, drain the node first.",
       name,
       kPlainOptions,
       remove_registered_node,
       {}},
      {"undrain",
       "Send runs to a drained node again",
       "",
       name,
       kPlainOptions,
       [](const Flags& flags) { return change_drain(flags, "undrain"); },
       {}},
  };
  return group;
}

}  // namespace dkron::cli
