// NightCluster: the engine and the apply rules, on a clock that jumps, so that weeks take seconds.
// Its one node keeps running while there is no leader.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/runner/engine/engine.h"
#include "core/runner/engine/virtual_loop.h"
#include "core/state/commands.h"
#include "sim_store.h"
#include "storage/store/memory_store.h"

namespace dkron::sim {

class NightCluster final : private runner::Nodes {
 public:
  // Halfway through, the process is recorded as lost. Its result arrives, or never does.
  enum class Loss : std::uint8_t { None, UntilEnd, Final };
  struct Process {
    Duration length{0};
    bool succeeds = true;
    Loss loss = Loss::None;
    model::Values values{};
  };
  std::function<Process(const state::AttemptOpened&)> on_start;
  std::function<void(const model::Execution&)> on_end = [](const auto&) {};
  std::function<void(const state::Alert&)> on_alert = [](const auto&) {};
  std::function<void(const state::Change&)> on_change = [](const auto&) {};
  std::function<void(bool has_leader)> on_leadership = [](bool) {};

  NightCluster(Instant start, Random& random);

  Instant now() const { return clock_.wall(); }
  void at(Instant time, Task task);
  void pass(Duration length);
  void check_invariants();
  const store::Reader& reader() { return store_->reader(); }
  bool has_leader() const { return outages_ == 0; }
  Instant elected_at() const { return elected_at_; }

  // For further duties of the leader.
  runner::Services services();

  void save(const model::Job& job);
  // The command is made and applied once there is a leader.
  void submit(const std::function<raft::Command()>& make);
  // A user's request to the leader, which must exist. Returns the response.
  Result<std::string> write(state::Kind kind, const google::protobuf::Message& message);
  // Outages may overlap.
  void lose_leader(Duration length);

 private:
  using AttemptId = std::pair<std::int64_t, std::uint32_t>;
  struct Running {
    std::uint64_t uid = 0;
    model::Execution result;
    Loss loss = Loss::None;
  };

  void elect();
  void end_process(std::int64_t group, std::uint32_t attempt);
  void report(std::uint64_t uid, const model::Execution& result);
  std::vector<raft::Outcome> apply(const std::vector<raft::Command>& commands);

  std::vector<state::RunTarget> select(const model::Job&, const std::optional<model::StringMap>&,
                                       const needs::Needs&) override {
    return {{"node"}};
  }
  bool is_alive(const std::string&) const override { return true; }
  std::uint64_t journal_of(const std::string&) const override { return 0; }
  void dispatch(const state::AttemptOpened& attempt) override;
  void cancel(const state::CancelOrdered& order) override;
  std::size_t waiting() const override { return 0; }
  runner::Backlog backlog(const std::string&) const override { return {}; }

  Random& random_;
  runner::VirtualClock clock_;
  runner::VirtualLoop loop_{clock_};
  runner::VirtualLoop::Lane lane_{loop_, runner::VirtualLoop::Rank::Runner};
  telemetry::Metrics metrics_;
  store::MemoryStore rows_;
  const std::unique_ptr<store::Store> store_ = open_store(rows_);
  state::JobIndex index_;
  // The clock never steps here, so the engine rarely needs to read it.
  runner::Engine engine_{services(),
                         {.launch = {.recheck = hours(1)},
                          .deadlines = {.clock_check = minutes(1)},
                          .watches = {.is_virtual = true}}};
  std::vector<std::unique_ptr<Timer>> timers_;
  std::set<AttemptId> started_;
  std::map<AttemptId, Running> running_;
  Instant elected_at_;
  std::uint64_t log_index_ = 0;
  int outages_ = 0;
};

}  // namespace dkron::sim
