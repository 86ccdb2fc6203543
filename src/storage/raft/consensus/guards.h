// Guards: corrections of what libraft 0.22.1 does wrong, hung on its public raft_io functions.
//
//   load           A sole voter gets a new term at each start: it would lead in its old term, and
//                  after a lost write two different entries could carry the same (index, term).
//                  A log that is shorter than what this server has acknowledged is refused: libraft
//                  takes damage inside an open segment for a torn write and drops what follows.
//   start          The same for a follower that becomes the sole voter while it runs, because the
//                  leader removes itself: libraft would let it lead in the term of that leader.
//                  A candidate whose election has failed asks for pre-votes again: libraft would
//                  go on with elections, each of which unseats a leader. It takes the term of
//                  another that asks it for a pre-vote: libraft would not, nor would the other
//                  tell it in its refusal, so that of two servers the one with the longer log and
//                  the lower term could never win, and the other neither.
//                  A leader counts a follower as there when it was heard within an election
//                  timeout: libraft asks for an answer between two ticks, finds none behind a tick
//                  at which it had nothing to send, and then holds the next entry back until the
//                  heartbeat behind it.
//                  Votes for who is no candidate any more are dropped: libraft reads the state of
//                  a candidate for them, and may raise its term by what else stands there.
//                  A server without a vote votes all the same: it may not know yet that it has one,
//                  and the others may need it. So does one whose removal is not committed. Who asks
//                  counts the votes of its own group only.
//                  A leader elected while the disks of a majority are full is made known to the
//                  part of libraft that keeps our requests: it would not fail them when the
//                  leadership ends, and take entries of others at their places for them.
//                  Entries that arrive together are handed on in parts, so that a configuration is
//                  always the first: libraft would take the index of the first entry for that of
//                  the configuration, neither commit it nor take it back, and change the group no
//                  more.
//                  Entries that lie in this server's snapshot are left out. A leader that has
//                  heard no answer sends them again. libraft would refuse them for the entry before
//                  them, which it has no longer, until the leader comes to the first entry of all;
//                  that it would take, and break its log with.
//                  InstallSnapshot that arrives while the server writes its own snapshot is dropped
//                  (libraft dereferences null then), and so is one that the hook does not let pass;
//                  the leader sends it again.
//   send           One InstallSnapshot per follower at a time, and at most one a second: libraft
//                  otherwise sends the payload again and again to a follower that is busy storing
//                  it. Its address is read anew: libraft has let go of it when the group changed
//                  since it decided to send. It is dropped, to be sent again, if a snapshot of a
//                  later term was stored meanwhile: libraft would pair the new index with the old
//                  term, and the follower would abort at the next entry.
//   snapshot_put   Tells Core whether its snapshot reached the disk, which libraft keeps to
//   itself.
//
// Owned by Core; raft thread only. Found from the raft_io through raft->data, which it occupies.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <unordered_map>

#include "lib/base/error.h"
#include "storage/raft/consensus/election_shortcuts.h"
#include "storage/raft/consensus/peer_addresses.h"
#include "storage/raft/consensus/rollback_guard.h"
#include "storage/raft/libraft.h"

namespace dkron::raft {

class Meter;

class Guards {
 public:
  // What io.load found.
  struct Loaded {
    std::uint64_t snapshot_index = 0;
    std::uint64_t start_index = 1;
    const struct raft_entry* entries = nullptr;
    std::size_t n_entries = 0;
  };
  struct Hooks {
    std::function<void(const Loaded&)> on_loaded;
    // The snapshot made by fsm.snapshot is on disk (status 0), or was given up.
    std::function<void(std::uint64_t index, int status)> on_snapshot_put;
    // A message of this server has arrived.
    std::function<void(std::uint64_t server_id)> on_message;
    // Whether libraft may see this InstallSnapshot now.
    std::function<bool(const struct raft_message& message)> may_install;
    Meter* meter = nullptr;  // Is told of all that passes; may be null.
    // The log is refused because it is too short; may be null.
    std::function<void(std::uint64_t last_index, bool is_sole_voter)> on_short_log{};
  };

