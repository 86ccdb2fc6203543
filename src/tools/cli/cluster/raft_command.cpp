// `dkron leave` and `dkron raft ...`: their flags and output. raft_calls.h sends the requests.
#include <algorithm>
#include <array>
#include <cstdio>

#include "domain/model/jobs/job_json.h"
#include "lib/base/log.h"
#include "lib/base/try.h"
#include "tools/cli/api_command.h"
#include "tools/cli/cluster/raft_calls.h"
#include "tools/cli/commands.h"
#include "tools/cli/output/columns.h"
#include "tools/cli/rpc_call.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr Option kPeerId{"peer-id", Type::String, "", "Name of the server to remove"};
constexpr Option kForceRemoval{"force", Type::Bool, "",
                               "Proceed even if quorum is at risk.\nOnly raft remove-peer can "
                               "remove another server that is alive."};
constexpr Option kTo{"to", Type::String, "",
                     "Name of the new leader. Defaults to any server that is up to date."};
constexpr Option kNode{"node", Type::String, "",
                       "Name of a failed node to remove instead of the node at the address"};
constexpr Option kRaftApiAddr{kApiAddr.name, Type::String, "",
                              "Address of a server's HTTP API, to use instead of --rpc-addr.\n"
                              "Accepts up to 16, separated by commas."};

constexpr std::array kRaftOptions{kCallOptions[0], kCallOptions[1], kCallOptions[2],
                                  kCallOptions[3], kRaftApiAddr};
constexpr std::array kLeaveOptions{kCallOptions[0], kCallOptions[1], kCallOptions[2],
                                   kCallOptions[3], kRaftApiAddr,    kNode,
                                   kForceRemoval};
constexpr std::array kRemoveOptions{kPeerId, kForceRemoval};
constexpr std::array kTransferOptions{kTo};

// With a leader: "Unreachable: s4, s5 (3 of 5 voters reachable, 3 required for quorum)". Empty when
// all voters are reachable, or if no server has a member status: Dkron 4 does not send one.
std::string tell_gone(const std::vector<rpc::RaftServer>& servers) {
  const auto lacks_status = [](const rpc::RaftServer& server) {
    return server.member_status.empty();
  };
  if (std::ranges::all_of(servers, lacks_status)) return "";
  std::string names;
  std::size_t voters = 0, gone = 0;
  for (const rpc::RaftServer& server : servers) {
    if (!server.is_voter) continue;
    ++voters;
    if (server.member_status == "alive") continue;
    names += (gone++ == 0 ? "" : ", ") + server.id;
  }
  if (gone == 0) return "";
  return "Unreachable: " + names + " (" + std::to_string(voters - gone) + " of " +
         count_text(voters, "voter") + " reachable, " + std::to_string(voters / 2 + 1) +
         " required for quorum)";
}

// The layout of the reference; what we have beyond it goes to stderr, so that scripts go on to read
// the table.
constexpr Column kPeerColumns[] = {
    {"Node", "node"}, {"ID", "id"}, {"Address", "address"}, {"State", "state"}, {"Voter", "voter"}};
constexpr Table kPeerTable{"Peers", kPeerColumns, "id", "servers"};

Result<Reply> list_peers(const Flags& flags) {
  DK_ASSIGN(const auto configuration, fetch_raft_configuration(flags));
  Reply reply{.body = to_json(configuration)};
  DK_ASSIGN(reply.data, parse(*reply.body));
  if (!shows_text(flags)) return reply;
  const std::string trouble = configuration.why_no_leader.empty() ? tell_gone(configuration.servers)
                                                                  : configuration.why_no_leader;
  if (!trouble.empty()) reply.notes.push_back(trouble);
  for (const std::string& recovery : configuration.recoveries)
    reply.notes.push_back(with_shown_times(recovery));
  return reply;
}

Result<Reply> remove_peer(const Flags& flags) {
  const std::string id = flags.get("peer-id", kRemoveOptions);
  if (id.empty())
    return usage_error("--peer-id is required: set it to the name of the server to remove");
  const bool force = config::read_bool(flags.get("force", kRemoveOptions));
  if (auto removed = request_peer_removal(flags, id, force); !removed) return fail(removed.error());
  log::info("Peer removed", {{"peer", id}});
  return Reply{.data = change_of("server", id, "removed")};
}

Result<Reply> transfer_leadership(const Flags& flags) {
  const auto done = request_leadership_transfer(flags, flags.get("to", kTransferOptions));
  if (!done) return fail(done.error());
  log::info("Leadership transferred");
  return Reply{.data = json::object{{"transferred", true}}};
}

Result<Reply> leave(const Flags& flags) {
  const bool force = config::read_bool(flags.get("force", kLeaveOptions));
  if (!flags.has("node")) {
    const auto address = request_leave(flags, force);
    if (!address) return fail(address.error());
    log::info("Left the cluster successfully", {{"server_addr", *address}});
    return Reply{.data = json::object{{"address", *address}, {"leaving", true}}};
  }
  const std::string node = flags.get("node", kLeaveOptions);
  if (node.empty())
    return usage_error("--node is empty: set it to the name of the failed node to remove");
  if (auto removed = request_node_removal(flags, node, force); !removed)
    return fail(removed.error());
  log::info("Removed failed node " + node);
  return Reply{.data = change_of("node", node, "removed")};
}

Command raft_subcommand(std::string name, std::string summary, std::span<const Option> options,
                        std::function<Result<Reply>(const Flags&)> run) {
  Command command;
  command.name = std::move(name);
  command.summary = std::move(summary);
  command.options = options;
  command.run = std::move(run);
  command.rules = {{"api-addr", FlagRule::Kind::Excludes, "rpc-addr"}};
  command.target_flags = {"peer-id", "to", "node"};
  return command;
}

}  // namespace

Command leave_command() {
  Command command =
      raft_subcommand("leave", "Remove a node from the cluster permanently", kLeaveOptions, leave);
  command.description =
      "Removes the node at --rpc-addr, or the server at --api-addr, from the cluster permanently.\n"
      "The node drains, leaves the Raft configuration if it is a server, and exits. To remove a\n"
      "failed node, use --node. Only then may --api-addr list several servers.\n\n"
      "The command returns immediately; the node has left when its process exits. A server\n"
      "refuses to leave if the remaining servers would not have a quorum. Remove one server at\n"
      "a time.";
  command.target_flags.emplace_back("rpc-addr");
  command.argument_advice =
      "To remove a failed node, use --node NAME. To make a running node leave, set --rpc-addr to "
      "its address";
  return command;
}

Command raft_command() {
  Command group;
  group.name = "raft";
  group.summary = "Manage the Raft configuration and leadership";
  group.shared = kRaftOptions;
  group.commands = {
      raft_subcommand("list-peers", "List the servers in the Raft configuration", {}, list_peers),
      raft_subcommand("remove-peer", "Remove a server from the Raft configuration", kRemoveOptions,
                      remove_peer),
      raft_subcommand("transfer-leadership", "Transfer leadership to another server",
                      kTransferOptions, transfer_leadership)};
  group.commands.front().output = list_of(kPeerTable);
  group.commands[1].argument_advice = "Name the server with --peer-id";
  group.commands.back().argument_advice = "Name the new leader with --to";
  group.commands.back().is_ours = true;
  return group;
}

}  // namespace dkron::cli
