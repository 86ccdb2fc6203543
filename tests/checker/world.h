// World: a cluster, what has really run, and what users have asked for. It is a value.
//
// Every launch is judged when it happens. judge.h has the checks of a state as a whole.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "cluster.h"
#include "domain/model/run_origin.h"

namespace dkron::checker {

struct Attempt {
  enum class Reality : std::uint8_t { Running, Succeeded, Failed };

  std::string job;
  std::string part;  // Empty if it belongs to another run of the root.
  std::string node;
  std::int64_t group = 0;
  Instant scheduled_at{};
  model::RunOrigin origin{};
  Reality reality = Reality::Running;
  Instant known_since{};  // When the cluster got its result. Zero: it has not.
};

// What users have asked for. Times are nanoseconds since 1970, like the IDs of runs.
struct Wishes {
  std::map<std::string, std::int64_t>
      required_since{};                             // By part. One that is absent need not run.
  std::map<std::string, std::int64_t> marked_at{};  // By job.
};

struct World {
  World(const Scenario& scenario, state::ClusterVersion version);

  const Scenario& scenario() const { return cluster.scenario(); }
  void fault(const std::string& kind, const std::string& text) { faults.try_emplace(kind, text); }
  void require(const std::vector<std::string>& parts);
  // Lets the leader work until it has nothing left to do.
  void settle();
  // Tells the cluster the real result, or that the attempt is lost.
  void deliver(std::size_t attempt);
  void declare_lost(std::size_t attempt);
  // The latest success or mark that counts for the part, or 0.
  std::int64_t done_at(const std::string& part) const;

  Cluster cluster;
  std::vector<Attempt> attempts;
  Wishes wishes;
  // By part: a success before this may be repeated, because a user or a step above has asked.
  std::map<std::string, std::int64_t> repeatable_until;
  // By part: further runs that are in order, because a backfill has overlapped other work.
  std::map<std::string, int> spare_runs;
  bool is_dismissed = false;  // Also if that is in the lost history.
  bool has_consent = false;   // To repeat work whose result the cluster does not know.
  std::int64_t other_run = 0;

  // The states that a disaster can go back to. A history has one disaster.
  std::vector<std::shared_ptr<const World>> earlier;
  std::shared_ptr<const World> lost;      // The world just before the disaster.
  bool has_lost_backfill = false;         // Its history has one that the cluster does not know.
  std::set<std::string> pending_reports;  // "servers", or the names of jobs for their nodes.

  std::uint64_t fingerprint = 0;              // Set by the search.
  std::map<std::string, std::string> faults;  // By kind.

 private:
  void note_launch(const state::AttemptOpened& launch);
  void check_values(const Attempt& attempt, const state::AttemptOpened& launch);
  void check_repeat(const Attempt& attempt);
};

// Each success passes on its job's name under "from", and `value` under that name.
google::protobuf::Map<std::string, std::string> values_of(const std::string& job,
                                                          const std::string& value);

struct Action {
  std::string name;
  std::function<void(World&)> perform;
};
// actions.cpp
std::vector<Action> list_actions(const World& world);
// These return false if the request is refused.
bool finish(World& world, bool has_consent);
bool mark(World& world, const std::string& job);
void set_hold(World& world, const std::string& job, bool is_held);
// disasters.cpp
void add_disasters(const World& world, std::vector<Action>* actions);
void report(World& world, const std::string& reporter);
// description.cpp
// Equal for worlds that differ only in their clocks and in the IDs of their runs.
std::string describe(const World& world);

}  // namespace dkron::checker
