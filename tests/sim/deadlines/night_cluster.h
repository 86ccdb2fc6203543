// NightCluster: the engine and the apply rules, on a clock that jumps, so that weeks take seconds.
// Its one node keeps running while there is no leader.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/runner/engine/engine.h"
#include "core/runner/engine/virtual_loop.h"
#include "storage/store/memory_store.h"

namespace dkron::sim {

class NightCluster final : private runner::Nodes {
 public:
  struct Process {
    Duration length{0};
    bool succeeds = true;
  };
  std::function<Process(const std::string& job, Instant scheduled_at)> on_start;
  std::function<void(const state::Alert&)> on_alert;

  NightCluster(Instant start, Random& random);

  Instant now() const { return clock_.wall(); }
  void at(Instant time, Task task);
  void run_until(Instant end);

  void save(const model::Job& job);
  // The command is made and applied once there is a leader.
  void submit(const std::function<raft::Command()>& make);
  // Outages may overlap.
  void lose_leader(Duration length);

 private:
  runner::Services services();
  void elect();
  std::vector<raft::Outcome> apply(const std::vector<raft::Command>& commands);

  std::vector<state::RunTarget> select(const model::Job&, const std::optional<model::StringMap>&,
                                       const needs::Needs&) override {
    return {{"node"}};
  }
  bool is_alive(const std::string&) const override { return true; }
  std::uint64_t journal_of(const std::string&) const override { return 0; }
  void dispatch(const state::AttemptOpened& attempt) override;
  void cancel(const state::CancelOrdered&) override {}
  std::size_t waiting() const override { return 0; }
  runner::Backlog backlog(const std::string&) const override { return {}; }

  Random& random_;
  runner::VirtualClock clock_;
  runner::VirtualLoop loop_{clock_};
  runner::VirtualLoop::Lane lane_{loop_, runner::VirtualLoop::Rank::Runner};
  telemetry::Metrics metrics_;
  store::MemoryStore store_;
  state::JobIndex index_;
  // The clock never steps here, so the engine rarely needs to read it.
  runner::Engine engine_{services(),
                         {.launch = {.recheck = hours(1)},
                          .deadlines = {.clock_check = minutes(1)},
                          .watches = {.is_virtual = true}}};
  std::vector<std::unique_ptr<Timer>> timers_;
  std::set<std::int64_t> started_;
  std::uint64_t log_index_ = 0;
  int outages_ = 0;
};

}  // namespace dkron::sim
