// What the cluster records about single nodes: which are drained, and which servers are fenced.
#include <algorithm>

#include "core/state/cluster/rules.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/error_detail.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

constexpr int kDrainedNodesLimit = 1'024;
constexpr int kFencedServersLimit = 32;
constexpr std::size_t kNodeTextLimitBytes = 512;

Result<void> check_node_name(const std::string& name) {
  if (!name.empty() && name.size() <= kNodeTextLimitBytes) return {};
  return invalid("a node name must be 1 to " + std::to_string(kNodeTextLimitBytes) + " bytes long");
}

}  // namespace

Result<void> prepare_set_node_drain(const PrepareContext& context,
                                    store::SetNodeDrainCommand* command) {
  model::set_time(command->mutable_node()->mutable_since(), context.now);
  command->mutable_node()->set_by(context.by);
  return check_node_name(command->node().name());
}

Result<Outcome> apply_set_node_drain(Txn& txn, const store::SetNodeDrainCommand& command) {
  DK_ASSIGN(auto nodes, read_drained_nodes(txn.batch()));
  const std::string& name = command.node().name();
  DK_ASSIGN(const auto active_runs, count_active_runs(txn.batch(), name));
  auto& list = *nodes.mutable_list();
  const auto found = std::find_if(list.begin(), list.end(),
                                  [&name](const auto& node) { return node.name() == name; });
  const bool was_drained = found != list.end();

  store::NodeDrainAnswer answer;
  answer.set_changed(was_drained != command.drained());
  answer.set_active_runs(active_runs);
  if (command.drained()) *answer.mutable_node() = was_drained ? *found : command.node();
  if (!answer.changed()) return accept(answer);

  if (was_drained) {
    list.erase(found);
  } else if (list.size() >= kDrainedNodesLimit) {
    return refuse(ErrorCode::Overloaded, "cannot drain more than " +
                                             std::to_string(kDrainedNodesLimit) +
                                             " nodes; undrain the nodes that no longer exist");
  } else {
    *list.Add() = command.node();
    std::sort(list.begin(), list.end(),
              [](const auto& a, const auto& b) { return a.name() < b.name(); });
  }
  txn.put(store::keys::kDrained, nodes);
  txn.publish(DrainChanged{std::move(nodes)});
  return accept(answer);
}

bool is_drained(const store::DrainedNodes& nodes, const std::string& name) {
  return std::any_of(nodes.list().begin(), nodes.list().end(),
                     [&name](const store::DrainedNode& node) { return node.name() == name; });
}

Result<Outcome> check_not_drained(Txn& txn, const std::vector<RunTarget>& targets,
                                  const std::vector<RunTarget>& others) {
  DK_ASSIGN(const auto nodes, read_drained_nodes(txn.batch()));
  for (const auto* chosen : {&targets, &others}) {
    for (const RunTarget& target : *chosen) {
      if (!is_drained(nodes, target.node)) continue;
      return refuse(ErrorCode::Unavailable,
                    "node " + target.node + " was drained at the same time; try again");
    }
  }
  return Outcome{};
}

Result<Outcome> refuse_without_target(Txn& txn, const std::string& job_name) {
  DK_ASSIGN(const auto nodes, read_drained_nodes(txn.batch()));
  std::string message = "no target nodes found to run job " + job_name;
  if (nodes.list_size() > 0) message += "; drained nodes get no new runs (see `dkron members`)";
  return refuse(ErrorCode::Conflict, std::move(message), ErrorDetail::NoTargetNodes);
}

Result<void> prepare_set_fenced_server(const PrepareContext& context,
                                       store::SetFencedServerCommand* command) {
  if (command->server().address().size() > kNodeTextLimitBytes) {
    return invalid("a server address must be at most " + std::to_string(kNodeTextLimitBytes) +
                   " bytes long");
  }
  model::set_time(command->mutable_server()->mutable_since(), context.now);
  return check_node_name(command->server().name());
}

Result<Outcome> apply_set_fenced_server(Txn& txn, const store::SetFencedServerCommand& command) {
  const std::string key(store::keys::kFenced);
  DK_ASSIGN(auto servers, txn.read<store::FencedServers>(key));
  auto& list = *servers.mutable_list();
  const store::FencedServer& server = command.server();
  const bool is_any_address = command.forget() && server.address().empty();
  const auto is_meant = [&](const store::FencedServer& other) {
    return other.name() == server.name() && (is_any_address || other.address() == server.address());
  };
  const auto found = std::find_if(list.begin(), list.end(), is_meant);

  if (command.forget()) {
    if (found == list.end()) {
      DK_ASSIGN(const bool was_region, forget_lost_region(txn, server.name()));
      if (was_region) return Outcome{};
      return refuse(ErrorCode::NotFound, "server " + server.name() + " is not listed as fenced");
    }
    list.erase(std::remove_if(found, list.end(), is_meant), list.end());
  } else if (found != list.end()) {
    found->set_recovery_epoch(server.recovery_epoch());
  } else if (list.size() >= kFencedServersLimit) {
    return refuse(ErrorCode::Overloaded,
                  "cannot list more than " + std::to_string(kFencedServersLimit) +
                      " fenced servers; rejoin or forget those that are listed");
  } else {
    *list.Add() = server;
  }
  txn.put(key, servers);
  return Outcome{};
}

}  // namespace dkron::state
