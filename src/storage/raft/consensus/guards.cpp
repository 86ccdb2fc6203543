#include "storage/raft/consensus/guards.h"

#include <algorithm>
#include <cstring>
#include <memory>
#include <utility>
#include <vector>

#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "storage/raft/meter.h"

namespace dkron::raft {
namespace {

// What io.load returned, when it must not reach the library.
void free_loaded(struct raft_snapshot* snapshot, struct raft_entry* entries, std::size_t n) {
  if (snapshot != nullptr) {
    for (unsigned i = 0; i < snapshot->n_bufs; ++i) raft_free(snapshot->bufs[i].base);
    raft_free(snapshot->bufs);
    raft_configuration_close(&snapshot->configuration);
    raft_free(snapshot);
  }
  // Entries that were read together share one batch and stand side by side.
  const void* freed = nullptr;
  for (std::size_t i = 0; i < n; ++i) {
    if (entries[i].batch == freed) continue;
    freed = entries[i].batch;
    raft_free(entries[i].batch);
  }
  raft_free(entries);
}

// As long as the configuration stays. Null: it is in the group no more.
const char* find_address(const struct raft_io* io, raft_id id) {
  const auto& configuration = static_cast<const struct raft*>(io->data)->configuration;
  for (unsigned i = 0; i < configuration.n; ++i) {
    if (configuration.servers[i].id == id) return configuration.servers[i].address;
  }
  return nullptr;
}

bool is_only_voter(const struct raft_configuration& configuration, raft_id self) {
  bool has_self = false;
  for (unsigned i = 0; i < configuration.n; ++i) {
    if (configuration.servers[i].role != RAFT_VOTER) continue;
    if (configuration.servers[i].id != self) return false;
    has_self = true;
  }
  return has_self;
}

// This server has a vote while it lives. Who has none never gives up its leader, for whose sake it
// would refuse others, so `has_leader` says whether it has one.
class VotesForNow {
 public:
  VotesForNow(struct raft& raft, bool has_leader) : raft_(raft), group_(raft.configuration) {
    if (raft.state != RAFT_FOLLOWER) return;
    const auto* own = std::find_if(group_.servers, group_.servers + group_.n,
                                   [&raft](const auto& server) { return server.id == raft.id; });
    const bool is_listed = own != group_.servers + group_.n;
    // Its removal may never be committed.
    if (is_listed ? own->role == RAFT_VOTER : raft.configuration_uncommitted_index == 0) return;
    servers_.assign(group_.servers, group_.servers + group_.n);
    if (is_listed) {
      servers_[static_cast<std::size_t>(own - group_.servers)].role = RAFT_VOTER;
    } else {
      servers_.push_back({raft.id, raft.address, RAFT_VOTER});
    }
    raft.configuration = {servers_.data(), static_cast<unsigned>(servers_.size())};
    if (!has_leader) leader_ = std::exchange(raft.follower_state.current_leader.id, 0);
  }
  ~VotesForNow() {
    if (!servers_.empty()) raft_.configuration = group_;
    // Its address is still there, for libraft to free.
    if (leader_ != 0 && raft_.state == RAFT_FOLLOWER) {
      raft_.follower_state.current_leader.id = leader_;
    }
  }
  VotesForNow(const VotesForNow&) = delete;
  VotesForNow& operator=(const VotesForNow&) = delete;

