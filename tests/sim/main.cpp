// dkron_sim: runs simulations by seed. A failure prints the seed that shows it again.
//
//   --seeds=N     the seeds 1..N
//   --seed=S      that one only (or SEED=S in the environment)
//   --seconds=T   random seeds for so long. It continues after failures, and lists them in the end
//                 (search.h). Without any of these three, one random seed
//   --minutes=M   virtual minutes of trouble in each (default 10)
//   --world       simulate the world of users, faults and disasters instead (world/world.h). It has
//                 further flags (world/campaign.h), 2 minutes by default, and at most 60. With both
//                 --seed and --seeds, it runs so many seeds from that one on
//   --former-faults  show that the world finds the faults of cluster version 11. With
//                 --seeds=N, it leaves out those that fewer than one of N seeds has
//   --replication simulate faults that stall replication instead (replication_simulation.h)
//   --bootstrap   simulate how a cluster forms instead (bootstrap_simulation.h)
//   --fencing     simulate recoveries and fencing instead (fencing_simulation.h)
//   --recovery    simulate recoveries under load instead (recovery/simulation.h, cut_link.h)
//   --backup      simulate backups, copies and drills instead (backup/simulation.h)
//   --pipelines   simulate busy pipelines and their users instead (pipelines/simulation.h)
//   --deadlines   measure the warnings of finish_by instead (deadlines/simulation.h)
//   --owed        simulate an operator who finishes owed work instead (owed/simulation.h)
//   --regions     add a standby region, and switch between the two (switches.cpp)
//   --sites       use three sites, with a witness server and leader-priority (site_losses.cpp)
//   --all         run every simulation with each seed
//   --twice       each of them twice: both must tell the same history
//   --job=NAME    every command that touches that job, on stderr
//   --promise=P   of the promises in starts/ or pipelines/, check only that one
//   --raft        terms, roles and groups of the servers, on stderr
//   --verbose     the program's own log lines on stderr
//   --commands    the same with every applied command, in the simulations without Raft
#include <unistd.h>

#include <chrono>
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "alerts/simulation.h"
#include "backup/simulation.h"
#include "bootstrap_simulation.h"
#include "deadlines/simulation.h"
#include "fencing_simulation.h"
#include "incidents/simulation.h"
#include "lib/base/log.h"
#include "mixed/simulation.h"
#include "owed/simulation.h"
#include "pipelines/simulation.h"
#include "random_job.h"
#include "recovery/cut_link.h"
#include "recovery/simulation.h"
#include "replication_simulation.h"
#include "report.h"
#include "search.h"
#include "simulation.h"
#include "world/campaign.h"

