// RegionMonitor: gathers the facts for the status of the regions, with or without a leader. It
// reads the jobs only while there is a standby. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "coordination/cluster/regions/region_status.h"
#include "storage/raft/node.h"

namespace dkron::cluster {

class RegionMonitor {
 public:
  static constexpr std::size_t kExampleJobs = 1'000;

  struct Services {
    TaskLoop& loop;
    const Clock& clock;
    Workers& workers;
    const store::Store& store;
    const raft::Node& raft;
    const PeerTable& peers;
    std::function<ExecutorNeed(const model::Job&)> executor_need;
    std::function<std::optional<bool>(const std::string& server)> can_decrypt;
  };

  explicit RegionMonitor(Services services);
  void on_jobs_changed() { are_jobs_changed_ = true; }

  // With the jobs as they were last read.
  RegionStatus status() const;
  // With the jobs as they are now.
  using OnStatus = std::function<void(const Result<RegionStatus>&)>;
  void check(OnStatus done);

 private:
  void tick();
  void read_jobs();
  void place_jobs();

  const Services services_;
  std::unique_ptr<Timer> timer_;
  std::optional<Census> census_;
  std::map<std::string, JobSample> without_node_;  // By region.
  std::optional<std::uint64_t> peers_revision_;    // Of without_node_.
  std::vector<OnStatus> waiting_;
  bool are_jobs_changed_ = true;
  bool is_reading_ = false;
  Duration next_read_at_{0};
};

}  // namespace dkron::cluster
