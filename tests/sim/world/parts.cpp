#include "world/parts.h"

#include <algorithm>
#include <array>
#include <vector>

namespace dkron::sim::world {
namespace {

constexpr Part fault(const char* name, decltype(Part::act) act, int interval_s,
                     decltype(Part::heal) heal = nullptr) {
  return {.name = name, .act = act, .interval = seconds(interval_s), .heal = heal};
}

constexpr Part user(const char* name, decltype(Part::act) act, int interval_s,
                    decltype(Part::heal) heal = nullptr) {
  return {name, nullptr, nullptr, act, seconds(interval_s), true, heal};
}

// Those that add jobs come before those that add settings.
constexpr auto kParts = std::to_array<Part>({
    {"triggers", add_triggered_job, nullptr, trigger_run, seconds(6), true},
    {"poller", add_poller},
    {"all-agents", add_steps_on_all_agents},
    {"each-parent", add_steps_after_each_parent},
    {"cleanups", add_cleanups},
    {"retries", add_retries},
    {"concurrency", add_concurrency},
    {"active-limits", add_active_limits},
    {"pool", add_pool},

    {"failures", nullptr, begin_failures, break_job, seconds(40), false, end_failures},
    {.name = "slow-runs", .begin = begin_slow_runs, .heal = end_slow_runs},
    fault("failovers", fail_over, 25),
    fault("dead-server", lose_one_server, 80),
    fault("outages", cause_outage, 60),
    fault("partitions", cut_off_machine, 30),
    fault("agent-stops", stop_agent, 30),
    fault("weather", change_weather, 20, end_weather),
    fault("recovery", lose_quorum, 35),
    fault("takeover", lose_site, 35),
    fault("restore", restore_snapshot, 45),

    {.name = "receiver", .begin = add_receiver},
    user("saves", save_job, 4),
    user("backfills", backfill_earlier_day, 12),
    user("repeats", repeat_times, 25),
    user("holds", hold_job, 25, release_jobs),
    user("pauses", pause_scheduler, 45, resume_scheduler),
    user("cancels", cancel_runs, 8),
    user("closings", close_owed_work, 5),
    user("resumes", resume_pipeline, 8),
    user("operator", follow_advice, 10),
});

}  // namespace

std::span<const Part> all_parts() {
  return kParts;
}

// A takeover leaves no quorum to lose, and gives a step on all agents other nodes.
bool can_combine(const std::string& part, const std::string& other) {
  const auto [first, second] = std::minmax(part, other);
  return second != "takeover" || (first != "recovery" && first != "all-agents");
}

std::set<std::string> choose_parts(std::uint64_t seed, const std::set<std::string>& wanted) {
  Streams streams(seed);
  Random& random = streams.of("parts");
  std::set<std::string> chosen = wanted;
  const auto add = [&chosen](const std::string& name) {
    if (std::ranges::all_of(chosen, std::bind_front(can_combine, name))) chosen.insert(name);
  };
  // Most faults need a disaster and failed runs.
  const std::vector<std::string> disasters{"recovery", "recovery", "recovery",
                                           "takeover", "restore",  "outages"};
  add(pick(random, disasters));
  const bool is_small = happens(random, 500);
  if (happens(random, 700)) add("failures");
  for (int i = 0; i < 2; ++i) add(pick(random, kParts).name);
  for (const Part& part : kParts) {
    if (happens(random, 400) && !is_small) add(part.name);
  }
  return chosen;
}

}  // namespace dkron::sim::world
