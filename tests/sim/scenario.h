// Scenario: what kind of history a seed tells; each trouble is there or not.
#pragma once

#include <cstddef>
#include <cstdint>

#include "core/state/features.h"
#include "lib/base/random.h"
#include "sites.h"

namespace dkron::sim {

struct Scenario {
  std::size_t servers = 1;
  std::size_t nodes = 1;
  std::size_t jobs = 10;
  std::size_t spare = 0;  // See SimNodes.
  std::uint64_t snapshot_threshold_entries = 8192;
  std::uint64_t trailing_entries = 10240;
  bool crashes = false;
  bool transfers = false;
  bool partitions = false;
  bool bad_weather = false;
  bool slow_disks = false;
  bool full_disks = false;
  bool group_changes = false;
  bool small_clock_steps = false;
  bool large_clock_steps = false;
  bool slow_nodes = false;
  bool node_crashes = false;
  bool failing_proposals = false;
  bool busy_workers = false;
  bool stalls = false;
  bool edits = false;
  bool backfills = false;
  bool pauses = false;
  bool drains = false;
  bool restores = false;
  bool absent_nodes = false;
  bool shares_one_key = false;  // Many jobs queue for the same concurrency key.
  Sites sites;
  bool predicts_decisions = true;  // See Witness.
  state::ClusterVersion version = state::kMaxClusterVersion;

  // Two may take themselves for the leader.
  bool has_elections() const {
    return crashes || transfers || partitions || stalls || sites.layout != Layout::OneSite;
  }
};

Scenario draw_scenario(Random& random, Layout layout);

}  // namespace dkron::sim
