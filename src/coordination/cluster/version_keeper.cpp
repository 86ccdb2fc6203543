#include "coordination/cluster/version_keeper.h"

#include <algorithm>
#include <utility>

#include "core/state/commands.h"
#include "lib/base/log.h"

namespace dkron::cluster {

VersionKeeper::VersionKeeper(Services services) : services_(std::move(services)) {}

void VersionKeeper::start() {
  round_.begin();
  check();
}

// The next leadership begins with a barrier, after which the fate of the proposal is known.
void VersionKeeper::stop() {
  round_.end();
  proposed_ = state::kFirstClusterVersion;
}

state::ClusterVersion VersionKeeper::required_to_join() const {
  return std::max(services_.gate.committed(), proposed_);
}

void VersionKeeper::check() {
  if (services_.gate.committed() >= state::kMaxClusterVersion) return;
  const state::ClusterVersion target = services_.gate.supported_by_all();
  if (target <= services_.gate.committed()) return check_later();
  unconfirmed_ = 1;
  for (const model::NodeVersion& server : services_.gate.deciding_servers()) {
    if (server.name == services_.node_name) continue;
    ++unconfirmed_;
    services_.client.standing(
        services_.peers.rpc_address(server.name), {},
        round_.guard([this, target, name = server.name](const Result<rpc::Standing>& response) {
          on_confirmation(target, response && response->node_name == name &&
                                      response->max_cluster_version >= target);
        }));
  }
  on_confirmation(target, true);
}

void VersionKeeper::on_confirmation(state::ClusterVersion target, bool is_confirmed) {
  if (!is_confirmed) return check_later();
  if (--unconfirmed_ > 0) return;
  // An older server may have appeared.
  if (services_.gate.supported_by_all() < target) return check_later();
  const state::ClusterVersion before = std::exchange(proposed_, target);
  store::SetClusterVersionCommand command;
  command.set_version(target);
  services_.propose(state::make_command(state::Kind::SetClusterVersion, command),
                    round_.guard([this, before](const auto& outcomes) {
                      if (!outcomes) {
                        if (outcomes.error().code != ErrorCode::OutcomeUnknown) proposed_ = before;
                        log::warning("dkron: Could not raise the cluster version; retrying",
                                     {{"error", outcomes.error()}});
                      }
                      check_later();
                    }));
}

void VersionKeeper::check_later() {
  round_.begin();
  round_.after(kCheckInterval, [this] { check(); });
}

}  // namespace dkron::cluster
