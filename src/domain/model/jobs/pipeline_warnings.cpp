#include "domain/model/jobs/pipeline_warnings.h"

#include <set>
#include <utility>

namespace dkron::model {
namespace {

constexpr std::size_t kSupportedDependencies = 64'000;

std::string oversize_text(std::size_t limit, const char* what) {
  return "its pipeline has more than " + std::to_string(limit) + " " + what +
         ", so its runs can delay other jobs; split it";
}

// The parent through which a failure can block this `always` job. Once the lookups are used up,
// the remaining jobs count as running in any case.
std::optional<std::string> find_blockable_parent(const Job& job, const FindDefinition& find,
                                                 std::size_t* lookups_left) {
  const auto is_blockable = [&](const std::string& name) {
    if (*lookups_left == 0) return false;
    --*lookups_left;
    const std::optional<Job> parent = find(name);
    if (!parent || !parent->is_child()) return false;
    if (parent->on_parent == "always")
      return find_blockable_parent(*parent, find, lookups_left).has_value();
    return parent->on_parent.empty() || parent->on_parent == "success";
  };
  const bool needs_any = job.parents_needed == "any";
  std::optional<std::string> found;
  for (const std::string& name : job.all_parents()) {
    if (is_blockable(name)) {
      found = name;
      if (!needs_any) break;
    } else if (needs_any) {
      return std::nullopt;
    }
  }
  return found;
}

}  // namespace

std::optional<std::string> find_blocking_warning(const Job& job, const FindDefinition& find) {
  if (job.on_parent != "always") return std::nullopt;
  std::size_t lookups_left = Job::kParentsLimit;
  const auto parent = find_blockable_parent(job, find, &lookups_left);
  if (!parent) return std::nullopt;
  return "with on_parent \"always\", it can be blocked: it does not run if a job above " + *parent +
         " fails; use \"finally\" to run it in any case";
}

std::optional<std::string> find_deadline_warning(const Job& job, const FindDefinition& find) {
  if (job.finish_by.empty() || !job.is_child()) return std::nullopt;
  std::set<std::string> seen;
  for (std::vector<std::string> open = job.all_parents(); !open.empty();) {
    const auto [name, is_new] = seen.insert(open.back());
    open.pop_back();
    if (!is_new) continue;
    const auto above = seen.size() <= Job::kParentsLimit ? find(*name) : std::nullopt;
    if (!above || (!above->is_child() && above->schedule != "@manually")) return std::nullopt;
    for (std::string& parent : above->all_parents()) open.push_back(std::move(parent));
  }
  return "finish_by has no effect, because no job above it has a schedule";
}

std::optional<std::string> find_size_warning(const std::string& root,
                                             const ListChildren& children) {
  std::set<std::string> seen{root};
  std::size_t dependencies = 0;
  for (std::vector<std::string> open{root}; !open.empty();) {
    std::vector<std::string> below = children(open.back());
    open.pop_back();
    for (std::string& name : below) {
      if (seen.insert(name).second) open.push_back(std::move(name));
      if (seen.size() > kSupportedPipelineSteps)
        return oversize_text(kSupportedPipelineSteps, "steps");
      if (++dependencies > kSupportedDependencies)
        return oversize_text(kSupportedDependencies, "dependencies");
    }
  }
  return std::nullopt;
}

}  // namespace dkron::model
