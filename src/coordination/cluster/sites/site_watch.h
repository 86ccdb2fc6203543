// SiteWatch: tells the leader which nodes are in a site that it has just lost contact with.
//
// Gossip needs many seconds to mark a site's agents as failed, and never does while a third site
// relays its probes. Raft notices within an election timeout that all servers of the site are
// silent. That is only a hint, so it orders the candidates for a run and excludes none. Main loop's
// thread.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "coordination/cluster/peer_table.h"
#include "storage/raft/node.h"

namespace dkron::cluster {

class SiteWatch {
 public:
  static constexpr Duration kRefresh = milliseconds(50);
  // Agents that are still alive this long after their site's servers failed have not shared their
  // fate.
  static constexpr Duration kGossipDelay = seconds(30);
  static constexpr Duration kLongestBackoff = minutes(2);  // Of TCP.

  SiteWatch(const Clock& clock, const raft::Node& raft, const PeerTable& peers,
            Duration election_timeout)
      : clock_(clock), raft_(raft), peers_(peers), election_timeout_(election_timeout) {}

  // `unanswered_for`: how long the node has not responded to a dispatch. When a link returns, its
  // connection can stay in TCP's backoff for seconds after Raft has reconnected.
  bool is_cut_off(const std::string& node, Duration unanswered_for = {}) const;

 private:
  using SiteName = std::pair<std::string, std::string>;  // The region and the datacenter.
  std::set<SiteName> find_silent_sites() const;

  const Clock& clock_;
  const raft::Node& raft_;
  const PeerTable& peers_;
  const Duration election_timeout_;
  mutable std::map<SiteName, Duration> silent_at_;  // When each was last found silent.
  mutable std::optional<Duration> refreshed_at_;    // Steady time.
};

}  // namespace dkron::cluster
