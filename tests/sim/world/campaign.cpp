#include "world/campaign.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <map>
#include <utility>
#include <vector>

#include "lib/base/text/lists.h"
#include "lib/base/text/numbers.h"
#include "world/known_faults.h"
#include "world/parts.h"
#include "world/properties/properties.h"

namespace dkron::sim::world {
namespace {

using PartNames = std::set<std::string>;

struct Trial {
  PartNames parts;
  Verdict verdict;
  std::string summary;
};

// False if a name is unknown.
bool add_parts(std::string_view list, PartNames* names) {
  return std::ranges::all_of(split_nonempty(list, ','), [names](std::string_view name) {
    names->emplace(name);
    return std::ranges::any_of(all_parts(), [name](const Part& part) { return part.name == name; });
  });
}

Trial try_seed(const Campaign& campaign, std::uint64_t seed) {
  name_simulation(seed, campaign.flags());
  Setup setup = campaign.setup;
  setup.seed = seed;
  if (!campaign.has_only_given_parts) setup.parts = choose_parts(seed, setup.parts);
  for (const std::string& name : campaign.without) setup.parts.erase(name);
  World world(setup);
  world.run();
  const History& history = world.history;
  Trial trial{setup.parts, judge(history), {}};
  trial.summary =
      fmt::format("{}: {} processes, {} requests, {} faults; fingerprint {:016x}",
                  joined(setup.parts, ","), history.processes.size(), history.requests.size(),
                  history.faults.size(), world.stage.time().fingerprint());
  std::string failure;
  for (const auto& [name, example] : trial.verdict.faults) {
    trial.summary += fmt::format("\n  {}: {}", name, example);
    const bool is_known = std::ranges::contains(kKnownFaults, name, &KnownFault::name);
    if (!is_known && !campaign.lists_faults) failure += fmt::format("{}: {}\n", name, example);
  }
  if (campaign.prints_history || !failure.empty()) std::printf("\n%s", describe(history).c_str());
  if (!failure.empty()) fail_simulation(failure + "The parts are " + joined(setup.parts, ","));
  return trial;
}

class Coverage {
 public:
  void add(const Trial& trial) {
    for (const std::string& part : trial.parts) {
      for (const std::string& other : trial.parts) ++pairs_[{part, other}];
    }
    for (const auto& [event, count] : trial.verdict.counts) events_[event] += count;
  }

  std::string describe() const {
    std::string text;
    for (const std::string& event : countable_events())
      text += fmt::format("{:8} {}\n", events_.contains(event) ? events_.at(event) : 0, event);
    std::map<std::uint64_t, std::vector<std::string>> by_count;
    for (const Part& part : all_parts()) {
      for (const Part& other : all_parts()) {
        const std::pair<std::string, std::string> pair(part.name, other.name);
        if (pair.first >= pair.second || !can_combine(pair.first, pair.second)) continue;
        by_count[pairs_.contains(pair) ? pairs_.at(pair) : 0].push_back(pair.first + "+" +
                                                                        pair.second);
      }
    }
    const auto& [fewest, rarest] = *by_count.begin();
    return text + fmt::format("Each pair of parts is in {} to {} seeds. The rarest: {}\n", fewest,
                              by_count.rbegin()->first, joined(rarest, " "));
  }

 private:
  std::map<std::pair<std::string, std::string>, std::uint64_t> pairs_;
  std::map<std::string, std::uint64_t> events_;
};

}  // namespace

bool Campaign::read_flag(std::string_view flag) {
  const std::string_view name = flag.substr(0, flag.find('='));
  const std::string_view value = flag.substr(std::min(name.size() + 1, flag.size()));
  if (flag == "--list-faults") return lists_faults = true;
  if (flag == "--history") return prints_history = true;
  if (name == "--without") return add_parts(value, &without);
  if (name == "--only") has_only_given_parts = true;
  if (name == "--with" || name == "--only") return add_parts(value, &setup.parts);
  if (name != "--cluster-version") return false;
  setup.version = whole_number(value).value_or(0);
  return state::kOldestLiveVersion <= setup.version && setup.version <= state::kMaxClusterVersion;
}

std::string Campaign::flags() const {
  std::string text = "--world";
  if (has_only_given_parts || !setup.parts.empty())
    text += (has_only_given_parts ? " --only=" : " --with=") + joined(setup.parts, ",");
  if (!without.empty()) text += " --without=" + joined(without, ",");
  if (setup.version != Setup().version) text += fmt::format(" --cluster-version={}", setup.version);
  if (setup.length != Setup().length)
    text += fmt::format(" --minutes={}", setup.length / minutes(1));
  return text;
}

std::string simulate_world(const Campaign& campaign, std::uint64_t seed) {
  return try_seed(campaign, seed).summary;
}

void run_campaign(const Campaign& campaign, std::uint64_t first_seed, std::uint64_t seeds) {
  constexpr std::size_t kShownSeeds = 12;
  Coverage coverage;
  std::map<std::string, std::vector<std::string>> found;
  for (std::uint64_t seed = first_seed; seed < first_seed + seeds; ++seed) {
    fmt::print("seed {} ", seed);
    std::fflush(stdout);
    const Trial trial = try_seed(campaign, seed);
    fmt::print("{}\n", trial.summary);
    coverage.add(trial);
    for (const auto& [name, example] : trial.verdict.faults)
      found[name].push_back(std::to_string(seed));
  }
  fmt::print("\n{}", coverage.describe());
  for (auto& [name, list] : found) {
    const std::size_t count = list.size();
    list.resize(std::min(count, kShownSeeds));
    fmt::print("The fault {} is in {} of {} seeds: {}\n", name, count, seeds, joined(list, " "));
  }
}

void find_former_faults(std::uint64_t rarity_limit) {
  // Any change of the product gives the seeds other histories, so the search is generous.
  constexpr std::uint64_t kSeedsPerRarity = 12;
  constexpr state::ClusterVersion kFormerVersion = 11;
  PartNames found;
  for (const FormerFault& fault : kFormerFaults) {
    if (fault.rarity > rarity_limit) continue;
    Campaign campaign{.setup = {.version = kFormerVersion}};
    campaign.has_only_given_parts = campaign.lists_faults = true;
    const bool is_valid = add_parts(fault.parts, &campaign.setup.parts);
    DK_ASSERT(is_valid);
    for (std::uint64_t seed = 1; !found.contains(std::string(fault.name)); ++seed) {
      if (seed > fault.rarity * kSeedsPerRarity)
        fail_simulation(fmt::format("the world no longer finds the fault {}", fault.name));
      for (const auto& [name, example] : try_seed(campaign, seed).verdict.faults) {
        if (found.insert(name).second)
          fmt::print("{}: {}\n", name, repeat_command(seed, campaign.flags()));
      }
    }
  }
}

}  // namespace dkron::sim::world
