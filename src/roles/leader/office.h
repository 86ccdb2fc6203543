// Office: what a server does because it leads, from winning leadership to losing it.
//
// A new leader takes these steps, and refuses what only a leader may do until the last one:
//
//   1. A barrier, after which everything that was committed is applied here.
//   2. It raises the cluster version to the floor (state/features.h).
//   3. After a recovery, it asks the nodes for runs that only they know.
//   4. The runner takes over the open work from the store.
//   5. The scheduler starts, so nothing is launched before every open run has been dispatched.
//
// It needs nothing from the former leader's memory. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>

#include "core/runner/engine/engine.h"
#include "core/runner/engine/term.h"
#include "core/runner/ledger_cleaner.h"
#include "core/runner/state_cleaner.h"
#include "core/state/features.h"
#include "lib/telemetry/timings.h"
#include "storage/raft/node.h"

namespace dkron::leader {

class Office {
 public:
  struct Services {
    raft::Node& raft;
    runner::Services runner;
    runner::Engine& engine;
    std::function<state::ClusterVersion()> cluster_version;  // The committed one.
    std::function<void()> on_taken;
    std::function<void()> on_lost;  // After on_taken only, and when taking it ended early.
    const telemetry::Timings* timings = nullptr;  // Null: nobody measures.
    // What nodes know and the state does not (run_recall.h).
    std::function<void(std::function<void(runner::Decided)>)> recall{};
    Task on_elected{};  // Before the new leader proposes anything.
    // The highest cluster version that every server supports. Null: it is not known.
    std::function<state::ClusterVersion()> version_of_all_servers{};
  };
  explicit Office(Services services) : services_(std::move(services)) {}

  // Looks at the raft role and acts; to be called after each change of it.
  void on_role_change();
  // What it has in memory is of a state that is gone: takes office anew.
  void on_state_replaced();
  // No new runs from now on, nor retries and children: they stand in the state for the next leader.
  // Results of what is under way are still recorded.
  void stop_launching();
  bool is_held() const { return is_held_; }

 private:
  void take();
  void reach_version_floor();
  void take_over_work();
  void initialise_cluster();
  void enter(const runner::Engine::Started& started);
  void lay_down();
  void stop_cleaners();
  void observe(telemetry::Timer telemetry::Timings::*timer, Duration since) const;
  void try_again_later(const char* step, const Error& error);

  Services services_;
  std::optional<runner::LedgerCleaner> ledger_cleaner_;
  std::optional<runner::StateCleaner> state_cleaner_;
  bool is_leader_ = false;
  bool is_held_ = false;
  std::uint64_t term_ = 0;  // In which it leads.
  Duration elected_at_{0};
  runner::Term tenure_{services_.runner};  // Begins again when the state is replaced.
};

}  // namespace dkron::leader
