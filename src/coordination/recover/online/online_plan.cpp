#include "coordination/recover/online/online_plan.h"

#include <algorithm>
#include <array>
#include <cinttypes>
#include <cstdio>

#include "coordination/recover/json_members.h"
#include "coordination/recover/online/epoch_watch.h"
#include "lib/base/checksum.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/numbers.h"
#include "lib/base/try.h"

namespace dkron::recover {
namespace {

std::unexpected<Error> refuse_online(const std::string& why) {
  return fail(ErrorCode::Conflict, "recovery refused: " + why);
}

const rpc::Standing& reference_of(const Survey& survey) {
  const rpc::Standing* reference = &survey.reachable.front();
  if (reference->cluster_id != 0) return *reference;
  for (const rpc::Standing& server : survey.reachable) {
    if (server.cluster_id == 0) continue;
    if (reference->cluster_id == 0 || server.recovery_epoch > reference->recovery_epoch)
      reference = &server;
  }
  return *reference;
}

// Fenced servers are recovered in order to overrule the later epoch, so its leader is no obstacle.
// Neither is that of an earlier epoch, which is about to be fenced.
Result<void> check_server(const rpc::Standing& reference, const rpc::Standing& server,
                          const char* how_seen) {
  if (server.cluster_id != reference.cluster_id) return {};
  if (server.is_waiting) {
    return refuse_online(server.node_name +
                         " is recovering from a raft/peers.json file. Complete that recovery, or "
                         "delete the file and restart that server");
  }
  if (reference.fenced_by == 0 && is_superseded(reference, server)) {
    return refuse_online("the cluster was already recovered, as " + server.node_name +
                         " reports. Check with `dkron status`");
  }
  if (!server.has_leader || server.recovery_epoch != reference.recovery_epoch) return {};
  return refuse_online(server.node_name + " has a leader" + how_seen +
                       ", so quorum is available and there is nothing to recover");
}

std::string stable_id(const Plan& plan) {
  std::string text = plan.chosen.node + "\n" + plan.chosen.digest + "\n";
  for (const Plan::Other& other : plan.others) text += other.node + "\n" + other.digest + "\n";
  text += std::to_string(plan.overruled_epoch);
  if (!plan.stopped_at.is_zero()) text += "\n" + format_rfc3339(plan.stopped_at);
  // Not its end: a site that is only cut off keeps extending the backup.
  if (const BackupReport& backup = plan.continuous_backup; backup.is_newer())
    text +=
        backup.problem.empty() ? "\nbackup" : "\nbackup to " + std::to_string(backup.last_index);
  std::array<char, 17> id{};
  std::snprintf(id.data(), id.size(), "%016" PRIx64, checksum64(text));
  if (plan.valid_until.is_zero()) return id.data();
  return id.data() + ("-" + std::to_string(plan.valid_until.unix_seconds()));
}

void overrule_later_epoch(const Survey& survey, rpc::RecoveryOrder* order) {
  const rpc::Standing& reference = reference_of(survey);
  for (const rpc::Standing& server : survey.reachable) {
    if (!is_superseded(reference, server) || server.latest_epoch() < order->overruled_epoch)
      continue;
    order->overruled_epoch = server.latest_epoch();
    order->overruled_servers = server.servers;
  }
}

}  // namespace

Result<std::vector<rpc::Standing>> find_survivors(const Survey& survey) {
  const rpc::Standing& reference = reference_of(survey);
  if (reference.cluster_id == 0) {
    return refuse_online(
        "no reachable server has data. Start a server that has its data directory, or restore a "
        "backup with `dkron snapshot restore --as-new-cluster`");
  }
  std::vector<rpc::Standing> survivors;
  for (const rpc::Standing& server : survey.reachable) {
    if (auto checked = check_server(reference, server, ""); !checked) return fail(checked.error());
    if (server.cluster_id == reference.cluster_id &&
        server.recovery_epoch == reference.recovery_epoch)
      survivors.push_back(server);
  }
  for (const rpc::Standing& server : survey.indirect) {
    auto checked = check_server(reference, server, " (another member can reach it)");
    if (!checked) return fail(checked.error());
  }
  return survivors;
}

Result<OnlinePlan> make_online_plan(const Survey& survey, const std::vector<Inspection>& reports,
                                    Instant now, PlanOptions options) {
  options.asked_server = survey.reachable.front().node_name;
  auto plan = make_plan(reports, options, now);
  // The request was valid; it is the cluster that does not allow it.
  if (!plan) return fail(ErrorCode::Conflict, plan.error().message);
  OnlinePlan online{std::move(*plan), {}, {}};
  online.has_only_witnesses = std::ranges::all_of(reports, &Inspection::is_witness);
  rpc::RecoveryOrder& order = online.order;
  order.node_name = online.plan.chosen.node;
  order.recovery_epoch = online.plan.recovery_epoch;
  const BackupReport& backup = online.plan.continuous_backup;
  order.backup_end = {backup.last_index, backup.history};
  order.stopped_at = online.plan.stopped_at;
  order.log_end.index = online.plan.chosen.last_index;
  for (const rpc::Standing& server : survey.reachable) {
    if (server.cluster_id != online.plan.cluster_id ||
        server.recovery_epoch != order.recovery_epoch)
      continue;
    if (server.node_name == order.node_name) {
      online.chosen_address = server.address;
      order.log_end.term = server.log_term;
    } else {
      order.followers[server.node_name] = {server.last_index, server.log_term};
    }
  }
  overrule_later_epoch(survey, &order);
  online.plan.overruled_epoch = order.overruled_epoch;
  order.plan_id = online.plan.id = stable_id(online.plan);
  return online;
}

Result<void> confirm(const std::string& id, Instant now, OnlinePlan* current) {
  const auto parts = split_at(id, '-');
  const bool expires = parts.size() == 2 && parts[1].size() <= 10 && whole_number(parts[1]);
  if ((expires ? parts[0] : std::string_view(id)) != split_at(current->plan.id, '-')[0]) {
    return refuse_online("the survivors, their data or the backup have changed since plan " + id +
                         " was made, or the request has other options. Make a new plan");
  }
  if (expires && !current->order.is_paused) {
    const auto until = static_cast<std::int64_t>(*whole_number(parts[1]));
    DK_TRY(check_not_outdated(Instant::from_unix(until), now));
  }
  current->order.plan_id = current->plan.id = id;
  return {};
}

Error refusal_for_live_servers(const Survey& survey, const std::vector<std::string>& names) {
  const auto with_cause = [&survey](const std::string& name) {
    for (const rpc::Standing& reachable : survey.reachable) {
      for (const raft::Server& server : reachable.servers) {
        const auto error = survey.errors.find(server.address);
        if (server.node_name == name && error != survey.errors.end())
          return name + " (" + error->second + ")";
      }
    }
    return name;
  };
  return {ErrorCode::Conflict,
          "recovery refused: these servers are not lost. They are alive in gossip, but unreachable "
          "by RPC: " +
              joined(names, "; ", with_cause) +
              ". Fix that cause, or stop them. Recover only if there is still no quorum then"};
}

std::string to_json(const OnlinePlan& online) {
  const Plan& plan = online.plan;
  json::value value = json::parse(to_json(plan));
  json::object& object = value.as_object();
  object["text"] = describe_effects(plan, true);
  if (online.has_only_witnesses) object["only_witnesses"] = true;
  if (!plan.chosen.news_at.is_zero()) {
    const Duration age = std::max(plan.made_at - plan.chosen.news_at, Duration(0));
    object["stale_seconds"] = std::chrono::ceil<seconds>(age).count();
  }
  return json::serialize(value);
}

}  // namespace dkron::recover
