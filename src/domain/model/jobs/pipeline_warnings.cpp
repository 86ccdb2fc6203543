#include "domain/model/jobs/pipeline_warnings.h"

#include <algorithm>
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

// A step looks at fewer jobs than a root, because a pipeline has many of them.
constexpr std::size_t kStepDefaultLookups = 256;

// The roots of a step, or the steps of a root, nearest first.
std::vector<Job> list_jobs_with_defaults(const Job& job, const PipelineLookups& lookups) {
  const bool goes_up = job.is_child();
  const std::size_t limit = goes_up ? kStepDefaultLookups : kSupportedPipelineSteps;
  std::vector<Job> found;
  std::vector<std::string> names;
  std::set<std::string> seen{job.name};
  const auto add_links = [&](const Job& from) {
    for (std::string& name : goes_up ? from.all_parents() : lookups.children(from.name)) {
      if (names.size() < limit && seen.insert(name).second) names.push_back(std::move(name));
    }
  };
  add_links(job);
  for (std::size_t next = 0; next < names.size();) {
    std::optional<Job> other = lookups.find(names[next++]);
    if (!other) continue;
    add_links(*other);
    if (other->is_child() != goes_up && has_input_defaults(*other))
      found.push_back(std::move(*other));
  }
  return found;
}

}  // namespace

bool has_input_defaults(const Job& job) {
  return std::ranges::any_of(
      job.inputs, [](const auto& input) { return input.second.default_value.has_value(); });
}

std::vector<std::string> find_default_notices(const Job& job, const PipelineLookups& lookups) {
  if (!has_input_defaults(job)) return {};
  const std::vector<Job> others = list_jobs_with_defaults(job, lookups);
  std::vector<std::string> notices;
  for (const auto& input : job.inputs) {
    const auto other = std::ranges::find_if(others, [&input](const Job& one) {
      const auto same = one.inputs.find(input.first);
      return input.second.default_value && same != one.inputs.end() && same->second.default_value &&
             same->second.default_value != input.second.default_value;
    });
    if (other == others.end()) continue;
    std::string notice = "the input " + input.first + " has another default in ";
    notice += lookups.is_shown(other->name) ? "job " + other->name : "a hidden job";
    notice += job.is_child() ? " above it" : " below it";
    notices.push_back(notice + "; each keeps its own unless a user gives the input");
  }
  return notices;
}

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
