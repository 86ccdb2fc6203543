// /v1/nodes/{name}/drain and /undrain: a drained node stays in the cluster but gets no new runs.
// /v1/nodes/load: how busy each node is.
#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <vector>

#include "coordination/cluster/peer_table.h"
#include "core/state/pools/pools.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "domain/model/unicode.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/text/numbers.h"
#include "lib/base/try.h"
#include "roles/api/cluster/routes.h"

namespace dkron::api {
namespace {

std::string drain_json(const std::string& name, const store::NodeDrainAnswer& answer) {
  auto json = JsonWriter::object();
  json.field("drained", answer.has_node()).field("name", name);
  if (answer.has_node())
    json.field("since", model::get_time(answer.node().since())).field("by", answer.node().by());
  return json.field("changed", answer.changed()).field("active_runs", answer.active_runs()).take();
}

Reply set_drained(const Services& services, const ExchangePtr& exchange, bool drained) {
  const std::string name = exchange->parameter(0);
  const auto not_found = [name] {
    return fail(ErrorCode::NotFound,
                "node " + name + " not found; `dkron members` lists the nodes");
  };
  if (!model::is_valid_utf8(name)) return invalid("the node name is not valid UTF-8");
  const bool is_member = std::ranges::contains(services.cluster.members(), name, &Member::name);
  if (drained && !is_member) {
    DK_ASSIGN(const auto nodes, state::read_drained_nodes(services.store.reader()));
    if (!std::ranges::contains(nodes.list(), name, &store::DrainedNode::name)) return not_found();
  }
  store::SetNodeDrainCommand command;
  command.mutable_node()->set_name(name);
  command.set_drained(drained);
  return submit_and_respond<store::NodeDrainAnswer>(
      services, exchange, state::Kind::SetNodeDrain, command,
      [exchange, name, is_member, not_found](const auto& answer) -> Reply {
        // A drained node that no longer exists can still be undrained.
        if (!is_member && !answer.changed() && !answer.has_node()) return not_found();
        exchange->audit().set_changed(answer.changed());
        return Response::json(200, drain_json(name, answer));
      });
}

void write_node_load(JsonWriter& json, const Member& member, std::size_t running,
                     const cluster::MachineLoad& load) {
  json.begin_object().field("name", member.name).field("running_jobs", running);
  json.field("max_running_jobs",
             leading_number<std::uint32_t>(cluster::tag_of(member.tags, cluster::kMaxJobsTag)));
  if (load.load_hundredths) {
    json.field("load", RawJson{fmt::format("{:.2f}", *load.load_hundredths / 100.0)});
  } else {
    json.field("load", nullptr);
  }
  json.field("free_memory_bytes", load.free_memory_bytes).end();
}

Reply get_node_loads(const Services& services, const ExchangePtr& exchange) {
  return on_worker(
      services, exchange,
      [&services, members = services.cluster.members(),
       loads = services.status.cluster_facts({}).loads](const ExchangePtr&) mutable -> Reply {
        DK_ASSIGN(auto usage, state::read_slot_usage(services.store.reader()));
        std::erase_if(members, [](const Member& member) { return !member.refused.empty(); });
        std::ranges::sort(members, {}, &Member::name);
        auto json = JsonWriter::array();
        for (const Member& member : members) {
          write_node_load(json, member, usage.nodes[member.name], loads[member.name]);
        }
        return Response::json(200, json.take());
      });
}

}  // namespace

void add_node_routes(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/nodes/load", auth::kByPath,
             loop_handler(services, get_node_loads));
  router.add(
      net::Method::Post, "/v1/nodes/:name/drain", auth::kByPath,
      [&services](const ExchangePtr& exchange) { return set_drained(services, exchange, true); });
  router.add(
      net::Method::Post, "/v1/nodes/:name/undrain", auth::kByPath,
      [&services](const ExchangePtr& exchange) { return set_drained(services, exchange, false); });
}

}  // namespace dkron::api
