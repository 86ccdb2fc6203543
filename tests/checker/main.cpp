// Tries every sequence of actions up to a depth, and compares the faults with the known ones.
//
//   dkron_checker [--depth=N] [--version=N] [--scenario=NAME]
//   dkron_checker [--version=N] --scenario=NAME --show='ACTION,ACTION'
#include <algorithm>
#include <ranges>
#include <span>
#include <unordered_map>

#include "judge.h"
#include "lib/base/assert.h"
#include "lib/base/checksum.h"
#include "lib/base/text/numbers.h"

namespace dkron::checker {
namespace {

struct Options {
  int depth = 3;
  state::ClusterVersion version = state::kMaxClusterVersion;
  std::string scenario{};
  std::optional<std::string> shown{};
};

// The world becomes one that a disaster can go back to.
void remember(World& world) {
  const std::string lost = world.lost ? std::to_string(world.lost->fingerprint) : "";
  world.fingerprint = checksum64(describe(world) + lost);
  if (world.lost) return;
  auto earlier = std::exchange(world.earlier, {});
  if (earlier.empty() || earlier.back()->fingerprint != world.fingerprint)
    earlier.push_back(std::make_shared<const World>(world));
  world.earlier = std::move(earlier);
}

void take(World& world, const Action& action) {
  action.perform(world);
  world.settle();
  remember(world);
}

bool take(World& world, std::string_view name) {
  const auto actions = list_actions(world);
  const auto action = std::ranges::find(actions, name, &Action::name);
  if (action != actions.end()) take(world, *action);
  return action != actions.end();
}

World begin(const Scenario& scenario, state::ClusterVersion version) {
  World world(scenario, version);
  for (const std::string& name : scenario.opening) {
    const bool is_taken = take(world, name);
    DK_ASSERT(is_taken);
    world.earlier.clear();
  }
  remember(world);
  return world;
}

class Search {
 public:
  struct Example {
    int depth = 0;
    std::string actions;
    std::string text;
  };

  explicit Search(int depth) : depth_(depth) {}

  void visit(const World& world, int depth, const std::string& path) {
    std::string history = std::to_string(world.fingerprint);
    for (const auto& earlier : world.earlier) history += "," + std::to_string(earlier->fingerprint);
    const std::string when = world.lost ? " after a disaster" : "";
    note(world.faults, when, depth, path);
    // What follows from a fault is not another one.
    if (!world.faults.empty()) return;
    const auto [seen, is_new] = depths_.try_emplace(checksum64(history), depth);
    if (!is_new && seen->second <= depth) return;
    seen->second = depth;
    const auto [judged, is_unjudged] = verdicts_.try_emplace(world.fingerprint);
    if (is_unjudged) judged->second = judge(world, false);
    note(judged->second, when, depth, path);
    if (depth == depth_ || !judged->second.empty()) return;
    for (const Action& action : list_actions(world)) {
      World next = world;
      take(next, action);
      visit(next, depth + 1, path + (path.empty() ? "" : ",") + action.name);
    }
  }

  std::size_t states() const { return verdicts_.size(); }
  const std::map<std::string, Example>& examples() const { return examples_; }

 private:
  using Faults = std::map<std::string, std::string>;

  void note(const Faults& faults, const std::string& when, int depth, const std::string& path) {
    for (const auto& [kind, text] : faults) {
      Example& example =
          examples_.try_emplace(kind + when, Example{depth, path, text}).first->second;
      if (depth < example.depth) example = {depth, path, text};
    }
  }

