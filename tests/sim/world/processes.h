// Processes: what the jobs of the world really do. It records each process in the history, with
// what its environment gave it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "sim_machine.h"
#include "world/properties/history.h"

namespace dkron::sim::world {

class Processes final : public Workload {
 public:
  Processes(History& history, std::uint64_t seed, std::function<Instant()> now)
      : history_(history), random_(seed), now_(std::move(now)) {}

  std::uint64_t failing_permille = 0;
  std::uint64_t slow_permille = 0;  // They outlast the timeout for lost runs.
  std::map<std::string, Instant> broken_until;

  // Zero while one is running.
  Duration idle_time() const;

 private:
  Fate on_start(const executor::RunContext& context, ProcessValues* values) override;
  void on_end(std::size_t number, std::optional<bool> success) override;

  History& history_;
  SeededRandom random_;
  const std::function<Instant()> now_;
  std::size_t running_ = 0;
  Instant last_end_ = history_.begin;
};

}  // namespace dkron::sim::world
