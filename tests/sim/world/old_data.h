// What becomes of a stopped server's data after a disaster: it is recovered, or it is fenced and
// reports its runs. The product's code decides all of that; only the files are simulated.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "coordination/recover/online/run_reporter.h"
#include "world/stage.h"

namespace dkron::sim::world {

struct Recovered {
  std::uint64_t kept_index = 0;
  bool is_paused = false;
};
// Makes it the only voter of a new log, as recover::prepare() does. `stopped_at` may be zero.
Recovered recover_server(Stage& stage, const std::string& server, std::optional<bool> is_paused,
                         Instant stopped_at, Random& random);

class FencedServer {
 public:
  // It tries to report every second, and calls `on_reported` once the leader has everything.
  FencedServer(Stage& stage, const std::string& name, Task on_reported);
  // The cluster's record of it, or the removal of that record.
  static state::Write record_of(const std::string& name, std::uint64_t epoch, Instant now,
                                bool forgets);

 private:
  void report();

  Stage& stage_;
  const std::string name_;
  const std::uint64_t epoch_;  // Of its data.
  const Task on_reported_;
  const std::unique_ptr<store::Store> store_;
  SeededRandom random_{1};
  const Faults faults_;
  SimLoop loop_{stage_.time()};
  SimWorkers workers_{loop_, random_, faults_};
  recover::RunReporter reporter_;
};

}  // namespace dkron::sim::world
