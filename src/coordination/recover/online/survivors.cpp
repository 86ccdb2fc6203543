#include "coordination/recover/online/survivors.h"

#include "coordination/recover/plan.h"

namespace dkron::recover {

Survivors::Survivors(rpc::Standing own, const std::vector<raft::Server>& peers)
    : own_(std::move(own)) {
  for (const raft::Server& peer : peers) {
    if (peer.is_voter && peer.node_name != own_.node_name) answers_[peer.node_name];
  }
}

void Survivors::hear(const std::string& node_name, Result<rpc::Standing> answer) {
  const auto found = answers_.find(node_name);
  if (found == answers_.end()) return;
  // Its address in the file is that of another server, whose data would count twice.
  if (answer && answer->node_name != node_name) {
    answer = fail(ErrorCode::Conflict, "its address in peers.json belongs to " + answer->node_name);
  }
  found->second = std::move(answer);
}

// Somebody writes the file at every start, say, while the others have not been stopped.
bool Survivors::is_at_work(const rpc::Standing& other) const {
  return !other.is_waiting && other.has_leader && other.cluster_id == own_.cluster_id &&
         other.recovery_epoch == own_.recovery_epoch;
}

Survivors::Decision Survivors::decide() const {
  bool is_complete = true;
  bool is_best = true;
  for (const auto& [name, answer] : answers_) {
    if (answer && *answer && is_at_work(**answer)) return Decision::Stay;
    const bool is_usable = answer && *answer && (*answer)->digest == own_.digest;
    // It has founded the group already.
    if (is_usable && !(*answer)->is_waiting) return Decision::BeginEmpty;
    is_complete = is_complete && is_usable;
    is_best = is_best && is_usable && recover::holds_more(own_, **answer);
  }
  return is_complete && is_best ? Decision::Lead : Decision::Wait;
}

std::string Survivors::trouble_with(const std::string& name,
                                    const std::optional<Result<rpc::Standing>>& answer) const {
  if (!answer) return name + " (not contacted yet)";
  if (!*answer) return name + " (" + answer->error().message + ")";
  if ((*answer)->digest == own_.digest) return "";
  return (*answer)->is_waiting
             ? name + " (its peers.json differs, or it missed an earlier recovery)"
             : name + " (it was started without this peers.json)";
}

std::string Survivors::waits_for() const {
  std::string troubles;
  const rpc::Standing* best = &own_;
  for (const auto& [name, answer] : answers_) {
    const std::string trouble = trouble_with(name, answer);
    if (!trouble.empty()) {
      troubles += (troubles.empty() ? "" : ", ") + trouble;
    } else if (recover::holds_more(**answer, *best)) {
      best = &**answer;
    }
  }
  if (troubles.empty()) {
    return "quorum was lost; the cluster is being recovered from " + best->node_name +
           ", which is the most up to date; waiting for it to become the leader. Check with `dkron "
           "raft list-peers`";
  }
  return "quorum lost; recovery is waiting for the other voters in peers.json, which may have "
         "newer data: " +
         troubles +
         ". Start them with `dkron agent`, or remove lost servers from the file on every survivor";
}

}  // namespace dkron::recover