  const int depth_;
  std::unordered_map<std::uint64_t, int> depths_;  // At which each history was first seen.
  std::unordered_map<std::uint64_t, Faults> verdicts_;
  std::map<std::string, Example> examples_;  // The shortest of each kind.
};

bool applies_to(const KnownFault& fault, const Scenario& scenario) {
  return fault.scenario.empty() || (" " + fault.scenario + " ").contains(" " + scenario.name + " ");
}

// Adds the kinds of the faults that it finds to `kinds`.
bool check(const Scenario& scenario, const Options& options, std::set<std::string>* kinds) {
  Search search(options.depth);
  search.visit(begin(scenario, options.version), 0, "");
  std::printf("%s: %zu states\n", scenario.name.c_str(), search.states());
  auto known = known_faults(options.version);
  std::erase_if(known, [&](const KnownFault& fault) { return !applies_to(fault, scenario); });
  bool is_as_expected = true;
  for (const auto& [kind, example] : search.examples()) {
    kinds->insert(kind);
    const bool is_known = options.version < state::kMaxClusterVersion ||
                          std::ranges::any_of(
                              known,
                              [&](const KnownFault& fault) {
                                return fault.kind == kind &&
                                       (!fault.scenario.empty() || fault.depth <= example.depth);
                              });
    is_as_expected &= is_known;
    std::printf("  %s %s: %s\n    --scenario=%s --show='%s'\n", is_known ? "known" : "FAULT",
                kind.c_str(), example.text.c_str(), scenario.name.c_str(), example.actions.c_str());
  }
  for (const KnownFault& fault : known) {
    if (fault.scenario.empty() || fault.depth > options.depth ||
        search.examples().contains(fault.kind))
      continue;
    std::printf("  MISSING %s: if it is fixed, remove it from scenarios.cpp\n", fault.kind.c_str());
    is_as_expected = false;
  }
  std::fflush(stdout);
  return is_as_expected;
}

bool check_all(const Options& options) {
  bool has_passed = true;
  std::set<std::string> kinds;
  for (const Scenario& scenario : scenarios()) {
    if (options.scenario.empty() || options.scenario == scenario.name)
      has_passed &= check(scenario, options, &kinds);
  }
  for (const KnownFault& fault : known_faults(options.version)) {
    if (!options.scenario.empty() || fault.depth > options.depth || kinds.contains(fault.kind))
      continue;
    std::printf("MISSING %s in all scenarios\n", fault.kind.c_str());
    has_passed = false;
  }
  return has_passed;
}

bool show(const Scenario& scenario, const Options& options) {
  World world = begin(scenario, options.version);
  for (const auto word : *options.shown | std::views::split(',')) {
    const std::string name(word.begin(), word.end());
    if (!take(world, name)) {
      std::printf("the action \"%s\" is not possible here\n", name.c_str());
      return false;
    }
    std::printf("-- %s\n%s", name.c_str(), describe(world).c_str());
  }
  const auto faults = world.faults.empty() ? judge(world, true) : world.faults;
  for (const auto& [kind, text] : faults) std::printf("FAULT %s: %s\n", kind.c_str(), text.c_str());
  return faults.empty();
}

std::optional<Options> read_options(std::span<char*> arguments) {
  Options options;
  for (const std::string_view argument : arguments) {
    const std::string_view value = argument.substr(argument.find('=') + 1);
    const auto number = whole_number<std::uint32_t>(value);
    if (argument.starts_with("--depth=") && number && *number <= 12) {
      options.depth = static_cast<int>(*number);
    } else if (argument.starts_with("--version=") && number && *number >= state::kOwedVersion &&
               *number <= state::kMaxClusterVersion) {
      options.version = *number;
    } else if (argument.starts_with("--scenario=") &&
               std::ranges::contains(scenarios(), value, &Scenario::name)) {
      options.scenario = value;
    } else if (argument.starts_with("--show=")) {
      options.shown = value;
    } else {
      return std::nullopt;
    }
  }
  if (options.shown && options.scenario.empty()) return std::nullopt;
  return options;
}

}  // namespace
}  // namespace dkron::checker

int main(int count, char** arguments) {
  using namespace dkron::checker;
  const auto options = read_options({arguments + 1, arguments + count});
  if (!options) {
    std::puts("usage: dkron_checker [--depth=N] [--version=N] [--scenario=NAME [--show=ACTIONS]]");
    return 2;
  }
  if (!options->shown) return check_all(*options) ? 0 : 1;
  const auto scenario = std::ranges::find(scenarios(), options->scenario, &Scenario::name);
  return show(*scenario, *options) ? 0 : 1;
}