 private:
  struct raft& raft_;
  const struct raft_configuration group_;    // A request for a vote does not change it.
  std::vector<struct raft_server> servers_;  // Stand in for its servers meanwhile.
  raft_id leader_ = 0;
};

}  // namespace

Guards::Guards(std::uint64_t acknowledged_index, Hooks hooks)
    : acknowledged_index_(acknowledged_index), hooks_(std::move(hooks)) {}

Guards& Guards::of(struct raft_io* io) {
  return *static_cast<Guards*>(static_cast<struct raft*>(io->data)->data);
}

void Guards::install(struct raft& raft, struct raft_io& io) {
  raft.data = this;
  self_ = raft.id;
  original_ = io;
  io.load = [](struct raft_io* o, raft_term* term, raft_id* voted_for,
               struct raft_snapshot** snapshot, raft_index* start_index,
               struct raft_entry** entries, std::size_t* n_entries) noexcept {
    return of(o).load(o, term, voted_for, snapshot, start_index, entries, n_entries);
  };
  io.start = [](struct raft_io* o, unsigned msecs, raft_io_tick_cb on_tick,
                raft_io_recv_cb on_receive) noexcept {
    of(o).tick_ = on_tick;
    of(o).receive_ = on_receive;
    const auto guarded_tick = [](struct raft_io* i) noexcept {
      ElectionShortcuts::probe_connections(i, transmit);
      of(i).tick(i);
    };
    const auto filter = [](struct raft_io* i, struct raft_message* message) noexcept {
      Meter* meter = of(i).hooks_.meter;
      if (meter != nullptr) meter->on_arrival(*message);
      if (!of(i).may_receive(i, message)) return;
      if (meter != nullptr) meter->begin(*message);
      of(i).receive(i, message);
      if (meter != nullptr) meter->end();
    };
    return of(o).original_.start(o, msecs, guarded_tick, filter);
  };
  io.send = [](struct raft_io* o, struct raft_io_send* request, const struct raft_message* message,
               raft_io_send_cb cb) noexcept { return of(o).send(o, request, message, cb); };
  io.snapshot_put = [](struct raft_io* o, unsigned trailing, struct raft_io_snapshot_put* request,
                       const struct raft_snapshot* snapshot, raft_io_snapshot_put_cb cb) noexcept {
    return of(o).snapshot_put(o, trailing, request, snapshot, cb);
  };
  if (hooks_.meter == nullptr) return;
  io.append = [](struct raft_io* o, struct raft_io_append* request,
                 const struct raft_entry* entries, unsigned n, raft_io_append_cb cb) noexcept {
    return of(o).hooks_.meter->append(o, of(o).original_.append, request, entries, n, cb);
  };
}

int Guards::load(struct raft_io* io, raft_term* term, raft_id* voted_for,
                 struct raft_snapshot** snapshot, raft_index* start_index,
                 struct raft_entry** entries, std::size_t* n_entries) {
  const int status = original_.load(io, term, voted_for, snapshot, start_index, entries, n_entries);
  if (status != 0) return status;

  const std::uint64_t snapshot_index = *snapshot != nullptr ? (*snapshot)->index : 0;
  const std::uint64_t last_index = *n_entries > 0 ? *start_index + *n_entries - 1 : snapshot_index;
  if (last_index < acknowledged_index_) {
    tripped_ =
        Error{ErrorCode::Corrupt,
              "the Raft log ends at index " + std::to_string(last_index) +
                  ", but this server had acknowledged entries up to index " +
                  std::to_string(acknowledged_index_) + ": entries " +
                  std::to_string(last_index + 1) + " to " + std::to_string(acknowledged_index_) +
                  " are missing. A copy of the log segments is in the newest unclean-* directory"};
    if (hooks_.on_short_log)
      hooks_.on_short_log(last_index, is_sole_voter(*snapshot, *entries, *n_entries));
    free_loaded(*snapshot, *entries, *n_entries);
    *snapshot = nullptr;
    *entries = nullptr;
    *n_entries = 0;
    return RAFT_CORRUPT;
  }

