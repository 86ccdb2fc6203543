// Core: what servers and agents have in common: their own runs, the members they see, the port and
// the calls to others.
//
// Opened in steps, since a server's state stands between them: open_local() before anything of the
// network, open_calls() when calls of others can be answered, join() to become a member. Main
// loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "agent/addresses.h"
#include "agent/daemon.h"
#include "agent/directories/data_watch.h"
#include "agent/health/sampled.h"
#include "agent/metrics/gossip_instruments.h"
#include "agent/metrics/job_instruments.h"
#include "agent/metrics/loop_delay.h"
#include "agent/metrics/metrics_push.h"
#include "agent/security.h"
#include "coordination/cluster/health/checks.h"
#include "coordination/cluster/health/machine_load.h"
#include "coordination/cluster/membership.h"
#include "coordination/cluster/peer_table.h"
#include "coordination/rpc/client/client.h"
#include "coordination/rpc/server/server.h"
#include "coordination/rpc/trace_exporter.h"
#include "extensions/executor/registry.h"
#include "extensions/plugin/host.h"
#include "lib/net/log_limit.h"
#include "lib/net/port.h"
#include "lib/net/worker_pool.h"
#include "lib/process/process.h"
#include "lib/telemetry/metrics.h"
#include "lib/telemetry/timings.h"
#include "roles/node/own_runs.h"
#include "roles/node/run_check.h"

namespace dkron::agent {

class ManagedNode;

class Core {
 public:
  // Until all others know that this node takes no more runs, it takes them: what the leader has
  // ordered meanwhile could else not begin anywhere.
  static constexpr Duration kTellTime = seconds(1);

  Core(net::Loop& loop, DaemonOptions options, Addresses addresses);
  ~Core();

  using Deliver = std::function<void(rpc::RunResult, rpc::ServerService::OnResult)>;
  struct RunHooks {
    Deliver deliver;
    std::function<void(std::uint64_t uid, const model::Execution&)> on_began;    // May be null.
    std::function<void(std::uint64_t uid, const model::Execution&)> on_started;  // May be null.
    std::function<void(bool)> on_journal_stall;                                  // May be null.
  };
  Result<void> open_local(RunHooks hooks);

  struct NetworkHooks {
    rpc::NodeService* node = nullptr;
    rpc::ServerService* server = nullptr;  // Null on agents.
    std::function<void(UniqueFd)> raft;    // Gets only connections of servers. Null: none.
    std::function<std::map<std::string, std::string>()> tags;
    std::function<void(const std::string& member)> on_peer_change;
    std::function<void()> refresh_metrics{};  // Those of this kind of node; may be null.
    // Servers only; see cluster::Membership::Handlers.
    decltype(cluster::Membership::Handlers::on_later_recovery) on_later_recovery =
        [](const auto&, const auto&) {};
    std::function<state::ClusterVersion()> cluster_version = [] {
      return state::kFirstClusterVersion;
    };
    rpc::RecoveryService* recovery = nullptr;
    std::function<void(v1::NodeReport*)> health_report{};  // Null: own_findings().
  };
  Result<void> open_calls(NetworkHooks hooks);
  // `lost` names members that a recovery has excluded, so that nothing waits for them.
  Result<void> join(std::set<std::string> lost = {});
  // The highest cluster version that this node advertises.
  state::ClusterVersion max_cluster_version() const;

  // The tags are told anew, as NetworkHooks::tags gives them.
  void refresh_tags();
  Result<void> reload(const config::Config& config);
  void dump_metrics();
  cluster::Findings own_findings();
  const cluster::MachineLoad& load() const { return load_.value(); }
  // Tells the others that this node takes no more runs, and waits until its own are settled, at
  // most config.drain_timeout; `drained` tells how many are left.
  void drain(std::function<void(std::size_t runs_left)> drained);

  // After open_local(). The handler must end the node; by default, a loss is a fatal error.
  DataWatch& data_watch() { return *data_watch_; }
  using DataLossHandler = std::function<void(const Error&)>;
  void set_data_loss_handler(DataLossHandler handler) { data_loss_handler_ = std::move(handler); }

