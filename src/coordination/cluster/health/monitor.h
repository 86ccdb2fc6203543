// HealthMonitor: collects the findings of all nodes on a server, with or without a leader.
//
// Every server checks every other server. The leader also checks the agents, over the connections
// that carry their runs, and includes the results in its report. A server that gets no report from
// a leader checks the agents itself. No server repeats another server's report, so a finding ends
// with its cause. Reading the findings never waits for the network. Main loop's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "coordination/cluster/health/finding.h"
#include "coordination/cluster/health/machine_load.h"
#include "coordination/cluster/peer_table.h"
#include "coordination/cluster/regions/setting_digests.h"
#include "coordination/rpc/client/client.h"
#include "core/archive/continuous/status.h"

namespace dkron::cluster {

class HealthMonitor {
 public:
  static constexpr Duration kTick = milliseconds(500);
  static constexpr Duration kServerInterval = seconds(1);
  static constexpr Duration kAgentInterval = seconds(4);
  static constexpr std::size_t kAgentsPerTick = 64;  // The others wait, so the interval grows.
  static constexpr Duration kTimeout = seconds(2);
  // Shorter failures are normal during a restart or an election.
  static constexpr Duration kGrace = seconds(3);
  static constexpr Duration kSkewLimit = seconds(2);

  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    const PeerTable& peers;
    rpc::Client& client;
    std::string own_name;
    std::function<std::string()> leader;  // Empty if there is none.
    std::function<Findings()> own_findings;
    std::function<void(archive::BackupStatus)>
        on_backup{};  // As another server, the leader, reports it.
  };
  explicit HealthMonitor(Services services);

  // What this server knows first-hand.
  Findings report() const;
  // The reports of all servers, which may overlap.
  Findings findings() const;
  // From the agents that this server checks, and optionally from the reports of the other servers.
  MachineLoads loads(bool includes_servers) const;
  // Null unless the latest check of the node returned a report.
  const Findings* find_report(const std::string& node) const;
  // Empty unless the server has reported them.
  SettingDigests settings_of(const std::string& server) const;
  // The keys of the findings that the other servers own; see FindingAnnouncer.
  std::set<std::string> announced_keys() const;
  // Why the latest check of the node failed, or empty.
  std::string rpc_error(const std::string& node) const;
  // Whether the server's reports have shown for kGrace that it has no continuous backup.
  bool lacks_backup(const std::string& server) const;
  // False only if more of the responding servers, including this one, are at most `limit` ahead of
  // its clock than are further ahead. True while a server has yet to be checked.
  bool may_be_behind(Duration limit) const;

 private:
  // All durations are steady time.
  struct Node {
    std::string address;
    bool is_server = false;
    std::uint64_t call = 0;  // The check in progress, or 0.
    Duration due_at{0};
    std::optional<Findings> report{};
    // The node's wall clock at steady time 0, so that a step of our own wall clock has no effect.
    Instant clock_origin{};
    Duration clock_error{0};
    SettingDigests settings{};
    std::string error{};
    std::optional<Duration> failing_since{};
    bool is_unreachable = false;
    std::optional<Duration> lacks_backup_since{};
    MachineLoads loads{};
    std::set<std::string> announced_keys{};
  };

  void tick();
  bool is_checkable(const Peer& peer) const;
  void update_nodes();
  void check(const std::string& name);
  void record(const std::string& name, Duration sent_at, const Result<void>& result,
              const v1::NodeReport& report);
  Findings check_clocks() const;

  Services services_;
  std::unique_ptr<Timer> timer_;
  std::map<std::string, Node> nodes_;
  std::uint64_t calls_ = 0;
  Duration leader_reported_at_;
};

}  // namespace dkron::cluster
