#include "scenario.h"

#include "core/runner/admission.h"

namespace dkron::sim {
namespace {

void add_sites(Random& random, Layout layout, Scenario* s) {
  s->sites = {{}, s->servers, s->nodes, layout};
  if (layout == Layout::ThreeSites) {
    s->servers = random.below(2) == 0 ? 3 : 5;
  } else {
    s->servers += random.below(2) == 0 ? 3 : 1 + random.below(2);
  }
  s->nodes += 1 + random.below(2);
  for (std::size_t i = 1; i <= s->servers; ++i)
    s->sites.servers.push_back("server" + std::to_string(i));
}

}  // namespace

Scenario draw_scenario(Random& random, Layout layout) {
  const auto maybe = [&random] { return random.below(2) == 0; };
  const std::size_t sizes[] = {1, 3, 3, 3, 3, 3, 5, 5};
  Scenario s;
  s.servers = sizes[random.below(8)];
  s.nodes = 1 + random.below(3);
  s.jobs = 2 + random.below(20);
  s.spare = maybe() ? runner::Admission::kPlaces : 5 + random.below(40);
  s.snapshot_threshold_entries = maybe() ? 10 + random.below(300) : 8192;
  s.trailing_entries = maybe() ? 1 + random.below(60) : 10240;
  s.crashes = maybe();
  s.transfers = maybe();
  s.partitions = maybe();
  s.bad_weather = maybe();
  s.slow_disks = maybe();
  s.full_disks = random.below(3) == 0;
  s.group_changes = random.below(3) == 0;
  s.small_clock_steps = maybe();
  s.large_clock_steps = random.below(4) == 0;
  s.slow_nodes = maybe();
  s.node_crashes = maybe();
  s.failing_proposals = maybe();
  s.busy_workers = maybe();
  s.stalls = maybe();
  s.edits = maybe() || maybe();
  // With few spare slots the cluster always looks busy, and backfills wait for it.
  s.backfills = random.below(4) != 0 && s.spare == runner::Admission::kPlaces;
  s.pauses = maybe();
  s.drains = maybe();
  s.restores = maybe();
  s.absent_nodes = maybe();
  s.shares_one_key = random.below(4) == 0;
  if (layout != Layout::OneSite) add_sites(random, layout, &s);
  return s;
}

}  // namespace dkron::sim
