// The cluster: status, members, leader, pause, statistics (spec rest-api 3.3, 3.4, 6, 7).
#include <algorithm>
#include <cstdio>
#include <utility>

#include "core/state/views.h"
#include "lib/base/error_detail.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/text/numbers.h"
#include "lib/base/try.h"
#include "roles/api/cluster/routes.h"

namespace dkron::api {
namespace {

constexpr int kStatisticsDaysDefault = 30;
constexpr int kStatisticsDaysLimit = 365;

using StringMap = std::map<std::string, std::string>;

std::string_view status_text(int status) {
  static constexpr std::string_view kNames[] = {"none", "alive", "leaving", "left", "failed"};
  return status >= 0 && status < 5 ? kNames[status] : kNames[0];
}

// A name-based id in the form of a UUID, so that a row keeps its identity between requests.
std::string member_id(const std::string& name) {
  std::uint64_t high = 0xcbf29ce484222325, low = 0x84222325cbf29ce4;
  for (const char c : name) {
    high = (high ^ static_cast<unsigned char>(c)) * 0x100000001b3;
    low = (low ^ static_cast<unsigned char>(c)) * 0x100000001b3 + high;
  }
  char text[40];
  std::snprintf(text, sizeof text, "%08x-%04x-8%03x-8%03x-%012llx",
                static_cast<unsigned>(high >> 32), static_cast<unsigned>(high >> 16 & 0xffff),
                static_cast<unsigned>(high & 0xfff), static_cast<unsigned>(low >> 52),
                static_cast<unsigned long long>(low & 0xffffffffffff));
  return text;
}

std::string member_json(const Member& member, const store::DrainedNodes& drained) {
  auto json = JsonWriter::object();
  json.field("Name", member.name).field("Addr", member.address).field("Port", member.port);
  json.field("Tags", member.tags).field("Status", member.status);
  static constexpr std::string_view kVersions[] = {"ProtocolMin", "ProtocolMax", "ProtocolCur",
                                                   "DelegateMin", "DelegateMax", "DelegateCur"};
  for (std::size_t i = 0; i < member.versions.size(); ++i)
    json.field(kVersions[i], member.versions[i]);
  json.field("id", member_id(member.name));
  json.field("statusText", member.refused.empty() ? status_text(member.status) : "refused");
  json.field_if_set("refused", member.refused);
  if (std::ranges::count(drained.list(), member.name, &store::DrainedNode::name) > 0)
    json.field("drained", true);
  return json.take();
}

// The members are listed even when the store is damaged, because a recovery needs them.
store::DrainedNodes drained_nodes_of(const store::Store& store) {
  return state::read_drained_nodes(store.reader()).value_or(store::DrainedNodes());
}

StringMap status_map(const GossipStatus& status) {
  return {{"coordinate_resets", "0"},
          {"encrypted", status.is_encrypted ? "true" : "false"},
          {"event_queue", std::to_string(status.event_queue)},
          {"event_time", std::to_string(status.event_time)},
          {"failed", std::to_string(status.failed)},
          {"health_score", std::to_string(status.health_score)},
          {"intent_queue", std::to_string(status.intent_queue)},
          {"left", std::to_string(status.left)},
          {"member_time", std::to_string(status.member_time)},
          {"members", std::to_string(status.members)},
          {"query_queue", std::to_string(status.query_queue)},
          {"query_time", std::to_string(status.query_time)}};
}

std::string settings_json(const StatusBackend::Settings& settings) {
  return JsonWriter().value(settings).take();
}

int read_days(std::string_view text) {
  const int days = whole_number<int>(text).value_or(0);
  return days <= 0 ? kStatisticsDaysDefault : std::min(days, kStatisticsDaysLimit);
}

std::string statistics_json(const std::vector<state::DayCount>& days) {
  auto json = JsonWriter::object();
  json.key("stats").begin_array();
  for (const state::DayCount& day : days) {
    json.begin_object().field("date", day.date + "T00:00:00Z");
    json.field("success_count", day.success_count).field("failed_count", day.failed_count).end();
  }
  return json.take();
}

Reply get_agent_status(const Services& services, const ExchangePtr&) {
  auto json = JsonWriter::object();
  json.key("agent").begin_object().field("name", services.node_name);
  json.field("version", services.version).end();
  json.field("serf", status_map(services.cluster.gossip_status()));
  const auto members = services.cluster.members();
  const auto own = std::ranges::find(members, services.node_name, &Member::name);
  json.field("tags", own == members.end() ? model::StringMap() : own->tags);
  return Response::json(200, json.take());
}

Reply get_members(const Services& services, const ExchangePtr& exchange) {
  auto members = services.cluster.members();
  // By name; those that are no members, because they were refused, behind the others.
  std::sort(members.begin(), members.end(), [](const Member& a, const Member& b) {
    return std::pair(!a.refused.empty(), a.name) < std::pair(!b.refused.empty(), b.name);
  });
  const store::DrainedNodes drained = drained_nodes_of(services.store);
  auto json = JsonWriter::array();
  for (const Member& member : members) {
    json.value(RawJson{member_json(member, drained)});
  }
  exchange->add_header("X-Total-Count", std::to_string(members.size()));
  return Response::json(200, json.take());
}

Reply get_leader(const Services& services, const ExchangePtr&) {
  const std::string leader = services.control.leader_name();
  for (const Member& member : services.cluster.members()) {
    if (leader.empty() || member.name != leader) continue;
    return Response::json(200, member_json(member, drained_nodes_of(services.store)));
  }
  const Health health = services.status.health();
  // A problem with the disk takes the place of the finding as the reason.
  const bool has_reason =
      health.no_leader && health.why_not_ready.starts_with(health.no_leader->cause);
  if (has_reason) return fail(ErrorCode::Unavailable, health.why_not_ready, health.outage());
  return fail(ErrorCode::Unavailable, std::string(kLeaderUnknownText), ErrorDetail::NoLeader);
}

Reply get_is_leader(const Services& services, const ExchangePtr&) {
  if (services.control.is_leader()) return Response::json(200, "\"I am a leader\"");
  return Response::json(404, "\"I am a follower\"")
      .as_error({ErrorCode::NotFound, {}, ErrorDetail::NotLeader});
}

Reply get_agent_config(const Services& services, const ExchangePtr&) {
  DK_ASSIGN(const auto settings, services.status.settings());
  return Response::json(200, settings_json(settings));
}

Response answer_pause(bool paused) {
  return Response::json(200, JsonWriter::object().field("paused", paused).take());
}

Reply set_paused(const Services& services, const ExchangePtr& exchange, bool paused) {
  store::SetPauseCommand command;
  command.set_paused(paused);
  return submit_write(services, exchange, write_of(*exchange, state::Kind::SetPause, command),
                      [paused] { return answer_pause(paused); });
}

Reply get_statistics(const Services& services, const ExchangePtr& exchange) {
  return on_worker(services, exchange,
                   [&services, today = services.clock.wall()](const ExchangePtr& e) -> Reply {
                     DK_ASSIGN(auto days, state::list_statistics(services.store.reader(), today,
                                                                 read_days(e->query("days"))));
                     return Response::json(200, statistics_json(days));
                   });
}

}  // namespace

void add_status_routes(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1", auth::kByPath, loop_handler(services, get_agent_status));
  router.add(net::Method::Get, "/v1/", auth::kByPath, loop_handler(services, get_agent_status));
  router.add(net::Method::Get, "/v1/members", auth::kByPath, loop_handler(services, get_members));
  router.add(net::Method::Get, "/v1/leader", auth::kByPath, loop_handler(services, get_leader));
  router.add(net::Method::Get, "/v1/isleader", auth::kByPath,
             loop_handler(services, get_is_leader));
  router.add(net::Method::Get, "/v1/agent/config", auth::kByPath,
             loop_handler(services, get_agent_config));

  router.add(net::Method::Get, "/v1/pause", auth::kByPath,
             [&services](const ExchangePtr&) { return answer_pause(services.jobs.is_paused()); });
  router.add(net::Method::Post, "/v1/pause", auth::kByPath,
             [&services](const ExchangePtr& e) { return set_paused(services, e, true); });
  router.add(net::Method::Post, "/v1/unpause", auth::kByPath,
             [&services](const ExchangePtr& e) { return set_paused(services, e, false); });
  router.add(net::Method::Get, "/v1/stats", auth::on_all_jobs(auth::Capability::Read),
             loop_handler(services, get_statistics));
}

}  // namespace dkron::api
