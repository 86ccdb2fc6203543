#include "summary.h"

#include <algorithm>

namespace dkron::sim {

Summary& Summary::operator+=(const Summary& o) {
  simulated += o.simulated;
  entries += o.entries;
  launches += o.launches;
  skips += o.skips;
  misses += o.misses;
  refusals += o.refusals;
  runs += o.runs;
  catch_ups += o.catch_ups;
  pool_runs += o.pool_runs;
  backfill_runs += o.backfill_runs;
  restores += o.restores;
  moves += o.moves;
  lost += o.lost;
  most_waiting = std::max(most_waiting, o.most_waiting);
  requests += o.requests;
  crashes += o.crashes;
  agent_crashes += o.agent_crashes;
  terms += o.terms;
  partitions += o.partitions;
  installed_snapshots += o.installed_snapshots;
  group_changes += o.group_changes;
  switches += o.switches;
  clock_steps += o.clock_steps;
  return *this;
}

std::string describe(const Summary& s) {
  std::string text;
  const auto add = [&](std::uint64_t number, const char* noun) {
    text += (text.empty() ? "" : ", ") + std::to_string(number) + " " + noun;
  };
  add(s.entries, "entries");
  add(s.launches, "launches");
  add(s.skips, "skips");
  add(s.misses, "misses");
  add(s.refusals, "refused");
  add(s.runs, "runs");
  add(s.catch_ups, "catch-up runs");
  add(s.pool_runs, "runs in pools");
  add(s.backfill_runs, "backfill runs");
  add(s.restores, "restores");
  add(s.moves, "moved");
  add(s.lost, "lost");
  add(s.most_waiting, "waiting at most");
  add(s.requests, "requests");
  add(s.crashes, "crashes of servers");
  add(s.agent_crashes, "of agents");
  add(s.terms, "terms");
  add(s.partitions, "partitions");
  add(s.installed_snapshots, "snapshots installed");
  add(s.group_changes, "changes of the group");
  add(s.switches, "region switches");
  add(s.clock_steps, "clock steps");
  return text;
}

}  // namespace dkron::sim
