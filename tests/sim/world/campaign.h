// A campaign runs the world with many seeds, judges each history, and counts what they covered.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

#include "world/world.h"

namespace dkron::sim::world {

struct Campaign {
  Setup setup{};  // Its parts are added to those of each seed.
  std::set<std::string> without{};
  bool has_only_given_parts = false;
  bool lists_faults = false;  // It continues after any fault, and lists them all in the end.
  bool prints_history = false;

  // Takes one of --with=A,B --without=A,B --only=A,B --cluster-version=N --list-faults --history.
  bool read_flag(std::string_view flag);
  // Those that repeat one of its seeds.
  std::string flags() const;
};

// Fails the simulation at a fault that known_faults.h does not list. Returns a summary.
std::string simulate_world(const Campaign& campaign, std::uint64_t seed);
// The same for consecutive seeds. It then prints the known faults, and what has never happened.
void run_campaign(const Campaign& campaign, std::uint64_t first_seed, std::uint64_t seeds);
// Fails the simulation unless the world finds each fault of release 1.3.0 that is not rarer.
void find_former_faults(std::uint64_t rarity_limit);

}  // namespace dkron::sim::world
