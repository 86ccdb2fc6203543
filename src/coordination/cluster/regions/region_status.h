// How far each standby is behind, and whether a failover or a switch would work. Pure functions.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "coordination/cluster/health/finding.h"
#include "coordination/cluster/health/job_census.h"
#include "coordination/cluster/peer_table.h"

namespace dkron::cluster {

struct RegionFacts {
  const PeerTable& peers;
  std::vector<std::string> voters;
  bool has_leader = false;
  Instant now;
  // A server or a region is absent from these while it has not been checked.
  std::map<std::string, bool> can_decrypt{};
  std::map<std::string, JobSample> jobs_without_node{};
};

struct RegionServer {
  std::string name;
  bool is_voter = false;
  std::string status{};  // "current", "lagging", "down" or "joining".
  std::optional<bool> can_decrypt{};
  std::optional<Duration> lag{};
  bool is_witness = false;  // Then `can_decrypt` is not set.
};

struct Region {
  std::size_t live_nodes = 0;
  std::vector<RegionServer> servers;
  // Of a standby, why a failover would not work. They name no job.
  std::vector<std::string> problems;
  // The rest is set only for a standby.
  std::optional<Duration> lag;  // Of the server that a failover would start from.
  JobSample jobs_without_node;
};

struct RegionStatus {
  std::string active;
  std::optional<store::Regions::Switch> unfinished_switch;
  std::map<std::string, Region> regions;
  Findings findings;
};

RegionStatus assess_regions(const RegionFacts& facts);

struct SwitchPlan {
  bool is_change = true;
  std::string text{};
  std::vector<std::string> warnings{};
};

// NotFound, or Conflict with the reason for the refusal.
Result<SwitchPlan> plan_switch(const RegionStatus& status, const std::string& to);

}  // namespace dkron::cluster
