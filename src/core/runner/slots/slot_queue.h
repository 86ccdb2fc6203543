// SlotQueue: decides when each waiting attempt starts, within the limits of its pool and its nodes.
//
// Part of Runner, and only for one period of leadership. It has at most one proposal in flight,
// whose slots are reserved until its outcome is known. Main loop's thread.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/runner/engine/term.h"
#include "core/runner/slots/placer.h"
#include "core/state/pools/pools.h"
#include "core/state/views.h"

namespace dkron::runner {

class SlotQueue {
 public:
  static constexpr std::size_t kPoolWaitingLimit = 100'000;
  static constexpr std::size_t kWaitingLimit = 500'000;

  // `awaits_reports`: whether a node may still report that it has started a waiting attempt.
  SlotQueue(const Services& services, std::function<bool()> awaits_reports)
      : services_(services), awaits_reports_(std::move(awaits_reports)) {
    term_.begin();
  }

  // A new leader loads its state, and then opens the queue. Changes may be newer than that state,
  // so they take effect only then.
  void load(const state::OpenWork& work);
  void load(const state::AttemptWaiting& attempt) { apply(attempt); }
  // Nothing starts until the result is called, so that triggered runs can take their places first.
  [[nodiscard]] Task open();
  // For the same reason, this keeps the slot of the attempt that ended last until the result is
  // called. Neither result may be called after the queue is destroyed.
  [[nodiscard]] Task keep_freed_slot();

  template <class Kind>
  void on_change(const Kind& change) {
    if (!is_open_) return deferred_.push_back([this, change] { apply(change); });
    apply(change);
    wake_after(Duration(0));
  }

  bool is_waiting(const SlotKey& key) { return waiting_.all().contains(key); }
  std::map<std::string, state::PoolUsage> usage() const;

 private:
  using Reason = store::LedgerRow::Reason;
  struct Pool {
    store::Pool limits;
    std::optional<Duration> last_start;  // Steady time, on the grid of its rate.
    std::uint64_t last_turn = 0;
    Instant full_at{};        // When it last kept an attempt from starting.
    Instant backfilled_at{};  // When a backfill run was last seen with one of its slots.
  };
  struct FreedSlot {
    SlotKey key;
    std::string pool;
    std::size_t keepers = 0;
  };

  void apply(const state::AttemptWaiting& change);
  void apply(const state::WaitEnded& change);
  void apply(const state::AttemptOpened& change);
  void apply(const state::AttemptFinished& change);
  void apply(const state::AttemptMoved& change);
  void apply(const state::CancelOrdered& change);
  void apply(const state::JobDeleted& change);
  void apply(const state::DeletedRunChanged& change);
  void apply(const state::PoolChanged& change);
  void apply(const state::SchedulerChanged& change);
  void apply(const state::ClusterVersionRaised& change);

  state::StartFacts facts_for(const Waiter& waiter, const state::StartRequest& request) const;
  void review(Waiter& waiter);
  void review_all();
  // Both remove the waiter.
  store::EndWaitCommand end_wait(const Waiter& waiter, Reason reason);
  void drop(const Waiter& waiter, Reason reason = store::LedgerRow::NONE,
            const std::string& why = {});
  Reason last_obstacle(const Waiter& waiter);
  Instant waits_since(const std::string& pool) const;
  bool awaits_node(const Waiter& waiter, Instant since) const;
  bool is_superseded(const Waiter& waiter) const;
  void drop_expired();
  void read_outages();
  void drop_missed_in_outages(const std::vector<state::Standstill>& outages);
  void wake_after(Duration delay);
  void decide();
  void start_in_turns();
  bool has_room(const std::string& name);
  void review_without_node(const WaitLine& line, Duration absence);
  bool try_to_start(const Waiter& waiter, Placer& placer);
  void propose();

  const Services& services_;
  const std::function<bool()> awaits_reports_;
  SlotTable slots_;
  WaitList waiting_;
  std::map<std::string, Pool> pools_;
  store::SchedulerState scheduler_;
  state::ClusterVersion cluster_version_ = state::kFirstClusterVersion;
  std::shared_ptr<FreedSlot> freed_;  // Until the next decision.
  std::int64_t kept_slots_ = 0;       // Numbers their keys.
  bool is_open_ = false;
  bool awaits_triggers_ = true;
  bool has_read_outages_ = false;  // Since the latest one was recorded.
  Duration opened_at_{0};
  std::vector<Task> deferred_;
  std::deque<store::EndWaitCommand> drops_;
  std::vector<store::EndWaitCommand> batch_;  // Being decided or proposed.
  std::uint64_t turns_ = 0;
  std::optional<Duration> wakes_at_;
  Duration rests_until_{0};
  Term term_{services_};
};

}  // namespace dkron::runner
