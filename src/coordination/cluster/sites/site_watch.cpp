#include "coordination/cluster/sites/site_watch.h"

#include <algorithm>

namespace dkron::cluster {

bool SiteWatch::is_cut_off(const std::string& node, Duration unanswered_for) const {
  if (const Duration now = clock_.steady(); !refreshed_at_ || now - *refreshed_at_ >= kRefresh) {
    refreshed_at_ = now;
    for (const SiteName& site : find_silent_sites()) silent_at_[site] = now;
    std::erase_if(silent_at_,
                  [now](const auto& site) { return now - site.second > kLongestBackoff; });
  }
  const Peer* peer = silent_at_.empty() ? nullptr : peers_.find(node);
  if (peer == nullptr) return false;
  const auto site = silent_at_.find({peer->region, peer->datacenter});
  return site != silent_at_.end() &&
         (site->second == *refreshed_at_ || unanswered_for > election_timeout_);
}

std::set<SiteWatch::SiteName> SiteWatch::find_silent_sites() const {
  const raft::Status status = raft_.status();
  const Duration now = clock_.steady();
  std::set<SiteName> silent;
  std::set<SiteName> responding;
  for (const raft::Server& server : status.configuration) {
    const Peer* peer = peers_.find(server.node_name);
    if (peer == nullptr) continue;
    const auto follower =
        std::ranges::find(status.followers, server.id, &raft::Status::Follower::id);
    const bool has_just_failed =
        peer->status == gossip::MemberStatus::Failed && now - peer->gone_since < kGossipDelay;
    if (follower == status.followers.end() || now - follower->heard_at <= election_timeout_) {
      responding.emplace(peer->region, peer->datacenter);
    } else if (peer->is_alive() || has_just_failed) {
      silent.emplace(peer->region, peer->datacenter);
    }
  }
  for (const SiteName& site : responding) silent.erase(site);
  return silent;
}

}  // namespace dkron::cluster
