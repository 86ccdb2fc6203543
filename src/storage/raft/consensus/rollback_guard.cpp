#include "storage/raft/consensus/rollback_guard.h"

#include <algorithm>
#include <vector>

#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "storage/raft/transport/address.h"

namespace dkron::raft {
namespace {

// libraft resets only the progress of a server that is new to the configuration, so the follower
// is hidden from the present one during the call.
void forget_progress(struct raft& raft, raft_id follower) {
  const struct raft_configuration actual = raft.configuration;
  std::vector<struct raft_server> others(actual.servers, actual.servers + actual.n);
  std::ranges::find(others, follower, &raft_server::id)->id = 0;
  raft.configuration.servers = others.data();
  const int status = progressRebuildArray(&raft, &actual);
  raft.configuration = actual;
  DK_ASSERT(status == 0);
}

}  // namespace

bool RollbackGuard::admits(struct raft& raft, const struct raft_message& message) {
  if (message.type == RAFT_APPEND_ENTRIES) note_leader(message.append_entries);
  if (message.type == RAFT_APPEND_ENTRIES_RESULT) check_follower(raft, message);
  if (message.type == RAFT_REQUEST_VOTE_RESULT)
    return !message.request_vote_result.vote_granted || raft_last_index(&raft) >= leader_commit_;
  if (message.type != RAFT_REQUEST_VOTE) return true;
  const struct raft_request_vote& request = message.request_vote;
  if (!request.pre_vote && leader_term_ != 0 && request.term == leader_term_) return false;
  // If this server has the entries, libraft refuses a candidate without them.
  return std::max(raft_last_index(&raft), request.last_log_index) >= leader_commit_;
}

void RollbackGuard::note_leader(const struct raft_append_entries& append) {
  if (append.term < leader_term_) return;
  if (append.term > leader_term_) leader_commit_ = 0;
  leader_term_ = append.term;
  leader_commit_ = std::max(leader_commit_, append.leader_commit);
}

// A rejection that arrives late looks the same, and costs one more probe.
void RollbackGuard::check_follower(struct raft& raft, const struct raft_message& response) {
  const struct raft_append_entries_result& result = response.append_entries_result;
  if (raft.state != RAFT_LEADER || result.term != raft.current_term || result.rejected == 0) return;
  raft_index acknowledged = 0;
  if (raft_match_index(&raft, response.server_id, &acknowledged) != 0) return;
  if (result.rejected > acknowledged && result.last_log_index >= acknowledged) return;
  forget_progress(raft, response.server_id);
  const std::string name = split_server_address(response.server_address).node_name;
  if (!seldom_.may_log(name)) return;
  log::warning(
      "raft: A follower has lost entries that it had acknowledged, probably because it was started "
      "from an older copy of its data; sending them again",
      {{"server", name},
       {"acknowledged_index", std::uint64_t{acknowledged}},
       {"last_index", std::uint64_t{result.last_log_index}}});
}

}  // namespace dkron::raft
