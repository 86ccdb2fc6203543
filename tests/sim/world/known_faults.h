// The faults of the product that the world finds, by the names that the properties give them.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace dkron::sim::world {

// They do not fail a simulation, and a campaign lists their seeds. Delete a row with its fault.
struct KnownFault {
  std::string_view name;
  std::string_view cause;
};
inline constexpr auto kKnownFaults = std::to_array<KnownFault>({
    {"forgets-part", "an `any` step loses a part in a recovery, or while it is queued"},
    {"forgets-cleanup", "after a restore and a recovery, an undone `finally` run counts again"},
    {"forgets-trigger", "a manual run that old servers report as unfinished is not owed"},
    {"doubts-needlessly", "work that was owed before a recovery stays in doubt"},
    {"denies-run", "the ledger shows a time that is owed as \"may have run\" as plainly missed"},
    {"refuses-mark", "a canceled backfill of a finished time cannot be marked"},
    {"list-stays", "the same"},
    {"leaves-incident-open", "after a restore as a new cluster, incidents have other keys"},
});

// The rules of cluster version 11 have these, which shows that the world can find them.
struct FormerFault {
  std::string_view name;
  std::string_view parts;    // That are enough for it.
  std::uint64_t rarity = 1;  // About one of so many seeds has it.
};
inline constexpr auto kFormerFaults = std::to_array<FormerFault>({
    {"forgets-part", "all-agents,each-parent,failures"},
    {"repair-repeats-part", "all-agents,each-parent,failures"},
    {"forgets-trigger", "failures,triggers"},
    {"scatters-advice", "failures,triggers", 3},
    {"doubts-needlessly", "cleanups,closings,failures,recovery", 3},
    {"restarts-step", "cleanups,closings,failures,recovery", 7},
    {"repair-repeats", "cleanups,closings,failures,recovery", 20},
    {"lacks-values", "cleanups,closings,failures,recovery", 25},
    {"reopens", "cleanups,closings,failures,recovery", 25},
    {"restarts-retry", "concurrency,failures,pool,retries,slow-runs,takeover", 25},
    {"restarts-time", "active-limits,failures,recovery", 10},
    {"forgets-backfill", "backfills,failures,receiver,recovery", 15},
});

}  // namespace dkron::sim::world
