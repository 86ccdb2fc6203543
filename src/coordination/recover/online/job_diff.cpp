#include "coordination/recover/online/job_diff.h"

#include <algorithm>
#include <map>
#include <set>

#include "coordination/recover/json_members.h"
#include "domain/model/jobs/job_json.h"
#include "domain/model/rows.h"

namespace dkron::recover {
namespace {

model::Job definition_of(const model::Job& job) {
  model::Job definition;
  model::read_definition(model::to_definition(job), &definition);
  definition.uid = definition.revision = definition.schedule_revision = definition.version = 0;
  return definition;
}

json::object job_fields(const model::Job& job) {
  std::string text;
  model::append_job(&text, job);
  return json::parse(text).as_object();
}

std::vector<std::string> differing_fields(const model::Job& a, const model::Job& b) {
  json::object left = job_fields(a);
  json::object right = job_fields(b);
  std::set<std::string> names;
  for (const auto& field : left) names.emplace(field.key());
  for (const auto& field : right) names.emplace(field.key());
  std::erase_if(names, [&](const std::string& name) { return left[name] == right[name]; });
  return {names.begin(), names.end()};
}

const JobDifference* find_difference(const JobDiff& diff, const std::string& name) {
  const auto found = std::ranges::lower_bound(diff.differences, name, {}, &JobDifference::name);
  return found != diff.differences.end() && found->name == name ? &*found : nullptr;
}

tl::unexpected<Error> missing_parent(const std::string& job, const std::string& parent) {
  return invalid("job \"" + job + "\" runs after \"" + parent +
                 "\", which the cluster does not have. Merge both. Nothing was merged");
}

// Each job is taken out of `waiting` before its parents are visited, so a cycle ends.
void add_after_parents(const std::string& name, std::map<std::string, model::Job>* waiting,
                       std::vector<model::Job>* ordered) {
  auto entry = waiting->extract(name);
  if (entry.empty()) return;
  for (const std::string& parent : entry.mapped().all_parents())
    add_after_parents(parent, waiting, ordered);
  ordered->push_back(std::move(entry.mapped()));
}

json::object difference_fields(const JobDifference& difference) {
  const char* kind = "changed";
  if (!difference.cluster) kind = "only_on_fenced";
  if (!difference.fenced) kind = "only_on_cluster";
  json::object object{{"name", difference.name},
                      {"difference", kind},
                      {"fields", json::array(difference.fields.begin(), difference.fields.end())}};
  if (difference.fenced) object["fenced"] = job_fields(*difference.fenced);
  if (difference.cluster) object["cluster"] = job_fields(*difference.cluster);
  return object;
}

}  // namespace

std::vector<JobDifference> compare_jobs(const std::vector<model::Job>& fenced,
                                        const std::vector<model::Job>& cluster) {
  std::map<std::string, JobDifference> jobs;
  for (const model::Job& job : fenced) jobs[job.name].fenced = definition_of(job);
  for (const model::Job& job : cluster) jobs[job.name].cluster = definition_of(job);
  std::vector<JobDifference> differences;
  for (auto& [name, job] : jobs) {
    job.name = name;
    if (job.fenced && job.cluster) {
      job.fields = differing_fields(*job.fenced, *job.cluster);
      if (job.fields.empty()) continue;
    }
    differences.push_back(std::move(job));
  }
  return differences;
}

Result<std::vector<model::Job>> select_for_merge(const JobDiff& diff,
                                                 const std::vector<std::string>& names) {
  std::map<std::string, model::Job> waiting;
  for (const std::string& name : names) {
    const JobDifference* found = find_difference(diff, name);
    if (found == nullptr) {
      return fail(ErrorCode::NotFound,
                  "job \"" + name + "\" does not differ between " + diff.fenced_server +
                      " and the cluster, or neither has it. Nothing was merged");
    }
    if (!found->fenced) {
      return fail(ErrorCode::InvalidArgument,
                  diff.fenced_server + " has no job \"" + name +
                      "\". To delete it from the cluster, use `dkron job delete`. Nothing was "
                      "merged");
    }
    waiting[name] = *found->fenced;
  }
  for (const auto& [name, job] : waiting) {
    for (const std::string& parent : job.all_parents()) {
      const JobDifference* found = find_difference(diff, parent);
      if (found == nullptr || found->cluster || waiting.contains(parent)) continue;
      return missing_parent(name, parent);
    }
  }
  std::vector<model::Job> ordered;
  for (const std::string& name : names) add_after_parents(name, &waiting, &ordered);
  return ordered;
}

std::string to_json(const JobDiff& diff) {
  json::array jobs;
  for (const bool is_on_fenced : {true, false}) {
    for (const JobDifference& difference : diff.differences) {
      if (difference.fenced.has_value() == is_on_fenced && jobs.size() < kJobDiffLimit)
        jobs.push_back(difference_fields(difference));
    }
  }
  return json::serialize(json::object{{"server", diff.fenced_server},
                                      {"total", diff.differences.size()},
                                      {"jobs", std::move(jobs)}});
}

}  // namespace dkron::recover