  static constexpr std::uint64_t kInstallSnapshotIntervalMs = 1000;

  Guards(std::uint64_t acknowledged_index, Hooks hooks);
  Guards(const Guards&) = delete;
  Guards& operator=(const Guards&) = delete;

  // After raft_init, before raft_start.
  void install(struct raft& raft, struct raft_io& io);

  // A tick out of turn in which every follower is due a heartbeat.
  void send_heartbeats(struct raft_io* io);

  // From a successful fsm.snapshot to fsm.snapshot_finalize.
  void set_snapshotting(bool on) { is_snapshotting_ = on; }
  bool is_snapshotting() const { return is_snapshotting_; }

  std::uint64_t leader_commit() const { return rollback_.leader_commit(); }

  // Why load() failed, when it was the tripwire.
  const std::optional<Error>& tripped() const { return tripped_; }
  // Messages dropped by the filter, and held back by the brake.
  std::uint64_t dropped_installs() const { return dropped_installs_; }
  std::uint64_t braked_installs() const { return braked_installs_; }

 private:
  struct Send;
  struct SnapshotPut;
  struct Peer {
    bool is_sending = false;
    std::uint64_t sent_at_ms = 0;
  };

  static Guards& of(struct raft_io* io);
  int load(struct raft_io* io, raft_term* term, raft_id* voted_for, struct raft_snapshot** snapshot,
           raft_index* start_index, struct raft_entry** entries, std::size_t* n_entries);
  bool is_sole_voter(const struct raft_snapshot* snapshot, const struct raft_entry* entries,
                     std::size_t n_entries) const;
  void tick(struct raft_io* io);
  void before_tick(struct raft_io* io);
  void begin_own_term(struct raft_io* io, struct raft& raft);
  void widen_contact(struct raft& raft, raft_time now_ms);
  static void learn_term(struct raft_io* io, const struct raft_message& message);
  static void after_event(struct raft_io* io);
  bool may_receive(struct raft_io* io, struct raft_message* message);
  void receive(struct raft_io* io, struct raft_message* message);
  void receive_entries(struct raft_io* io, struct raft_message* message);
  static bool leave_out_known(const struct raft& raft, struct raft_append_entries* append);
  void receive_part(struct raft_io* io, const struct raft_message& whole, unsigned first,
                    unsigned end);
  int send(struct raft_io* io, struct raft_io_send* request, const struct raft_message* message,
           raft_io_send_cb cb);
  static int transmit(struct raft_io* io, struct raft_io_send* request,
                      const struct raft_message* message, raft_io_send_cb cb) noexcept;
  int snapshot_put(struct raft_io* io, unsigned trailing, struct raft_io_snapshot_put* request,
                   const struct raft_snapshot* snapshot, raft_io_snapshot_put_cb cb);

  const std::uint64_t acknowledged_index_;
  const Hooks hooks_;
  raft_id self_ = 0;
  struct raft_io original_ = {};  // Only its functions are used.
  raft_io_tick_cb tick_ = nullptr;
  raft_io_recv_cb receive_ = nullptr;
  std::uint64_t led_at_ms_ = 0;  // When a leader was heard last.
  raft_term own_term_ = 0;       // That this server began as the sole voter.
  raft_term led_term_ = 0;       // The newest that this server led.
  raft_time leads_since_ms_ = 0;
  bool is_snapshotting_ = false;
  std::optional<Error> tripped_;
  ElectionShortcuts shortcuts_;
  RollbackGuard rollback_;
  PeerAddresses addresses_;
  std::unordered_map<raft_id, Peer> peers_;
  std::uint64_t dropped_installs_ = 0;
  std::uint64_t braked_installs_ = 0;
};

}  // namespace dkron::raft