  if (is_sole_voter(*snapshot, *entries, *n_entries)) {
    const int stored = io->set_term(io, *term + 1);
    if (stored != 0) {
      free_loaded(*snapshot, *entries, *n_entries);
      *snapshot = nullptr;
      return stored;
    }
    *term += 1;
    *voted_for = 0;
  }
  hooks_.on_loaded({snapshot_index, *start_index, *entries, *n_entries});
  return 0;
}

bool Guards::is_sole_voter(const struct raft_snapshot* snapshot, const struct raft_entry* entries,
                           std::size_t n_entries) const {
  for (std::size_t i = n_entries; i > 0; --i) {
    if (entries[i - 1].type != RAFT_CHANGE) continue;
    struct raft_configuration configuration;
    raft_configuration_init(&configuration);
    if (raft_configuration_decode(&entries[i - 1].buf, &configuration) != 0) {
      return false;  // raft_start will find it, too.
    }
    const bool is_sole = is_only_voter(configuration, self_);
    raft_configuration_close(&configuration);
    return is_sole;
  }
  return snapshot != nullptr && is_only_voter(snapshot->configuration, self_);
}

void Guards::send_heartbeats(struct raft_io* io) {
  auto& raft = *static_cast<struct raft*>(io->data);
  const unsigned timeout = std::exchange(raft.heartbeat_timeout, 0);
  tick(io);
  raft.heartbeat_timeout = timeout;
}

void Guards::tick(struct raft_io* io) {
  before_tick(io);
  tick_(io);
  after_event(io);
}

void Guards::before_tick(struct raft_io* io) {
  auto& raft = *static_cast<struct raft*>(io->data);
  if (raft.state == RAFT_LEADER) return widen_contact(raft, io->time(io));
  const raft_time waited = io->time(io) - raft.election_timer_start;
  if (raft.state == RAFT_CANDIDATE && waited >= raft.candidate_state.randomized_election_timeout) {
    raft.candidate_state.disrupt_leader = false;
    raft.candidate_state.in_pre_vote = raft.pre_vote;
  }
  // By this tick or the next it leads, without an election.
  if (raft.state == RAFT_FOLLOWER && is_only_voter(raft.configuration, self_) &&
      waited + raft.heartbeat_timeout >= raft.follower_state.randomized_election_timeout) {
    begin_own_term(io, raft);
  }
}

// Followers that were heard since the timer's start are there; without a majority of them the
// leader steps down when the timer is as old as an election timeout.
void Guards::widen_contact(struct raft& raft, raft_time now_ms) {
  if (std::exchange(led_term_, raft.current_term) != raft.current_term) {
    leads_since_ms_ = raft.election_timer_start;
  }
  // The clock counts from the machine's start, which may be later than an election timeout ago.
  const raft_time age = std::min<raft_time>(now_ms, raft.election_timeout);
  raft.election_timer_start = std::max(leads_since_ms_, now_ms - age);
}

void Guards::begin_own_term(struct raft_io* io, struct raft& raft) {
  if (raft.current_term == own_term_) return;
  if (io->set_term(io, raft.current_term + 1) != 0 || io->set_vote(io, self_) != 0) return;
  own_term_ = ++raft.current_term;
  raft.voted_for = self_;
}

// Who asks for a pre-vote names the term behind its own.
void Guards::learn_term(struct raft_io* io, const struct raft_message& message) {
  auto& raft = *static_cast<struct raft*>(io->data);
  if (message.type != RAFT_REQUEST_VOTE || !message.request_vote.pre_vote) return;
  if (raft.state != RAFT_CANDIDATE || !raft.candidate_state.in_pre_vote) return;
  const raft_term term = message.request_vote.term - 1;
  if (term <= raft.current_term || io->set_term(io, term) != 0) return;
  raft.current_term = term;
  raft.voted_for = 0;
}

// A new leader writes an entry at once; when there is no room for it, libraft goes on as the leader
// but drops the rest of the step, in which its former state is noted.
void Guards::after_event(struct raft_io* io) {
  auto& raft = *static_cast<struct raft*>(io->data);
  if (raft.state == RAFT_LEADER) raft.legacy.prev_state = RAFT_LEADER;
}

bool Guards::may_receive(struct raft_io* io, struct raft_message* message) {
  // A server that campaigns or probes does not hear its leader, so the link may work in only one
  // direction. That also matters to a follower, which may become the leader a moment later.
  if (message->type != RAFT_REQUEST_VOTE && !ElectionShortcuts::is_probe(*message))
    hooks_.on_message(message->server_id);
  if (message->server_address != nullptr)
    addresses_.on_message(message->server_id, message->server_address);
  learn_term(io, *message);
  if (!rollback_.admits(*static_cast<struct raft*>(io->data), *message)) return false;
  if (message->type == RAFT_REQUEST_VOTE_RESULT) {
    return static_cast<struct raft*>(io->data)->state == RAFT_CANDIDATE &&
           !shortcuts_.ignores(io, message->request_vote_result);
  }
  if (message->type != RAFT_INSTALL_SNAPSHOT) return true;
  const bool would_leak = static_cast<struct raft*>(io->data)->snapshot.installing;  // In libraft.
  if (!is_snapshotting_ && !would_leak && hooks_.may_install(*message)) return true;
  raft_configuration_close(&message->install_snapshot.conf);
  raft_free(message->install_snapshot.data.base);
  ++dropped_installs_;
  log::debug("raft: Postponed the leader's snapshot",
             {{"leader", message->server_address}, {"own_is_written", is_snapshotting_}});
  return false;
}

void Guards::receive(struct raft_io* io, struct raft_message* message) {
  if (message->type == RAFT_REQUEST_VOTE) {
    auto& raft = *static_cast<struct raft*>(io->data);
    {
      const VotesForNow votes(raft, io->time(io) - led_at_ms_ < raft.election_timeout);
      receive_(io, message);
    }
    if (shortcuts_.after_vote_request(io, *message)) tick(io);
    return;
  }
  if (message->type == RAFT_APPEND_ENTRIES) return receive_entries(io, message);
  receive_(io, message);
  after_event(io);
  if (message->type == RAFT_APPEND_ENTRIES_RESULT)
    ElectionShortcuts::repeat_timeout_now(io, transmit, *message);
}

void Guards::receive_entries(struct raft_io* io, struct raft_message* message) {
  led_at_ms_ = io->time(io);
  struct raft_message rest = *message;
  struct raft_append_entries& append = rest.append_entries;
  const bool is_cut = leave_out_known(*static_cast<struct raft*>(io->data), &append);
  const auto is_change = [](const struct raft_entry& entry) { return entry.type == RAFT_CHANGE; };
  const unsigned n = append.n_entries;
  const bool has_change = n > 1 && std::any_of(append.entries + 1, append.entries + n, is_change);
  if (!is_cut && !has_change) {
    receive_(io, message);
    return after_event(io);
  }
  if (n == 0) {
    receive_(io, &rest);
    after_event(io);
  }
  for (unsigned first = 0; first < n;) {
    const auto* next = std::find_if(append.entries + first + 1, append.entries + n, is_change);
    const auto end = static_cast<unsigned>(next - append.entries);
    receive_part(io, rest, first, end);
    first = end;
  }
  if (message->append_entries.n_entries == 0) return;
  raft_free(message->append_entries.entries[0].batch);
  raft_free(message->append_entries.entries);
}

// True when the message begins before what the log still has; then it begins behind the snapshot,
// in which all that was left out lies.
bool Guards::leave_out_known(const struct raft& raft, struct raft_append_entries* append) {
  const raft_index offset = raft.trail.offset;
  const auto& snapshot = raft.trail.snapshot;
  if (offset == 0 || append->prev_log_index > offset || append->prev_log_index == snapshot.index)
    return false;
  const auto known = static_cast<unsigned>(
      std::min<raft_index>(append->n_entries, snapshot.index - append->prev_log_index));
  append->prev_log_index = snapshot.index;
  append->prev_log_term = snapshot.term;
  append->n_entries -= known;
  append->entries = append->n_entries == 0 ? nullptr : append->entries + known;
  return true;
}

// The entries [first, end), in memory of their own, since libraft frees what it is given.
void Guards::receive_part(struct raft_io* io, const struct raft_message& whole, unsigned first,
                          unsigned end) {
  struct raft_message part = whole;
  struct raft_append_entries& append = part.append_entries;
  const struct raft_entry* entries = whole.append_entries.entries;
  append.prev_log_index += first;
  if (first > 0) append.prev_log_term = entries[first - 1].term;
  append.n_entries = end - first;
  std::size_t size = 0;
  for (unsigned i = first; i < end; ++i) size += entries[i].buf.len;
  auto* batch = static_cast<char*>(raft_malloc(size));
  append.entries =
      static_cast<struct raft_entry*>(raft_calloc(append.n_entries, sizeof(struct raft_entry)));
  DK_ASSERT(batch != nullptr && append.entries != nullptr);
  char* at = batch;
  for (unsigned i = first; i < end; ++i) {
    struct raft_entry& copy = append.entries[i - first];
    copy = entries[i];
    std::memcpy(at, entries[i].buf.base, entries[i].buf.len);
    copy.buf.base = at;
    copy.batch = batch;
    at += entries[i].buf.len;
  }
  receive_(io, &part);
  after_event(io);
}

// Stands between the library's request and the send of the snapshot.
struct Guards::Send {
  struct raft_io_send request = {};
  Guards* guards = nullptr;
  raft_id peer = 0;
  struct raft_io_send* original = nullptr;
  raft_io_send_cb callback = nullptr;
};

int Guards::send(struct raft_io* io, struct raft_io_send* request,
                 const struct raft_message* message, raft_io_send_cb cb) {
  if (hooks_.meter != nullptr)
    hooks_.meter->on_send(*static_cast<const struct raft*>(io->data), *message);
  shortcuts_.on_send(*message);
  // A leader stores the configuration that makes it the only voter before it sends it. Otherwise,
  // after a crash, it would need the vote of a server that has a longer log and never campaigns.
  if (const auto& raft = *static_cast<const struct raft*>(io->data);
      message->type == RAFT_APPEND_ENTRIES &&
      raft.configuration_uncommitted_index > raft.last_stored &&
      is_only_voter(raft.configuration, self_)) {
    struct raft_message heartbeat = *message;
    heartbeat.append_entries.entries = nullptr;
    heartbeat.append_entries.n_entries = 0;
    return transmit(io, request, &heartbeat, cb);
  }
  if (message->type != RAFT_INSTALL_SNAPSHOT) {
    return transmit(io, request, message, cb);
  }
  const auto& newest = static_cast<const struct raft*>(io->data)->trail.snapshot;
  if (message->install_snapshot.last_term != newest.term) return RAFT_NOCONNECTION;
  struct raft_message fresh = *message;
  fresh.server_address = find_address(io, message->server_id);
  if (fresh.server_address == nullptr) return RAFT_NOCONNECTION;
  Peer& peer = peers_[message->server_id];
  const std::uint64_t now_ms = io->time(io);
  if (peer.is_sending ||
      (peer.sent_at_ms != 0 && now_ms - peer.sent_at_ms < kInstallSnapshotIntervalMs)) {
    ++braked_installs_;
    return RAFT_NOCONNECTION;
  }
  auto own = std::make_unique<Send>();
  own->guards = this;
  own->peer = message->server_id;
  own->original = request;
  own->callback = cb;
  own->request.data = own.get();
  const auto on_sent = [](struct raft_io_send* sent, int status) noexcept {
    const std::unique_ptr<Send> done(static_cast<Send*>(sent->data));
    done->guards->peers_[done->peer].is_sending = false;
    done->callback(done->original, status);
  };
  const int status = transmit(io, &own->request, &fresh, on_sent);
  if (status != 0) return status;
  own.release();
  peer.is_sending = true;
  peer.sent_at_ms = now_ms;
  return 0;
}

int Guards::transmit(struct raft_io* io, struct raft_io_send* request,
                     const struct raft_message* message, raft_io_send_cb cb) noexcept {
  Guards& self = of(io);
  const char* announced =
      self.addresses_.find_announced(message->server_id, find_address(io, message->server_id));
  struct raft_message addressed = *message;
  if (announced != nullptr) addressed.server_address = announced;
  return self.original_.send(io, request, &addressed, cb);
}

struct Guards::SnapshotPut {
  struct raft_io_snapshot_put request = {};
  Guards* guards = nullptr;
  std::uint64_t index = 0;
  struct raft_io_snapshot_put* original = nullptr;
  raft_io_snapshot_put_cb callback = nullptr;
};

int Guards::snapshot_put(struct raft_io* io, unsigned trailing,
                         struct raft_io_snapshot_put* request, const struct raft_snapshot* snapshot,
                         raft_io_snapshot_put_cb cb) {
  if (!is_snapshotting_) return original_.snapshot_put(io, trailing, request, snapshot, cb);
  auto own = std::make_unique<SnapshotPut>();
  own->guards = this;
  own->index = snapshot->index;
  own->original = request;
  own->callback = cb;
  own->request.data = own.get();
  const auto on_put = [](struct raft_io_snapshot_put* put, int status) noexcept {
    const std::unique_ptr<SnapshotPut> done(static_cast<SnapshotPut*>(put->data));
    done->guards->hooks_.on_snapshot_put(done->index, status);
    done->callback(done->original, status);
  };
  const int status = original_.snapshot_put(io, trailing, &own->request, snapshot, on_put);
  if (status == 0) own.release();
  return status;
}

}  // namespace dkron::raft
