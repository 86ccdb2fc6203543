#include "roles/leader/orphaned_runs.h"

#include <utility>

namespace dkron::leader {

void OrphanedRuns::add(const state::AttemptOpened& attempt, std::string reason) {
  auto& orphans = runs_[attempt.node];
  if (orphans.size() >= kRunsPerNode) return;
  orphans.try_emplace({attempt.job->uid, attempt.group, attempt.attempt},
                      Orphan{std::move(reason), attempt.journal});
}

void OrphanedRuns::stop_all() {
  std::erase_if(runs_, [this](const auto& entry) {
    const cluster::Peer* peer = peers_.find(entry.first);
    const bool can_stop = peer != nullptr && (!peer->is_alive() || peer->has_journal());
    return entry.second.empty() || !can_stop;
  });
  for (const auto& [node, orphans] : runs_) stop_on(node);
}

void OrphanedRuns::stop_on(const std::string& node) {
  const auto orphans = runs_.find(node);
  if (orphans == runs_.end() || !peers_.is_alive(node)) return;
  const cluster::Peer& peer = *peers_.find(node);
  if (!peer.has_journal() || peer.rpc_address.empty()) return;
  std::size_t calls = 0;
  for (auto& [key, orphan] : orphans->second) {
    if (++calls > kCallsPerNode) return;
    if (std::exchange(orphan.is_stopping, true)) continue;
    client_.stop_run(peer.rpc_address, {node, key, orphan.reason, orphan.journal},
                     [this, node, key = key](const Result<bool>& response) {
                       on_response(node, key, response.has_value());
                     });
  }
}

void OrphanedRuns::on_response(const std::string& node, const model::RunKey& key, bool is_stopped) {
  const auto orphans = runs_.find(node);
  if (orphans == runs_.end()) return;
  const auto orphan = orphans->second.find(key);
  if (orphan == orphans->second.end()) return;
  orphan->second.is_stopping = false;
  if (!is_stopped) return;
  orphans->second.erase(orphan);
  stop_on(node);
}

}  // namespace dkron::leader
