#include "agent/agent_daemon.h"

#include "lib/base/log.h"
#include "lib/base/random.h"
#include "lib/base/text/numbers.h"

namespace dkron::agent {

Result<void> AgentDaemon::open() {
  auto opened = core_.open_local(
      {[this](rpc::RunResult result, auto done) { deliver(std::move(result), std::move(done)); },
       nullptr, nullptr, nullptr});
  if (!opened) return opened;
  // Only this process still knows its runs, so it delivers their results first.
  core_.set_data_loss_handler([this](const Error& error) {
    stop(Stop::Pause, [this, error](std::size_t) { core_.options().on_fatal(error); });
  });
  calls_ = std::make_unique<node::NodeCalls>(core_.own_runs(), [this](bool, rpc::OnDone done) {
    log::info("agent: Called member stop, now stopping");
    core_.loop().post([this] { core_.options().on_leave(); });
    done({});
  });
  opened = core_.open_calls({calls_.get(), nullptr, nullptr, [this] { return tags(); },
                             [this](const std::string& name) { on_peer_change(name); }});
  if (opened) opened = core_.join();
  if (!opened) return opened;
  log::info("agent: Running the agent's RPC", {{"address", core_.addresses().rpc()}});
  return {};
}

// To any server; it passes the result on to the leader.
void AgentDaemon::deliver(rpc::RunResult result, rpc::ServerService::OnResult done) {
  const auto servers = core_.peers().nearest_servers();
  if (servers.empty()) {
    done(fail(ErrorCode::Unavailable, "no suitable server found to send the request, aborting"));
    return;
  }
  const cluster::Peer* chosen = core_.peers().find(favourite_);
  if (chosen == nullptr || !chosen->is_alive() || chosen->rpc_address.empty()) {
    chosen = servers[system_random().below(servers.size())];
  }
  core_.client().deliver_result(
      chosen->rpc_address, std::move(result),
      [this, name = chosen->name, done = std::move(done)](Result<rpc::RunResultAnswer> answer) {
        favourite_ = answer ? name : "";
        done(std::move(answer));
      });
}

// An agent belongs to the cluster whose servers it meets first, and refuses others as long as it
// has servers there.
void AgentDaemon::on_peer_change(const std::string& name) {
  const cluster::Peer* peer = core_.peers().find(name);
  const bool has_cluster =
      peer != nullptr && peer->is_server && peer->is_alive() && !peer->cluster_id.empty();
  if (cluster_id_.empty() && has_cluster && peer->region == core_.config().region)
    belong_to(peer->cluster_id);
  look_for_servers();
}

// Its runs count as lost by then, if anybody is there to count. Another cluster may have taken the
// place of the one that is gone, and would be refused for ever.
void AgentDaemon::look_for_servers() {
  if (is_stopping_) return;
  const bool is_alone = !cluster_id_.empty() && core_.peers().alive_servers().empty();
  if (std::exchange(is_alone_, is_alone) == is_alone) return;
  if (!is_alone) return alone_timer_->cancel();
  alone_timer_->start(core_.config().lost_run_limit, [this] {
    log::info(
        "agent: All servers of the cluster are unreachable; this agent may now join another "
        "cluster",
        {{"cluster_id", cluster_id_}, {"gone_for", core_.config().lost_run_limit}});
    is_alone_ = false;
    belong_to("");
  });
}

void AgentDaemon::belong_to(const std::string& cluster_id) {
  cluster_id_ = cluster_id;
  core_.own_runs().set_cluster_id(leading_number(cluster_id_));
  core_.refresh_tags();
}

std::map<std::string, std::string> AgentDaemon::tags() const {
  auto tags = member_tags(core_.config(), core_.addresses());
  if (!cluster_id_.empty()) tags[std::string(cluster::kClusterIdTag)] = cluster_id_;
  return tags;
}

std::string AgentDaemon::status() const {
  return core_.peers().alive_servers().empty() ? "Agent; no server is reachable" : "Agent";
}

void AgentDaemon::stop(Stop how, std::function<void(std::size_t)> stopped) {
  if (std::exchange(is_stopping_, true)) return;
  alone_timer_->cancel();
  core_.drain([this, how, stopped = std::move(stopped)](std::size_t left) {
    core_.membership().leave(how, [this, left, stopped] {
      core_.stop_network();
      stopped(left);
    });
  });
}

}  // namespace dkron::agent
