#include "coordination/recover/online/state_diff.h"

#include <algorithm>
#include <map>
#include <set>

#include "coordination/recover/json_members.h"
#include "domain/model/jobs/job_json.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"

namespace dkron::recover {
namespace {

bool is_job(const state::RowKind& kind) {
  return kind.prefix == "j/";
}

model::Job definition_of(const std::string& row) {
  store::JobDefinition stored;
  stored.ParseFromString(row);
  model::Job definition;
  model::read_definition(stored, &definition);
  definition.uid = definition.revision = definition.schedule_revision = definition.version = 0;
  return definition;
}

json::object job_fields(const std::string& row) {
  std::string text;
  model::append_job(&text, definition_of(row));
  return json::parse(text).as_object();
}

std::vector<std::string> differing_fields(const std::string& a, const std::string& b) {
  json::object left = job_fields(a);
  json::object right = job_fields(b);
  std::set<std::string> names;
  for (const auto& field : left) names.emplace(field.key());
  for (const auto& field : right) names.emplace(field.key());
  std::erase_if(names, [&](const std::string& name) { return left[name] == right[name]; });
  return {names.begin(), names.end()};
}

// A job from release 1.0.0 has been converted on its way, so its bytes may differ.
bool is_same_object(const state::RowKind& kind, const std::string& a, const std::string& b) {
  return kind.content(a) == kind.content(b) || (is_job(kind) && differing_fields(a, b).empty());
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

Result<std::vector<model::Job>> order_jobs(const StateDiff& diff,
                                           std::map<std::string, model::Job> waiting) {
  for (const auto& [name, job] : waiting) {
    for (const std::string& parent : job.all_parents()) {
      const auto found = diff.differences.find("jobs/" + parent);
      if (found != diff.differences.end() && !found->second.cluster && !waiting.contains(parent))
        return missing_parent(name, parent);
    }
  }
  std::vector<model::Job> ordered;
  while (!waiting.empty()) add_after_parents(waiting.begin()->first, &waiting, &ordered);
  return ordered;
}

Result<const Difference*> find_mergeable(const StateDiff& diff, const std::string& id) {
  const auto found = diff.differences.find(id);
  if (found == diff.differences.end()) {
    return fail(ErrorCode::NotFound,
                "\"" + id + "\" is not among the differences between " + diff.fenced_server +
                    " and the cluster; see `dkron recover diff`. Nothing was merged");
  }
  if (found->second.fenced) return &found->second;
  return invalid(diff.fenced_server + " does not have \"" + id +
                 "\", and a merge never deletes anything from the cluster. Nothing was merged");
}

json::object difference_fields(const Difference& difference) {
  const state::RowKind& kind = *difference.kind;
  const auto shown = [&kind](const std::string& row) -> json::value {
    if (is_job(kind)) return job_fields(row);
    return json::string(kind.summary == nullptr ? "" : kind.summary(row));
  };
  const char* side = "changed";
  if (!difference.cluster) side = "only_on_fenced";
  if (!difference.fenced) side = "only_on_cluster";
  json::object object{{"name", difference.name}, {"difference", side}};
  if (!is_job(kind)) {
    object["kind"] = kind.json_name;
  } else if (difference.fenced && difference.cluster) {
    object["fields"] = json::value_from(differing_fields(*difference.fenced, *difference.cluster));
  } else {
    object["fields"] = json::array();
  }
  if (difference.fenced) object["fenced"] = shown(*difference.fenced);
  if (difference.cluster) object["cluster"] = shown(*difference.cluster);
  return object;
}

}  // namespace

StateDiff compare_states(std::string fenced_server, const rpc::ObjectPage& fenced,
                         const rpc::ObjectPage& cluster) {
  StateDiff diff{std::move(fenced_server), fenced.has_only_jobs || cluster.has_only_jobs};
  const auto add = [&diff](const auto& rows, const auto& other_rows, auto side) {
    for (const auto& [key, value] : rows) {
      const state::RowKind* kind = state::find_row_kind(key);
      if (kind == nullptr || kind->content == nullptr) continue;
      if (diff.has_only_jobs && !is_job(*kind)) continue;
      const auto other = other_rows.find(key);
      if (other != other_rows.end() && is_same_object(*kind, value, other->second)) continue;
      Difference& difference = diff.differences[state::object_id(key)];
      difference.kind = kind;
      difference.name = key.substr(kind->prefix.size());
      difference.*side = value;
    }
  };
  add(fenced.rows, cluster.rows, &Difference::fenced);
  add(cluster.rows, fenced.rows, &Difference::cluster);
  return diff;
}

Result<std::vector<MergeStep>> plan_merge(const StateDiff& diff,
                                          const std::vector<std::string>& ids) {
  std::vector<MergeStep> steps;
  std::map<std::string, model::Job> jobs;
  // In this order, policies come before the tokens that need them.
  for (const std::string& id : std::set(ids.begin(), ids.end())) {
    DK_ASSIGN(const Difference* found, find_mergeable(diff, id));
    if (is_job(*found->kind)) {
      jobs[found->name] = definition_of(*found->fenced);
    } else {
      steps.push_back({id, found->kind->copy(found->name, *found->fenced)});
    }
  }
  DK_ASSIGN(auto ordered, order_jobs(diff, std::move(jobs)));
  if (!ordered.empty()) steps.push_back({"the jobs", state::RestoreJobs{std::move(ordered)}});
  return steps;
}

std::string to_json(const StateDiff& diff) {
  struct Listing {
    json::array shown;
    std::size_t total = 0;
  } jobs, objects;
  for (const bool is_on_fenced : {true, false}) {
    for (const auto& [id, difference] : diff.differences) {
      Listing& listing = is_job(*difference.kind) ? jobs : objects;
      if (difference.fenced.has_value() == is_on_fenced && ++listing.total <= kDiffLimit)
        listing.shown.push_back(difference_fields(difference));
    }
  }
  json::object object{
      {"server", diff.fenced_server}, {"total", jobs.total}, {"jobs", std::move(jobs.shown)}};
  if (!diff.has_only_jobs) {
    object["objects_total"] = objects.total;
    object["objects"] = std::move(objects.shown);
  }
  return json::serialize(object);
}

}  // namespace dkron::recover