  net::Loop& loop() { return loop_; }
  const config::Config& config() const { return options_.config; }
  const DaemonOptions& options() const { return options_; }
  const Addresses& addresses() const { return addresses_; }
  net::WorkerPool& workers() { return *workers_; }
  // For what clients of the API ask, so that no launch waits behind it. Begun at the first call.
  net::WorkerPool& request_workers();
  telemetry::Metrics& metrics() { return metrics_; }
  const telemetry::Timings& timings() const { return timings_; }
  void refresh_metrics();  // Before they are read.
  JobInstruments& job_instruments() { return job_instruments_; }
  node::OwnRuns& own_runs() { return *own_runs_; }
  const cluster::PeerTable& peers() const { return peers_; }
  void set_drained_nodes(const std::set<std::string>& names) { peers_.set_drained(names); }
  void set_regions(const store::Regions& regions);
  // A node has connected and says where it answers.
  void on_contact(const std::string& node_name, const std::string& rpc_address);
  rpc::Client& client() { return *client_; }
  rpc::TraceExporter* traces() { return traces_.get(); }  // Null: nobody wants them.
  cluster::Membership& membership() { return *membership_; }
  bool is_member() const { return membership_ != nullptr; }
  void set_admit(cluster::PeerTable::Admit admit) { peers_.set_admit(std::move(admit)); }
  // For when the result of that function may have changed.
  void review_member(const std::string& name);
  Security& security() { return security_; }
  const net::TlsPtr& tls() const { return tls_; }
  const net::TlsPtr& http_tls() const { return http_tls_; }  // Null: plain HTTP.
  Result<void> reload_tls();
  ManagedNode* managed() { return managed_.get(); }  // Null without managed credentials.
  rpc::Client::Options::Tls client_tls() const;  // As the certificates are now.
  const executor::Registry& executors() const { return executors_; }
  const plugin::Host& plugins() const { return plugins_; }
  // Connects to the raft side of another server; any thread.
  void dial(const std::string& node_name, const std::string& known_address,
            std::function<void(Result<UniqueFd>)> done);

  // Ends the threads, whose tasks use what the owner destroys next.
  void stop_workers();
  void stop_network();

 private:
  rpc::OnDone observe_delivery(const model::Execution& run, rpc::OnDone done);
  Result<void> open_executors();
  Result<void> open_traces();
  Result<void> open_tls();
  void note_expiry();
  Result<void> open_port();
  rpc::TrustSettings trust_settings() const;
  void accept_raft(UniqueFd connection, const rpc::Peer& peer);
  std::map<std::string, std::string> tags() const;
  Result<void> start_push();
  void on_member_event(const gossip::MemberEvent& event);
  void on_data_loss(const std::string& cause);
  void keep_draining();

  net::Loop& loop_;
  DaemonOptions options_;
  Addresses addresses_;
  UniqueFd lock_;
  Security security_;
  std::optional<net::WorkerPool> workers_;
  std::optional<net::WorkerPool> request_workers_;
  telemetry::Metrics metrics_;
  telemetry::Timings timings_{metrics_};
  LoopDelay loop_delay_{loop_, metrics_};
  GossipInstruments gossip_instruments_;
  JobInstruments job_instruments_;
  std::unique_ptr<rpc::TraceExporter> traces_;
  std::optional<process::Spawner> spawner_;
  plugin::Host plugins_;
  executor::Registry executors_;
  cluster::PeerTable peers_;
  net::TlsPtr tls_;
  net::TlsPtr http_tls_;
  std::unique_ptr<ManagedNode> managed_;
  std::optional<Instant> certificate_expiry_;
  Sampled<std::optional<cluster::DiskSpace>> disk_;
  Sampled<cluster::MachineLoad> load_;
  net::LogLimit refusal_log_limit_;
  std::unique_ptr<rpc::Client> client_;
  std::unique_ptr<node::OwnRuns> own_runs_;
  std::optional<node::RunCheck> run_check_;
  NetworkHooks network_;
  std::unique_ptr<rpc::Server> rpc_;
  std::unique_ptr<net::Port> port_;
  std::unique_ptr<cluster::Membership> membership_;
  std::unique_ptr<MetricsPush> push_;

  cluster::Findings job_directory_findings_;
  DataLossHandler data_loss_handler_;
  std::optional<DataWatch> data_watch_;

  bool has_dkron4_servers_ = false;
  bool is_draining_ = false;  // Shown in the tags.
  bool is_stalled_ = false;   // The run journal cannot be written; shown in the same way.
  std::unique_ptr<net::Timer> drain_timer_;
  Duration told_until_{0};  // Until then the others learn from the tags that it drains.
  Duration settle_until_{0};
  Duration drain_until_{0};
  Duration drain_logged_{0};
  std::function<void(std::size_t)> drained_;
};

}  // namespace dkron::agent
