// Core: libraft with everything that hangs on it, but nothing of the system below: that is the
// Environment's.
//
// Lives on the raft thread from start() to the end of its loop, and every member is called there.
// It turns proposals into entries (ProposalQueue), keeps at most Node::kEntriesInFlight of them in
// libraft, feeds the state machine, and answers through Options::post. What other threads read or
// count is in Shared.
//
// Results are kept in the request of the entry, found by log index: libraft applies all committed
// entries in one go and calls back later.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "storage/raft/answer_box.h"
#include "storage/raft/board.h"
#include "storage/raft/consensus/group_changes.h"
#include "storage/raft/consensus/guards.h"
#include "storage/raft/consensus/progress_watch.h"
#include "storage/raft/consensus/proposal_inbox.h"
#include "storage/raft/consensus/proposal_queue.h"
#include "storage/raft/environment.h"
#include "storage/raft/histories.h"
#include "storage/raft/identity.h"
#include "storage/raft/libraft.h"
#include "storage/raft/log/disk_watch.h"
#include "storage/raft/meter.h"
#include "storage/raft/node.h"
#include "storage/raft/seldom.h"
#include "storage/raft/snapshots/snapshots.h"
#include "storage/raft/stall_watch.h"

namespace dkron::raft {

struct CoreSetup {
  // Outside: libraft is not started. Found: the first log is written. Belong: go on with the log,
  // or with an empty one wait for a leader's entries.
  enum class Begin { Outside, Found, Belong };
  Begin begin = Begin::Outside;
  Options options;
  Identity identity;
  std::uint64_t acknowledged_index = 0;
  // The same without the state machine, which may have applied entries that were never stored.
  std::uint64_t stored_index = 0;
  std::uint64_t committed_index = 0;  // As noted by Environment::on_commit().
};

class Core {
 public:
  struct Shared {
    Board<Status> status;
    Board<Identity> identity;
    ProposalInbox inbox;
    std::atomic<std::size_t> queued_bytes{0};  // Of proposals that are in no entry yet.
    std::atomic<std::uint64_t> applied_index{0};
  };
  // Waiting for what is in flight at an orderly end.
  static constexpr Duration kDrainLimit = milliseconds(3000);

  Core(Environment& environment, CoreSetup setup, StateMachine& machine, Shared& shared);
  ~Core();
  Core(const Core&) = delete;
  Core& operator=(const Core&) = delete;

  // Loads the log and restores the state machine, unless this server stands outside. After an error
  // only stop() may be called.
  Result<void> start();
  // In each turn of the loop, as libraft has no callback for changes of state: both before and
  // after the wait for events, since libraft works in either phase.
  void on_turn();
  void found(Node::OnDone done);
  void adopt(std::uint64_t cluster_id, std::uint64_t recovery_epoch, Node::OnDone done);
  void bootstrap(std::uint64_t cluster_id, std::vector<InitialVoter> voters, Node::OnDone done);
  void settle_initial_voter(const std::string& node_name, Node::OnDone done);

  // Shared::inbox holds proposals.
  void take_proposals();
  void barrier(std::function<void(Result<void>)> callback);
  void snapshot(Snapshots::Callback callback);

  void add_server(std::string node_name, std::string address, Node::OnDone done);
  void promote(std::string node_name, Node::OnDone done);
  void demote(const std::string& node_name, Node::OnDone done);
  void remove_server(std::uint64_t id, Node::OnDone done);
  void transfer_leadership(Successor successor, Node::OnDone done);

  // How: Orderly waits for what is in flight and records the last index; Abrupt does neither.
  enum class Stop { Orderly, Abrupt };
  void stop(Stop how);

  // libraft's own; only between start() and the end.
  struct raft& libraft() { return raft_; }

 private:
  struct EntryRequest;
  struct BarrierRequest;
  struct WaitingBarrier {
    std::uint64_t after = 0;  // Proposals that must have left the queue.
    std::function<void(Result<void>)> callback;
  };

