// The properties that every history must have. docs/internals/testing.md lists them.
//
// They are written from the manual, and accept every result that it allows. Each fault that they
// can find has a name, by which tests expect it and known_faults.h lists it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "world/properties/exceptions.h"

namespace dkron::sim::world {

struct Verdict {
  std::map<std::string, std::string> faults{};  // By name: the first example.
  // How often each exception has applied, and each reason for a miss was given.
  std::map<std::string, std::uint64_t> counts{};

  void add(const std::string& name, std::string example) {
    faults.try_emplace(name, std::move(example));
  }
  // Also counts the exception.
  bool excuses(const History& history, const Suspicion& suspicion);
};

// The history must have a view at rest, and end with one of the end.
Verdict judge(const History& history);
// The keys that Verdict::counts can have.
std::vector<std::string> countable_events();

// What judge() calls, in the order of the properties.
void check_attempts(const History& history, Verdict* verdict);
void check_writes(const History& history, Verdict* verdict);
void check_outcomes(const History& history, Verdict* verdict);
void check_repeats(const History& history, Verdict* verdict);
void check_undone_work(const History& history, Verdict* verdict);
void check_closed_work(const History& history, Verdict* verdict);
void check_steps(const History& history, Verdict* verdict);
void check_limits(const History& history, Verdict* verdict);
void check_reasons(const History& history, Verdict* verdict);
void check_doubt(const History& history, Verdict* verdict);
void check_incidents(const History& history, Verdict* verdict);
void check_advice(const History& history, Verdict* verdict);

std::vector<std::string_view> known_reasons();
// Those that are open although the view shows nothing that they could be about.
std::vector<std::string> list_needless_incidents(const History& history, const View& view);

}  // namespace dkron::sim::world
