#include "coordination/cluster/health/monitor.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "coordination/cluster/health/assessment.h"
#include "coordination/cluster/health/node_report.h"
#include "lib/base/text/saved_text.h"
#include "node_report.pb.h"

namespace dkron::cluster {

HealthMonitor::HealthMonitor(Services services)
    : services_(std::move(services)),
      timer_(services_.loop.make_timer()),
      leader_reported_at_(services_.clock.steady()) {
  timer_->start(kTick, [this] { tick(); });
}

void HealthMonitor::tick() {
  timer_->start(kTick, [this] { tick(); });
  update_nodes();
  const Duration now = services_.clock.steady();
  std::vector<std::pair<Duration, std::string>> agents;
  for (const auto& [name, node] : nodes_) {
    if (node.call != 0 || node.due_at > now) continue;
    if (node.is_server) {
      check(name);
    } else {
      agents.emplace_back(node.due_at, name);
    }
  }
  std::ranges::sort(agents);
  agents.resize(std::min(agents.size(), kAgentsPerTick));
  for (const auto& agent : agents) check(agent.second);
}

// A node that shuts down may close its port at any time. Dkron 4 has no health checks.
bool HealthMonitor::is_checkable(const Peer& peer) const {
  return peer.is_alive() && !peer.is_draining && !peer.leaves_for_good && peer.has_journal() &&
         peer.name != services_.own_name;
}

void HealthMonitor::update_nodes() {
  const Duration now = services_.clock.steady();
  const std::string leader = services_.leader();
  if (find_report(leader) != nullptr) leader_reported_at_ = now;
  const bool checks_agents = leader == services_.own_name || now - leader_reported_at_ >= kGrace;
  const auto is_checked = [&](const Peer& peer) {
    return (peer.is_server || checks_agents) && is_checkable(peer);
  };
  std::erase_if(nodes_, [&](const auto& entry) {
    const Peer* peer = services_.peers.find(entry.first);
    return peer == nullptr || !is_checked(*peer) || peer->rpc_address != entry.second.address ||
           peer->is_server != entry.second.is_server;
  });
  for (const auto& [name, peer] : services_.peers.all()) {
    if (is_checked(peer) && !nodes_.contains(name))
      nodes_.emplace(name,
                     Node{.address = peer.rpc_address, .is_server = peer.is_server, .due_at = now});
  }
}

void HealthMonitor::check(const std::string& name) {
  Node& node = nodes_.at(name);
  node.call = ++calls_;
  services_.client.check_health(node.address, node.is_server ? "" : name, kTimeout,
                                [this, name, call = node.call, sent_at = services_.clock.steady()](
                                    const Result<void>& result, const v1::NodeReport& report) {
                                  const auto found = nodes_.find(name);
                                  if (found != nodes_.end() && found->second.call == call)
                                    record(name, sent_at, result, report);
                                });
}

void HealthMonitor::record(const std::string& name, Duration sent_at, const Result<void>& result,
                           const v1::NodeReport& report) {
  Node& node = nodes_.at(name);
  const Duration now = services_.clock.steady();
  node.call = 0;
  node.due_at = sent_at + (node.is_server ? kServerInterval : kAgentInterval);
  // A Dkron 4 node has no report, but its refusal shows that it is reachable.
  if (result || result.error().code == ErrorCode::Unsupported) {
    const Duration lacks_backup_since = node.lacks_backup_since.value_or(now);
    node = {.address = node.address, .is_server = node.is_server, .due_at = node.due_at};
    if (!result) return;
    if (node.is_server) {
      node.settings.insert(report.setting_digests().begin(), report.setting_digests().end());
      node.announced_keys.insert(report.announced_keys().begin(), report.announced_keys().end());
    }
    node.report = read_report(report, node.is_server ? "" : name);
    node.loads = read_loads(report, node.is_server ? "" : name);
    if (!report.has_backup()) node.lacks_backup_since = lacks_backup_since;
    if (!report.backup().location().empty() && name == services_.leader() && services_.on_backup)
      services_.on_backup(read_backup_status(report));
    node.clock_error = (now - sent_at) / 2;
    node.clock_origin = Instant::from_unix_nanos(report.time_ns()) - (now - node.clock_error);
    return;
  }
  constexpr std::size_t kErrorBytes = 500;
  node.error = escape_control_characters(result.error().message.substr(0, kErrorBytes));
  // One failure is never enough, because this server itself may have been stalled.
  node.is_unreachable = node.failing_since && now - *node.failing_since >= kGrace;
  if (!node.failing_since) node.failing_since = sent_at;
  if (node.is_unreachable) {
    node.report.reset();
  } else {
    node.due_at = Duration(0);
  }
}

// The reference is the median of the servers' clocks, so that a server whose own clock is wrong
// does not blame all the others.
Findings HealthMonitor::check_clocks() const {
  struct Reading {
    Instant origin;
    Duration error;
    const std::string* node;
  };
  std::vector<Reading> all{
      {services_.clock.wall() - services_.clock.steady(), {}, &services_.own_name}};
  std::vector<Reading> servers = all;
  for (const auto& [name, node] : nodes_) {
    if (!node.report) continue;
    all.push_back({node.clock_origin, node.clock_error, &name});
    if (node.is_server) servers.push_back(all.back());
  }
  std::ranges::sort(servers, {}, &Reading::origin);
  const Reading& median = servers[(servers.size() - 1) / 2];
  Findings found;
  for (const Reading& clock : all) {
    const Duration skew =
        std::max(clock.origin, median.origin) - std::min(clock.origin, median.origin);
    if (skew <= kSkewLimit + clock.error + median.error) continue;
    found.push_back(make_finding(
        "clock_skew", *clock.node,
        "the clock of " + *clock.node + " is " + format_duration(skew - skew % milliseconds(100)) +
            (clock.origin > median.origin ? " ahead of" : " behind") + " that of " + *median.node));
  }
  return found;
}

Findings HealthMonitor::report() const {
  Findings found = check_clocks();
  for (const auto& [name, node] : nodes_) {
    if (node.report && !node.is_server) add_findings(&found, *node.report);
    if (!node.is_unreachable) continue;
    found.push_back(make_finding("node_unreachable", name,
                                 name + " is alive in gossip, but " + services_.own_name +
                                     " cannot reach it at " + node.address + ": " + node.error));
  }
  add_findings(&found, services_.own_findings());
  return condense(std::move(found));
}

// In the order of the servers' names, so that every server keeps the same one of two duplicates.
Findings HealthMonitor::findings() const {
  const Findings own = report();
  std::map<std::string, const Findings*> reports{{services_.own_name, &own}};
  for (const auto& [name, node] : nodes_) {
    if (node.is_server && node.report) reports[name] = &*node.report;
  }
  Findings all;
  for (const auto& entry : reports) add_findings(&all, *entry.second);
  return all;
}

MachineLoads HealthMonitor::loads(bool includes_servers) const {
  MachineLoads all;
  for (const auto& [name, node] : nodes_) {
    if (node.report && (includes_servers || !node.is_server))
      all.insert(node.loads.begin(), node.loads.end());
  }
  return all;
}

const Findings* HealthMonitor::find_report(const std::string& node) const {
  const auto found = nodes_.find(node);
  if (found == nodes_.end() || found->second.failing_since || !found->second.report) return nullptr;
  return &*found->second.report;
}

bool HealthMonitor::lacks_backup(const std::string& server) const {
  if (find_report(server) == nullptr || services_.peers.is_witness(server)) return false;
  const auto& since = nodes_.at(server).lacks_backup_since;
  return since && services_.clock.steady() - *since >= kGrace;
}

bool HealthMonitor::may_be_behind(Duration limit) const {
  const Instant own_origin = services_.clock.wall() - services_.clock.steady();
  int agreeing = 1;
  int ahead = 0;
  for (const Peer* server : services_.peers.alive_servers()) {
    if (!is_checkable(*server)) continue;
    const auto found = nodes_.find(server->name);
    if (found == nodes_.end()) return true;
    const Node& node = found->second;
    if (!node.report && !node.failing_since && node.due_at <= services_.clock.steady()) return true;
    if (node.report) ++(node.clock_origin > own_origin + limit ? ahead : agreeing);
  }
  return ahead >= agreeing;
}

SettingDigests HealthMonitor::settings_of(const std::string& server) const {
  const auto found = nodes_.find(server);
  return found == nodes_.end() ? SettingDigests() : found->second.settings;
}

std::set<std::string> HealthMonitor::announced_keys() const {
  std::set<std::string> keys;
  for (const auto& [name, node] : nodes_)
    keys.insert(node.announced_keys.begin(), node.announced_keys.end());
  return keys;
}

std::string HealthMonitor::rpc_error(const std::string& node) const {
  const auto found = nodes_.find(node);
  return found == nodes_.end() ? std::string() : found->second.error;
}

}  // namespace dkron::cluster
