// Syncer: decides when and with which servers a node syncs its credentials. It needs neither a
// leader nor gossip. Main loop's thread; it has its own for the calls.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "coordination/cluster/peer_table.h"
#include "coordination/trust/enroll_client.h"
#include "coordination/trust/keeper.h"
#include "domain/config/config.h"
#include "lib/base/clock.h"

namespace dkron::trust {

// The token of the settings. NotFound if there is none, or if its file is missing or empty. Blocks.
Result<JoinToken> read_configured_token(const config::Config& config);

// The names of an agent's configured tags that are not bound to it.
std::vector<std::string> unbound_tags(const config::Config& config,
                                      const store::NodeIdentity& identity);

class Syncer {
 public:
  struct Services {
    TaskLoop& loop;
    Keeper& keeper;
    const cluster::PeerTable& peers;
    const config::Config& config;
    std::function<store::ServerAddress()> own_address;
    // A server has responded that gossip does not show as alive.
    std::function<void(const std::string& gossip_address)> on_found;
  };
  explicit Syncer(Services services);
  ~Syncer() { is_canceled_ = true; }

  // Why the latest sync failed, or empty.
  const std::string& error() const { return error_; }
  // Whether that server has said over TLS that it has stored this node's key set.
  bool has_confirmed(const std::string& server) const;

 private:
  struct Round;
  struct Confirmation {
    std::string digest;
    std::string announced;  // The digest in gossip before the sync.
  };
  void tick();
  bool wants_tags() const;
  bool is_search_due(const std::vector<const cluster::Peer*>& servers) const;
  bool is_in_sync(const cluster::Peer* server) const;
  bool is_urgent(const std::vector<const cluster::Peer*>& servers) const;
  void start_round(std::vector<const cluster::Peer*> servers, bool is_with_all);
  void run(Round* round) const;
  void finish(const Round& round, const Result<void>& stored);

  const Services services_;
  std::string situation_;          // Whatever should cause a sync when it changes.
  std::set<std::string> digests_;  // Of this node and the live servers. A new one causes a sync.
  Duration synced_at_{0};
  Duration searched_at_{0};
  Duration backoff_{0};
  bool is_registered_ = false;
  Duration may_change_tags_until_ = system_clock().steady() + minutes(5);
  std::string error_;
  std::map<std::string, Confirmation> confirmed_;  // By server.
  std::unique_ptr<Timer> timer_;
  std::atomic<bool> is_canceled_ = false;
  net::WorkerPool calls_{1};
};

}  // namespace dkron::trust
