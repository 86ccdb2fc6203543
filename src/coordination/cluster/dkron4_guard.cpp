#include "coordination/cluster/dkron4_guard.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "coordination/cluster/server_tags.h"

namespace dkron::cluster {

Dkron4Guard::Dkron4Guard(Services services)
    : services_(std::move(services)), timer_(services_.loop.make_timer()) {}

void Dkron4Guard::on_peer_change() {
  if (has_stopped_ || has_cluster() || std::exchange(is_deciding_, true)) return;
  timer_->start(kDecisionDelay, [this] { decide(); });
}

void Dkron4Guard::decide() {
  is_deciding_ = false;
  if (has_cluster()) return;
  const std::vector<const Peer*> servers = services_.peers.alive_servers();
  const auto dkron4 = std::ranges::find_if(servers, &Peer::is_dkron4_server);
  const bool must_reveal =
      dkron4 == servers.end() &&
      std::ranges::any_of(servers, [](const Peer* peer) { return is_first_release(*peer); });
  // One of our clusters is about to add this server, and its servers carry the same tags.
  const bool sees_cluster =
      std::ranges::any_of(servers, [](const Peer* peer) { return !peer->cluster_id.empty(); });
  has_stopped_ = dkron4 != servers.end() && !sees_cluster && !services_.joins_only;
  const std::string name = has_stopped_ ? (*dkron4)->name : "";
  if (std::exchange(is_revealed_, must_reveal) != must_reveal) services_.refresh_tags();
  if (!has_stopped_) return;
  services_.stop(
      {ErrorCode::Conflict,
       "server " + name +
           " runs Dkron 4, whose servers cannot be replaced one by one. Start a separate cluster "
           "with its own retry-join addresses and a different encrypt key, and copy the jobs "
           "with `dkron import`"});
}

}  // namespace dkron::cluster
