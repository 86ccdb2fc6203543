// World: one seed's cluster, jobs, users and history, as its parts see them.
//
// While the jobs are due, the parts act. Then they heal, the cluster comes to rest, and the
// operator follows the advice until nothing is owed.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "world/operator.h"
#include "world/processes.h"

namespace dkron::sim::world {

struct Part;

struct Setup {
  std::uint64_t seed = 1;
  Duration length = minutes(2);  // Of the schedules, in whole minutes of one hour.
  state::ClusterVersion version = state::kMaxClusterVersion;
  std::set<std::string> parts{};
};

// A random stream for each name, so that leaving out one part changes no other's choices.
class Streams {
 public:
  explicit Streams(std::uint64_t seed) : seed_(seed) {}
  Random& of(std::string_view name);

 private:
  const std::uint64_t seed_;
  std::map<std::string, SeededRandom> streams_;
};

class World {
 public:
  explicit World(Setup chosen);
  // Afterwards, the history can be judged.
  void run();
  // Whether all servers are running and have the state, and no disaster is in progress.
  bool may_lose_servers() const;

  const Setup setup;
  Streams streams{setup.seed};
  History history = begin_history();
  Processes processes{history, streams.of("processes").next(), [this] { return stage.now(); }};
  Stage stage{streams.of("machines").next(), draw_cluster(), history, processes};
  Console console{stage, history};
  Operator advised{console, stage, history};

  bool is_in_disaster = false;    // There is only one at a time.
  std::vector<Task> upon_repair;  // Called once the operator has begun the last repair.

 private:
  History begin_history();
  Scenario draw_cluster();
  void save_jobs();
  void schedule(const Part& part, Duration mean_interval);
  void pass(Duration length);
  void come_to_rest();
  void repair();
  void await_resolutions();

  Instant sampled_at_;
};

}  // namespace dkron::sim::world