  // Committed index, uncommitted index, number of servers.
  using ConfigurationStamp = std::array<std::uint64_t, 3>;

  // core_start.cpp
  Guards::Hooks guard_hooks(std::uint64_t stored_index);
  void begin_to_belong(StoredIdentity stored, const Node::OnDone& done);
  Result<void> start_raft(bool is_founding);
  Result<void> init();
  void configure();
  Result<void> write_first_log();
  void campaign_early();

  // core.cpp
  void empty_inbox();
  void pump();
  bool must_linger();
  void submit(Group group);
  void on_entry_done(EntryRequest* request, int status) noexcept;
  void submit_barrier();
  void on_barrier_done(int status) noexcept;
  void finish(std::vector<Slice>& slices, Result<std::vector<Outcome>> outcomes);
  // Why nothing can be asked of libraft (any more); nullopt: it can.
  std::optional<Error> refusal() const;
  void fail_waiting(const Error& error);
  void changes_turn();
  bool is_drained() const;
  void close_raft();
  void finish_close();

  // core_fsm.cpp
  void fill_fsm();
  int apply(const struct raft_buffer& buffer);
  Result<std::vector<Outcome>> apply_entry(std::uint64_t index, std::string_view bytes);
  void keep_committed(const Guards::Loaded& loaded);
  Result<void> apply_committed();
  int restore(struct raft_buffer& buffer);
  bool may_install(const struct raft_message& message);
  int set_fatal(Error error);

  // core_turn.cpp
  void watch_stalls();
  void tell_commit();
  void report_fatal();
  void note_commit(std::uint64_t index);
  void observe_role(const Status& now) const;
  void publish_status();
  Status read_status() const;
  std::vector<std::uint64_t> silent_voters(bool has_leader);

  Environment& environment_;
  const Options options_;
  const CoreSetup::Begin begin_;
  StateMachine& machine_;
  Shared& shared_;
  const std::string address_;  // node_name@host:port

  struct raft_fsm fsm_ = {};
  struct raft raft_ = {};
  std::optional<Meter> meter_;  // When somebody observes.
  Guards guards_;
  Snapshots snapshots_;

  Histories histories_;
  std::uint64_t noted_commit_;  // Environment::on_commit(), also before this start.
  // Entries of the log that were committed before this start, until they are applied.
  std::vector<std::pair<std::uint64_t, std::string>> committed_;

  GroupChanges changes_;
  StallWatch stall_watch_;
  DiskWatch disk_watch_{[this] { return environment_.free_bytes(); }};
  ProgressWatch progress_watch_{std::bind_front(&Environment::sent_snapshot_bytes, &environment_)};
  Seldom seldom_;

  ProposalQueue queue_;
  const std::shared_ptr<AnswerBox> answers_;
  std::vector<std::unique_ptr<EntryRequest>> in_flight_;
  std::vector<WaitingBarrier> barriers_;
  std::unique_ptr<BarrierRequest> barrier_in_flight_;

  std::unique_ptr<Timer> linger_timer_;
  std::unique_ptr<Timer> drain_timer_;
  std::unique_ptr<Timer> stall_timer_;
  std::unique_ptr<Timer> tell_timer_;
  std::uint64_t told_commit_ = 0;  // By entries or heartbeats that were sent behind it.
  bool is_telling_ = false;        // The timer runs.

  bool has_raft_ = false;    // raft_init succeeded.
  bool is_started_ = false;  // raft_start succeeded; false while outside.
  bool is_stopping_ = false;
  bool is_closing_ = false;  // raft_close was called.
  Stop stop_ = Stop::Abrupt;
  std::optional<Error> fatal_;
  bool is_fatal_reported_ = false;

  Status status_;  // As published last.
  ConfigurationStamp configuration_stamp_ = {};
  std::optional<Duration> leaderless_since_;  // Steady time.
};

}  // namespace dkron::raft
