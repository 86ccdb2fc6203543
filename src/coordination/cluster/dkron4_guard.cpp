#include "coordination/cluster/dkron4_guard.h"

#include <algorithm>
#include <utility>

namespace dkron::cluster {

Dkron4Guard::Dkron4Guard(Services services)
    : services_(std::move(services)), timer_(services_.loop.make_timer()) {}

void Dkron4Guard::on_peer_change() {
  if (has_stopped_ || std::exchange(is_deciding_, true)) return;
  timer_->start(kDecisionDelay, [this] { decide(); });
}

void Dkron4Guard::decide() {
  is_deciding_ = false;
  std::string dkron4;         // The name of a live server.
  bool knows_dkron4 = false;  // A server that has failed can return at any time.
  bool has_other_agent = false;
  for (const auto& [name, peer] : services_.peers.all()) {
    knows_dkron4 |= peer.is_dkron4_server() && peer.status != gossip::MemberStatus::Left;
    if (!peer.is_alive()) continue;
    if (peer.is_dkron4_server() && !peer.rpc_address.empty() && dkron4.empty()) dkron4 = name;
    has_other_agent |= !peer.is_server && !peer.has_journal();
  }
  const std::pair before(is_hidden(), shows_port());
  avoids_dkron4_ = !dkron4.empty();
  serves_agents_ = has_other_agent && !knows_dkron4;
  if (before != std::pair(is_hidden(), shows_port())) services_.refresh_tags();
  if (!dkron4.empty() && !has_cluster() && !services_.joins_only) stop_if_misplaced(dkron4);
}

void Dkron4Guard::stop_if_misplaced(const std::string& name) {
  // One of our clusters is about to add this server, and its servers carry the same tags.
  has_stopped_ = std::ranges::all_of(services_.peers.alive_servers(),
                                     [](const Peer* peer) { return peer->cluster_id.empty(); });
  if (!has_stopped_) return;
  services_.stop(
      {ErrorCode::Conflict,
       "server " + name +
           " runs Dkron 4, whose servers cannot be replaced one by one. Start a separate cluster "
           "with its own retry-join addresses and a different encrypt key, and copy the jobs "
           "with `dkron import`"});
}

}  // namespace dkron::cluster