namespace dkron::sim {
namespace {

struct Wish {
  std::uint64_t seeds = 0;
  std::uint64_t seed = 0;
  std::uint64_t seconds = 0;
  std::uint64_t minutes = 10;
  std::string job;
  std::string promise;
  std::set<std::string> scenarios;  // Their flags.
  world::Campaign world;
  bool former_faults = false;
  bool regions = false;
  bool sites = false;
  bool all = false;
  bool twice = false;
  bool raft = false;
  bool verbose = false;
  bool commands = false;
};

struct NamedScenario {
  std::string flag;
  std::function<std::string(std::uint64_t seed)> simulate;
};

std::vector<NamedScenario> scenarios_of(const Wish& wish) {
  return {
      {"--world", std::bind_front(world::simulate_world, std::cref(wish.world))},
      {"--replication", simulate_replication},
      {"--bootstrap", simulate_bootstrap},
      {"--backup", simulate_backup},
      {"--backup", simulate_drills},
      {"--fencing", simulate_fencing},
      {"--deadlines", simulate_deadlines},
      {"--recovery", simulate_recovery},
      {"--recovery", simulate_cut_link},
      {"--mixed", simulate_mixed_nodes},
      {"--owed", simulate_owed},
      {"--alerts", simulate_alerts},
      {"--incidents", simulate_incidents},
      {"--quiet-week", simulate_quiet_week},
      {"--pipelines", [&wish](std::uint64_t n) { return simulate_pipelines(n, wish.promise); }},
  };
}

bool read_number(const char* argument, const char* name, std::uint64_t* value) {
  const std::size_t length = std::strlen(name);
  if (std::strncmp(argument, name, length) != 0 || argument[length] != '=') return false;
  char* end = nullptr;
  *value = std::strtoull(argument + length + 1, &end, 10);
  return *end == '\0' && end != argument + length + 1;
}

bool read_wish(int argc, char** argv, Wish* wish) {
  if (const char* seed = std::getenv("SEED")) wish->seed = std::strtoull(seed, nullptr, 10);
  for (int i = 1; i < argc; ++i) {
    if (std::strcmp(argv[i], "--verbose") == 0) {
      wish->verbose = true;
    } else if (std::strcmp(argv[i], "--commands") == 0) {
      wish->commands = true;
    } else if (std::strcmp(argv[i], "--raft") == 0) {
      wish->raft = true;
    } else if (std::ranges::count(scenarios_of(*wish), argv[i], &NamedScenario::flag) > 0) {
      wish->scenarios.insert(argv[i]);
    } else if (std::strcmp(argv[i], "--former-faults") == 0) {
      wish->former_faults = true;
    } else if (read_number(argv[i], "--minutes", &wish->minutes)) {
      wish->world.setup.length = minutes(std::clamp<std::uint64_t>(wish->minutes, 1, 60));
    } else if (std::strcmp(argv[i], "--regions") == 0) {
      wish->regions = true;
    } else if (std::strcmp(argv[i], "--sites") == 0) {
      wish->sites = true;
    } else if (std::strcmp(argv[i], "--all") == 0) {
      wish->all = true;
    } else if (std::strcmp(argv[i], "--twice") == 0) {
      wish->twice = true;
    } else if (std::strncmp(argv[i], "--job=", 6) == 0) {
      wish->job = argv[i] + 6;
    } else if (std::strncmp(argv[i], "--promise=", 10) == 0) {
      wish->promise = argv[i] + 10;
    } else if (!read_number(argv[i], "--seeds", &wish->seeds) &&
               !read_number(argv[i], "--seed", &wish->seed) &&
               !read_number(argv[i], "--seconds", &wish->seconds) &&
               !wish->world.read_flag(argv[i])) {
      std::fprintf(stderr,
                   "usage: dkron_sim [--seeds=N | --seed=S | --seconds=T] [--minutes=M] [--twice] "
                   "[--replication] [--bootstrap] [--fencing] [--recovery] [--regions] [--sites] "
                   "[--backup] [--mixed] [--all] [--promise=NAME] [--job=NAME] [--raft] "
                   "[--pipelines] [--alerts] [--deadlines] [--owed] [--incidents] "
                   "[--quiet-week] [--verbose] [--commands] [--former-faults] [--world "
                   "[--with=PARTS] [--without=PARTS] [--only=PARTS] [--cluster-version=N] "
                   "[--list-faults] [--history]]\n");
      return false;
    }
  }
  return true;
}

std::uint64_t any_seed() {
  // Short, so that people can type it.
  return 1 + system_random().below(1'000'000'000);
}

Summary simulate(std::uint64_t seed, const Wish& wish, Layout layout) {
  Simulation simulation(seed, minutes(static_cast<std::int64_t>(wish.minutes)), layout);
  simulation.trace(wish.job, wish.raft);
  if (!wish.promise.empty()) simulation.check_only(wish.promise);
  return simulation.run();
}

bool runs_default(const Wish& wish) {
  return wish.all || wish.scenarios.empty();
}

// Calls the simulation, which the flags select, with the seed.
using Attempt = std::function<void(std::uint64_t seed, const std::string& flags,
                                   const std::function<void()>& simulation)>;

void attempt_here(std::uint64_t seed, const std::string& flags,
                  const std::function<void()>& simulation) {
  name_simulation(seed, flags);
  std::printf("seed %llu ", static_cast<unsigned long long>(seed));
  std::fflush(stdout);
  simulation();
}

void run_scenario(std::uint64_t seed, const Wish& wish, const NamedScenario& scenario) {
  const std::string story = scenario.simulate(seed);
  std::printf("%s\n", story.c_str());
  if (wish.twice && scenario.simulate(seed) != story)
    fail_simulation("the same seed tells another history");
}

std::string flags_of(const Wish& wish, Layout layout) {
  return "--minutes=" + std::to_string(wish.minutes) +
         (layout == Layout::TwoRegions ? " --regions" : "") +
         (layout == Layout::ThreeSites ? " --sites" : "") +
         (wish.promise.empty() ? "" : " --promise=" + wish.promise);
}

void run_cluster(std::uint64_t seed, const Wish& wish, Layout layout, Summary* total) {
  const Summary s = simulate(seed, wish, layout);
  std::printf("%s: %s; fingerprint %016llx\n", format_duration(s.simulated).c_str(),
              describe(s).c_str(), static_cast<unsigned long long>(s.fingerprint));
  if (wish.twice && simulate(seed, wish, layout).fingerprint != s.fingerprint) {
    fail_simulation("the same seed tells another history");
  }
  *total += s;
}

void run(std::uint64_t seed, const Wish& wish, const Attempt& attempt, Summary* total) {
  for (const NamedScenario& scenario : scenarios_of(wish)) {
    if (wish.all || wish.scenarios.contains(scenario.flag))
      attempt(seed, scenario.flag == "--world" ? wish.world.flags() : scenario.flag,
              [&] { run_scenario(seed, wish, scenario); });
  }
  if (!runs_default(wish)) return;
  const auto run_layout = [&](Layout layout) {
    attempt(seed, flags_of(wish, layout), [&] { run_cluster(seed, wish, layout, total); });
  };
  if ((!wish.regions && !wish.sites) || wish.all) run_layout(Layout::OneSite);
  if (wish.regions || wish.all) run_layout(Layout::TwoRegions);
  if (wish.sites || wish.all) run_layout(Layout::ThreeSites);
}

int search_seeds(const Wish& wish) {
  Search search("/proc/" + std::to_string(getpid()) + "/exe");
  // One flag can select several simulations, and the other process runs them all.
  std::pair<std::uint64_t, std::string> last;
  const Attempt attempt = [&](std::uint64_t seed, const std::string& flags, const auto&) {
    if (last == std::pair(seed, flags)) return;
    last = {seed, flags};
    search.run(seed, flags + (wish.twice ? " --twice" : ""));
  };
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(wish.seconds);
  for (std::uint64_t seed = 1; seed <= wish.seeds; ++seed) run(seed, wish, attempt, nullptr);
  while (std::chrono::steady_clock::now() < until) run(any_seed(), wish, attempt, nullptr);
  std::printf("\n%s", search.report().c_str());
  return search.has_failures() ? 1 : 0;
}

int run_all(const Wish& wish) {
  check_job_generators();
  if (wish.former_faults) {
    world::find_former_faults(wish.seeds);
    return 0;
  }
  if (wish.scenarios == std::set<std::string>{"--world"} && wish.seeds > 0 && wish.seconds == 0 &&
      !wish.twice) {
    world::run_campaign(wish.world, std::max<std::uint64_t>(wish.seed, 1), wish.seeds);
    return 0;
  }
  Summary total;
  if (wish.seed != 0) {
    run(wish.seed, wish, attempt_here, &total);
    return 0;
  }
  if (wish.seconds > 0) return search_seeds(wish);
  const std::uint64_t seeds = std::max<std::uint64_t>(wish.seeds, 1);
  for (std::uint64_t seed = 1; seed <= seeds; ++seed)
    run(wish.seeds == 0 ? any_seed() : seed, wish, attempt_here, &total);
  if (!runs_default(wish)) return 0;
  std::printf("%llu seeds, %s of virtual time: %s\n", static_cast<unsigned long long>(seeds),
              format_duration(total.simulated).c_str(), describe(total).c_str());
  return 0;
}

}  // namespace
}  // namespace dkron::sim

// For LeakSanitizer: libraft loses the bytes of a configuration in some changes of the group.
extern "C" const char* __lsan_default_suppressions() {
  return "leak:configurationEncode";
}

int main(int argc, char** argv) {
  dkron::sim::Wish wish;
  if (!dkron::sim::read_wish(argc, argv, &wish)) return 2;
  if (wish.commands) dkron::log::set_level(dkron::log::Level::Debug);
  if (!wish.verbose && !wish.commands) dkron::log::set_level(dkron::log::Level::Fatal);
  return dkron::sim::run_all(wish);
}
