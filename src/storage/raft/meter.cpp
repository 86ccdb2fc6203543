#include "storage/raft/meter.h"

#include <memory>

#include "storage/raft/transport/address.h"

namespace dkron::raft {

// Stands between the library's request and the write.
struct Meter::Writing {
  struct raft_io_append request = {};
  Meter* meter = nullptr;
  Observer::Work what = Observer::Work::StoreEntries;
  Duration began{0};
  struct raft_io_append* original = nullptr;
  raft_io_append_cb callback = nullptr;
};

int Meter::append(struct raft_io* io, Append write, struct raft_io_append* request,
                  const struct raft_entry* entries, unsigned count, raft_io_append_cb callback) {
  const bool leads = static_cast<const struct raft*>(io->data)->state == RAFT_LEADER;
  auto writing = std::make_unique<Writing>();
  writing->request.data = writing.get();
  writing->meter = this;
  writing->what = leads ? Observer::Work::WriteOwnEntries : Observer::Work::StoreEntries;
  writing->began = clock_.steady();
  writing->original = request;
  writing->callback = callback;
  const auto on_written = [](struct raft_io_append* written, int status) noexcept {
    const std::unique_ptr<Writing> done(static_cast<Writing*>(written->data));
    const Meter& meter = *done->meter;
    if (status == 0) meter.observer_.took(done->what, meter.clock_.steady() - done->began);
    done->callback(done->original, status);
  };
  const int status = write(io, &writing->request, entries, count, on_written);
  if (status == 0) writing.release();
  return status;
}

Meter::Peer* Meter::find_peer(const struct raft& raft, raft_id id) {
  const auto known = peers_.find(id);
  if (known != peers_.end()) return &known->second;
  for (unsigned i = 0; i < raft.configuration.n; ++i) {
    const struct raft_server& server = raft.configuration.servers[i];
    if (server.id != id) continue;
    Peer& peer = peers_[id];
    peer.node_name = split_server_address(server.address).node_name;
    return &peer;
  }
  return nullptr;
}

void Meter::remember(std::optional<Sent>* sent, std::uint64_t last_index) const {
  const Duration now = clock_.steady();
  if (!*sent || now - (*sent)->at > kAnswerLimit) *sent = Sent{now, last_index};
}

void Meter::on_send(const struct raft& raft, const struct raft_message& message) {
  if (message.type == RAFT_APPEND_ENTRIES_RESULT) {
    if (at_once_ || !later_) return;
    observer_.took(later_->what, clock_.steady() - later_->at);
    later_.reset();
    return;
  }
  Peer* peer = find_peer(raft, message.server_id);
  if (peer == nullptr) return;
  if (message.type == RAFT_REQUEST_VOTE) {
    peer->vote = Sent{clock_.steady()};
    peer->is_pre_vote = message.request_vote.pre_vote;
  } else if (message.type == RAFT_INSTALL_SNAPSHOT) {
    remember(&peer->snapshot, message.install_snapshot.last_index);
  } else if (message.type == RAFT_APPEND_ENTRIES) {
    const struct raft_append_entries& append = message.append_entries;
    if (append.n_entries == 0) return remember(&peer->heartbeat, 0);
    remember(&peer->entries, append.prev_log_index + append.n_entries);
    observer_.sent_entries(peer->node_name, append.n_entries);
  }
}

void Meter::on_arrival(const struct raft_message& message) {
  const auto found = peers_.find(message.server_id);
  if (found == peers_.end()) return;
  Peer& peer = found->second;
  if (message.type == RAFT_APPEND_ENTRIES_RESULT) on_answer(peer, message.append_entries_result);
  if (message.type != RAFT_REQUEST_VOTE_RESULT || !peer.vote) return;
  observer_.took(peer.is_pre_vote ? Observer::Work::AskForPreVote : Observer::Work::AskForVote,
                 clock_.steady() - peer.vote->at);
  peer.vote.reset();
}

// Heartbeats are answered at once, so one that follows entries is answered before them.
void Meter::on_answer(Peer& peer, const struct raft_append_entries_result& answer) {
  const Duration now = clock_.steady();
  const auto is_done = [&answer](const std::optional<Sent>& sent) {
    return sent && answer.rejected == 0 && answer.last_log_index >= sent->last_index;
  };
  const auto close = [&](Observer::Call call, std::optional<Sent>* sent) {
    observer_.took(call, peer.node_name, now - (*sent)->at);
    sent->reset();
  };
  if (is_done(peer.snapshot)) return close(Observer::Call::Snapshot, &peer.snapshot);
  if (is_done(peer.entries)) return close(Observer::Call::Entries, &peer.entries);
  if (peer.heartbeat) close(Observer::Call::Heartbeat, &peer.heartbeat);
}

void Meter::begin(const struct raft_message& message) {
  const Duration now = clock_.steady();
  if (message.type == RAFT_REQUEST_VOTE) {
    at_once_ = Asked{Observer::Work::AnswerVote, now};
  } else if (message.type == RAFT_INSTALL_SNAPSHOT) {
    later_ = Asked{Observer::Work::AnswerSnapshot, now};
  } else if (message.type == RAFT_APPEND_ENTRIES && message.append_entries.n_entries > 0) {
    later_ = Asked{Observer::Work::AnswerEntries, now};
  } else if (message.type == RAFT_APPEND_ENTRIES) {
    at_once_ = Asked{Observer::Work::AnswerHeartbeat, now};
  }
}

void Meter::end() {
  if (at_once_) observer_.took(at_once_->what, clock_.steady() - at_once_->at);
  at_once_.reset();
}

}  // namespace dkron::raft
