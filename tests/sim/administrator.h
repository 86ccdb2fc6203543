// Administrator: starts and cancels backfills, changes pipeline runs, pauses the scheduler, drains
// nodes, and saves and restores snapshots, at random. Any of its requests may fail, as the cluster
// has faults.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "core/state/control.h"
#include "scenario.h"
#include "sim_time.h"
#include "storage/store/store.h"

namespace dkron::sim {

// The rows of a snapshot, as a restore sends them.
std::vector<std::string> read_snapshot_pages(const store::Reader& reader);

class Administrator {
 public:
  struct Environment {
    SimTime& time;
    Random& random;
    const Clock& clock;
    const Scenario& scenario;
    const store::Reader& reader;  // The committed state.
    std::vector<std::string> nodes;
    std::function<state::Control*()> find_leader;  // Null while there is none.
  };
  explicit Administrator(Environment environment) : env_(std::move(environment)) {}

  // Creates the calendars that random jobs refer to.
  void create_calendars();
  void create_pools();
  // Makes at most one request.
  void act();
  // Resumes the scheduler, undrains every node and releases every job.
  void end_maintenance();

 private:
  std::uint64_t cluster_version() const;
  void submit(state::Write write);
  void change_backfill();
  std::string draw_job_to_backfill();
  void hold_job(const std::string& name);
  // Holds a job once one of its backfill runs waits for a slot, if that happens by `until`.
  void hold_when_waiting(Duration until);
  void set_paused(bool paused);
  void set_drained(const std::string& node, bool drained);
  void save_snapshot() { snapshot_pages_ = read_snapshot_pages(env_.reader); }
  // Step 0 begins the restore, step N sends page N, and the step after the last page finishes it.
  void restore(std::uint64_t id, const std::vector<std::string>& pages, std::uint64_t step);
  // Instead of finishing the restore, brings back some of its jobs.
  void restore_jobs(std::uint64_t id);

  Environment env_;
  std::vector<std::string> snapshot_pages_;
};

}  // namespace dkron::sim
