#include "storage/raft/consensus/election_shortcuts.h"

#include <algorithm>
#include <memory>
#include <span>
#include <utility>

#include "lib/base/assert.h"

namespace dkron::raft {
namespace {

// No candidate has this term, so every release discards a vote that carries it.
constexpr raft_term kProbeTerm = 0;

void send_and_forget(struct raft_io* io, ElectionShortcuts::Send send,
                     const struct raft_message& message) {
  const auto on_sent = [](struct raft_io_send* sent, int) noexcept {
    const std::unique_ptr<struct raft_io_send> owner(sent);
  };
  auto* request = new raft_io_send{};
  if (send(io, request, &message, on_sent) != 0) on_sent(request, 0);
}

void send_probe(struct raft_io* io, ElectionShortcuts::Send send, const struct raft_server& to) {
  struct raft_message message = {};
  message.type = RAFT_REQUEST_VOTE_RESULT;
  message.server_id = to.id;
  message.server_address = to.address;
  message.request_vote_result.version = 2;
  message.request_vote_result.term = kProbeTerm;
  message.request_vote_result.pre_vote = true;
  send_and_forget(io, send, message);
}

}  // namespace

bool ElectionShortcuts::is_probe(const struct raft_message& message) {
  return message.type == RAFT_REQUEST_VOTE_RESULT && message.request_vote_result.term == kProbeTerm;
}

void ElectionShortcuts::probe_connections(struct raft_io* io, Send send) {
  const auto& raft = *static_cast<const struct raft*>(io->data);
  if (raft.state != RAFT_FOLLOWER) return;
  const raft_id leader = raft.follower_state.current_leader.id;
  const raft_time silence = io->time(io) - raft.election_timer_start;
  if (leader == 0 || silence < raft_time{2} * raft.heartbeat_timeout ||
      silence > raft_time{2} * raft.election_timeout)
    return;
  for (const auto& server : std::span(raft.configuration.servers, raft.configuration.n)) {
    if (server.id != raft.id && server.id != leader && server.role == RAFT_VOTER)
      send_probe(io, send, server);
  }
}

void ElectionShortcuts::repeat_timeout_now(struct raft_io* io, Send send,
                                           const struct raft_message& response) {
  DK_ASSERT(response.type == RAFT_APPEND_ENTRIES_RESULT);
  auto& raft = *static_cast<struct raft*>(io->data);
  if (raft.state != RAFT_LEADER || raft.leader_state.transferee != response.server_id ||
      response.append_entries_result.last_log_index != raft_last_index(&raft))
    return;
  const std::span servers(raft.configuration.servers, raft.configuration.n);
  const auto successor = std::ranges::find(servers, response.server_id, &raft_server::id);
  if (successor == servers.end()) return;
  struct raft_message message = {};
  message.type = RAFT_TIMEOUT_NOW;
  message.server_id = successor->id;
  message.server_address = successor->address;
  message.timeout_now.term = raft.current_term;
  message.timeout_now.last_log_index = raft_last_index(&raft);
  // A transfer begins only after an entry of this term is committed.
  message.timeout_now.last_log_term = raft.current_term;
  send_and_forget(io, send, message);
}

void ElectionShortcuts::on_send(const struct raft_message& message) {
  if (message.type == RAFT_REQUEST_VOTE_RESULT && message.request_vote_result.pre_vote)
    granted_pre_vote_ = message.request_vote_result.vote_granted;
}

bool ElectionShortcuts::after_vote_request(struct raft_io* io, const struct raft_message& request) {
  auto& raft = *static_cast<struct raft*>(io->data);
  const std::optional<bool> is_granted = std::exchange(granted_pre_vote_, std::nullopt);
  if (!is_granted || raft.state != RAFT_CANDIDATE || !raft.candidate_state.in_pre_vote)
    return false;
  const raft_time now = io->time(io);
  if (*is_granted) {
    if (request.request_vote.last_log_index != raft_last_index(&raft) ||
        request.server_id < raft.id)
      yields_until_ms_ = now + raft.heartbeat_timeout;
    return false;
  }
  // At most once per timeout, so that two servers that refuse each other do not spin.
  if (now < next_retry_ms_) return false;
  next_retry_ms_ = now + raft.election_timeout;
  raft.candidate_state.randomized_election_timeout = 0;
  return true;
}

bool ElectionShortcuts::ignores(struct raft_io* io,
                                const struct raft_request_vote_result& response) const {
  return response.pre_vote && io->time(io) < yields_until_ms_;
}

}  // namespace dkron::raft
