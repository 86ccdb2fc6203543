#include "roles/leader/incidents/grouping.h"

#include <algorithm>
#include <tuple>

#include "lib/base/assert.h"
#include "lib/base/checksum.h"

namespace dkron::leader {
namespace {

bool is_open_in(const ProblemGroups& groups, const std::string& key) {
  const auto group = groups.find(key);
  return group != groups.end() && group->second.open != nullptr;
}

// What the shared incident has already reported stays there, even if there is room again.
void merge_overflow(std::size_t limit, ProblemGroups* groups) {
  const auto is_of_job = [](const auto& entry) { return entry.first.starts_with(kJobIncident); };
  auto count = static_cast<std::size_t>(std::ranges::count_if(*groups, [&](const auto& entry) {
    return is_of_job(entry) && entry.second.open != nullptr;
  }));
  ProblemGroup& overflow = (*groups)[std::string(kOverflowIncident)];
  const auto is_in_overflow = [&overflow](const Problem* problem) {
    return overflow.open != nullptr && is_reported(*problem, *overflow.open);
  };
  for (auto& entry : *groups) {
    ProblemGroup& group = entry.second;
    if (!is_of_job(entry) || group.open != nullptr) continue;
    const bool stays = std::ranges::all_of(group.audible, is_in_overflow) &&
                       std::ranges::all_of(group.muted, is_in_overflow);
    if (!stays && (group.audible.empty() || count++ < limit)) continue;
    overflow.audible.insert(overflow.audible.end(), group.audible.begin(), group.audible.end());
    overflow.muted.insert(overflow.muted.end(), group.muted.begin(), group.muted.end());
    group = {};
  }
}

}  // namespace

std::uint64_t identity_of(const Problem& problem) {
  if (problem.kind == Problem::Kind::Owed && problem.is_effect) return 0;
  return checksum64(problem.job.name + " " + std::to_string(std::size_t(problem.kind)) +
                    problem.unstarted_step);
}

bool is_reported(const Problem& problem, const store::Incident& incident) {
  if (problem.onset_ns > incident.newest_onset_ns()) return false;
  const std::uint64_t identity = identity_of(problem);
  return identity == 0 || incident.reported_size() >= kReportedProblemsLimit ||
         std::ranges::binary_search(incident.reported(), identity);
}

std::vector<KeyedProblem> assign_keys(const ProblemRefs& problems) {
  std::map<std::string_view, const std::string*> causes;  // By family.
  for (const Problem* problem : problems) {
    if (problem->kind != Problem::Kind::Owed || problem->is_effect) continue;
    DK_ASSERT(!problem->families.empty());
    const std::string*& cause = causes[problem->families.front()];
    if (cause == nullptr || problem->key == problem->families.front()) cause = &problem->key;
  }
  std::vector<KeyedProblem> keyed;
  keyed.reserve(problems.size());
  for (const Problem* problem : problems) {
    const auto cause = problem->is_effect ? causes.find(problem->families.front()) : causes.end();
    const bool has_cause = cause != causes.end();
    keyed.push_back({problem, has_cause ? cause->second : &problem->key, has_cause});
  }
  return keyed;
}

void group_problems(const alerts::Destination& destination, const alerts::SilenceSet& silences,
                    const std::vector<KeyedProblem>& problems, std::size_t jobs_limit,
                    ProblemGroups* groups) {
  for (const auto& [problem, key, _] : problems) {
    if (!destination.wants(problem->job, problem->event, problem->severity)) continue;
    const auto list = problem->is_unconfirmed || silences.mutes(problem->job.name)
                          ? &ProblemGroup::muted
                          : &ProblemGroup::audible;
    ((*groups)[*key].*list).push_back(problem);
    for (const std::string& family : problem->families) {
      if (family != *key && is_open_in(*groups, family))
        ((*groups)[family].*list).push_back(problem);
    }
  }
  merge_overflow(jobs_limit, groups);
  for (auto& [key, group] : *groups) {
    std::ranges::stable_sort(group.audible, std::greater(), [](const Problem* problem) {
      return std::tuple(problem->severity, problem->kind == Problem::Kind::Finding,
                        !problem->is_effect);
    });
  }
}

}  // namespace dkron::leader
