// JobCoverage: finds the enabled jobs that no live node can run.
//
// Jobs with the same tags, executor and required needs share a placement, and only
// placements are compared with the members. The store is scanned once; after that, only changed
// jobs are parsed. The placements can therefore include unused ones, so another scan confirms and
// counts the jobs before they are reported. Main loop's thread; reads run on a worker.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "coordination/cluster/health/finding.h"
#include "coordination/cluster/health/job_census.h"
#include "coordination/cluster/peer_table.h"
#include "lib/base/task_loop.h"
#include "storage/store/store.h"

namespace dkron::cluster {

class JobCoverage {
 public:
  static constexpr std::size_t kChecksPerTick = 128;
  static constexpr std::size_t kExampleJobs = 10;
  static constexpr std::size_t kKnownJobs = 1'000;
  static constexpr std::size_t kEarlyScanJobs = 500;
  static constexpr Duration kTick = milliseconds(250);
  static constexpr Duration kStartGrace = seconds(10);  // For the members to join.
  static constexpr Duration kGrace = seconds(3);        // For a node to restart.

  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    Workers& workers;
    const store::Store& store;
    const PeerTable& peers;
    // The job has only its tags and its executor.
    std::function<bool(const model::Job&, const needs::Needs&)> has_node;
  };
  // `jobs` is the number with which the server starts. It scans a few at once. More would compete
  // with the catch-up, so they stay unchecked until the members have had time to join.
  explicit JobCoverage(Services services, std::size_t jobs = 0);

  using DefinitionRow = std::shared_ptr<const std::string>;
  void on_job_saved(DefinitionRow definition);
  void on_job_deleted() { are_counts_stale_ = true; }
  void on_state_replaced() { needs_scan_ = true; }

  Findings findings() const;
  // Whether the jobs with which the server started have yet to be checked.
  bool is_unchecked() const { return is_unchecked_; }

 private:
  struct Verdict {
    std::optional<std::uint64_t> peers_revision;
    std::optional<Duration> without_node_since;
    bool is_joining = false;  // It has had no node since the server started with its jobs.
  };

  void tick();
  void check_placements();
  void read_saved_jobs();
  void scan(Duration started_at);

  Services services_;
  std::unique_ptr<Timer> timer_;
  Census census_;
  std::map<Placement, Verdict> verdicts_;
  std::deque<DefinitionRow> saved_;
  std::size_t saved_bytes_ = 0;
  const Duration started_at_;
  bool is_unchecked_;
  bool needs_scan_ = true;
  bool are_counts_stale_ = false;
  bool is_reading_ = false;
  Duration scanned_at_{0};  // When the last complete scan started.
  Duration next_scan_at_{0};
};

}  // namespace dkron::cluster
