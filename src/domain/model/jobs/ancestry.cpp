#include "domain/model/jobs/ancestry.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "lib/base/try.h"

namespace dkron::model {
namespace {

// The sets take memory in proportion to its square.
constexpr std::size_t kRememberedJobsLimit = 8'192;
constexpr std::size_t kJobsPerWord = 64;

std::uint64_t job_bit(std::size_t number) {
  return std::uint64_t{1} << (number % kJobsPerWord);
}

void add_job_set(const std::vector<std::uint64_t>& added, std::vector<std::uint64_t>* set) {
  if (set->size() < added.size()) set->resize(added.size());
  std::ranges::transform(added, *set, set->begin(), std::bit_or());
}

std::size_t job_set_size(const std::vector<std::uint64_t>& set) {
  std::size_t size = 0;
  for (const std::uint64_t word : set) size += static_cast<std::size_t>(std::popcount(word));
  return size;
}

}  // namespace

Result<Ancestry::Findings> Ancestry::check(const std::string& job, const Names& parents,
                                           const FindParents& find) {
  if (parents.empty()) return Findings{};
  if (nodes_.size() > kRememberedJobsLimit) *this = {};
  Numbers numbers;
  numbers.reserve(parents.size());
  for (const std::string& parent : parents) numbers.push_back(number_of(parent));
  DK_ASSIGN(const auto usual, compare_lineages(number_of(job), numbers, find));
  if (usual) return *usual;
  return search(number_of(job), numbers, find);
}

void Ancestry::note_saved(const std::string& job, const Names& parents) {
  const auto found = numbers_.find(job);
  if (found == numbers_.end()) return;
  const Node& node = nodes_[found->second];
  const auto name_of = [this](std::size_t number) -> const std::string& {
    return nodes_[number].name;
  };
  if (!node.exists || !std::ranges::equal(node.parents, parents, {}, name_of)) forget(job);
}

void Ancestry::forget(const std::string& job) {
  const auto found = numbers_.find(job);
  if (found == numbers_.end() || !nodes_[found->second].is_read) return;
  nodes_[found->second] = {job};
  for (Node& node : nodes_) node.lineage.clear();
}

std::size_t Ancestry::number_of(const std::string& job) {
  const auto [found, is_new] = numbers_.try_emplace(job, nodes_.size());
  if (is_new) nodes_.push_back({job});
  return found->second;
}

Result<void> Ancestry::read(Node* node, const FindParents& find) {
  if (node->is_read) return {};
  DK_ASSIGN(const auto parents, find(node->name));
  node->is_read = true;
  node->exists = parents.has_value();
  if (!parents) return {};
  node->parents.reserve(parents->size());
  for (const std::string& parent : *parents) node->parents.push_back(number_of(parent));
  return {};
}

// The budget also limits the depth of the recursion, and ends it in a cycle.
Result<bool> Ancestry::collect_lineage(std::size_t job, const FindParents& find,
                                       std::size_t* budget) {
  Node& node = nodes_[job];
  if (!node.lineage.empty()) return true;
  if (*budget == 0) return false;
  --*budget;
  DK_TRY(read(&node, find));
  JobSet lineage(job / kJobsPerWord + 1);
  lineage.back() = job_bit(job);
  node.lacks_ancestor = !node.exists;
  for (const std::size_t number : node.parents) {
    const Node& parent = nodes_[number];
    if (parent.lineage.empty()) {
      DK_ASSIGN(const bool is_complete, collect_lineage(number, find, budget));
      if (!is_complete) return false;
    }
    add_job_set(parent.lineage, &lineage);
    node.lacks_ancestor |= parent.lacks_ancestor;
  }
  node.lineage = std::move(lineage);
  return true;
}

Result<std::optional<Ancestry::Findings>> Ancestry::compare_lineages(std::size_t job,
                                                                     const Numbers& parents,
                                                                     const FindParents& find) {
  Findings findings;
  JobSet all(job / kJobsPerWord + 1);
  JobSet common;
  std::size_t budget = kAncestorsLimit;
  for (const std::size_t number : parents) {
    DK_ASSIGN(const bool is_complete, collect_lineage(number, find, &budget));
    const Node& parent = nodes_[number];
    if (!is_complete || !parent.exists || std::ranges::count(parents, number) > 1)
      return std::nullopt;
    add_job_set(parent.lineage, &all);
    if (common.empty()) common = parent.lineage;
    common.resize(parent.lineage.size());
    std::ranges::transform(parent.lineage, common, common.begin(), std::bit_and());
    findings.lacks_ancestor |= parent.lacks_ancestor;
  }
  if ((all[job / kJobsPerWord] & job_bit(job)) != 0 || job_set_size(all) > kAncestorsLimit)
    return std::nullopt;
  findings.has_common_ancestor = job_set_size(common) > 0;
  return findings;
}

// Replicated logs depend on the order of this search: it decides which fault is reported, with
// which path, and whether a job that is just above the limit is accepted.
Result<Ancestry::Findings> Ancestry::search(std::size_t job, const Numbers& parents,
                                            const FindParents& find) {
  struct Visit {
    std::size_t child = 0;    // By which it was first reached.
    std::size_t round = 0;    // The last one that reached it. There is one for each parent.
    std::size_t parents = 0;  // That it is an ancestor of.
  };
  std::vector<Visit> visits;
  std::size_t ancestors = 0;
  std::size_t round = 0;
  Numbers open;
  Findings findings;
  const auto reach = [&](std::size_t number, std::size_t child) {
    if (visits.size() <= number) visits.resize(nodes_.size());
    Visit& visit = visits[number];
    if (visit.round == 0) {
      visit.child = child;
      ++ancestors;
    }
    if (std::exchange(visit.round, round) != round) open.push_back(number);
  };
  for (const std::size_t parent : parents) {
    DK_TRY(read(&nodes_[parent], find));
    if (!nodes_[parent].exists) return Findings{.lacks_parent = true};
    const bool is_repeated = std::ranges::count(parents, parent) > 1;
    ++round;
    open.clear();
    reach(parent, job);
    for (std::size_t i = 0; i < open.size(); ++i) {
      Node& node = nodes_[open[i]];
      DK_TRY(read(&node, find));
      findings.lacks_ancestor |= !node.exists;
      if (!is_repeated && ++visits[open[i]].parents == parents.size())
        findings.has_common_ancestor = true;
      for (const std::size_t next : node.parents) {
        if (next != job && ancestors <= kAncestorsLimit) {
          reach(next, open[i]);
          continue;
        }
        Names path{nodes_[next].name};
        for (std::size_t child = open[i]; child != job; child = visits[child].child)
          path.push_back(nodes_[child].name);
        path.push_back(nodes_[job].name);
        return Findings{.cycle = Names(path.rbegin(), path.rend())};
      }
    }
  }
  return findings;
}

}  // namespace dkron::model
