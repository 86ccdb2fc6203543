#include "coordination/recover/online/state_diff.h"

#include <algorithm>
#include <map>
#include <set>

#include "coordination/recover/json_members.h"
#include "core/state/restrictions.h"
#include "domain/model/jobs/job_json.h"
#include "domain/model/jobs/job_needs.h"
#include "domain/model/rows.h"
#include "lib/base/random.h"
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
  return json::parse(model::to_json(definition_of(row))).as_object();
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

std::unexpected<Error> missing_parent(const std::string& job, const std::string& parent) {
  return invalid("job \"" + job + "\" runs after \"" + parent +
                 "\", which the cluster does not have. Merge both. Nothing was merged");
}

std::unexpected<Error> hold_without_job(const std::string& job) {
  return invalid("the cluster has no job \"" + job +
                 "\" to hold. Merge the job, which brings its hold. Nothing was merged");
}

bool is_new_job(const StateDiff& diff, const std::string& name) {
  const auto found = diff.differences.find("jobs/" + name);
  return found != diff.differences.end() && !found->second.cluster;
}

MergeStep copy_step(const std::string& id, const Difference& difference) {
  return {id, difference.kind->copy(difference.name, *difference.fenced)};
}

void add_restore_steps(const StateDiff& diff, const std::vector<model::Job>& jobs,
                       std::vector<MergeStep>* steps) {
  std::vector<MergedJob> merged;
  merged.reserve(jobs.size());
  for (const model::Job& job : jobs) merged.push_back({job.name, is_new_job(diff, job.name)});
  for (auto& request : plan_job_restore(merged, diff.job_rows, system_random().next() | 1U)) {
    const bool saves = std::holds_alternative<state::Write>(request);
    steps->push_back({saves ? "the jobs" : "", std::move(request)});
  }
}

// Each job is taken out of `waiting` before its parents are visited, so a cycle ends.
void add_after_parents(const std::string& name, std::map<std::string, model::Job>* waiting,
                       std::vector<model::Job>* ordered) {
  auto entry = waiting->extract(name);
  if (entry.empty()) return;
  for (const std::string& parent : model::prerequisites_of(entry.mapped()))
    add_after_parents(parent, waiting, ordered);
  ordered->push_back(std::move(entry.mapped()));
}

Result<std::vector<model::Job>> order_jobs(const StateDiff& diff,
                                           std::map<std::string, model::Job> waiting) {
  for (const auto& [name, job] : waiting) {
    for (const std::string& parent : model::prerequisites_of(job)) {
      if (is_new_job(diff, parent) && !waiting.contains(parent))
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

Result<rpc::ObjectPage> read_object_page(const store::Reader& state, const std::string& from,
                                         std::size_t limit_bytes, Instant now) {
  if (is_job_rows_key(from)) return read_job_rows(state, from, limit_bytes);
  // Covers the computed fields that a job carries on the wire.
  constexpr std::size_t kJobOverheadBytes = 256;
  rpc::ObjectPage page;
  std::size_t size_bytes = 0;
  const auto add = [&](std::string_view key, std::string_view value) {
    if (size_bytes >= limit_bytes) {
      page.next = key;
      return false;
    }
    size_bytes += key.size() + value.size() + kJobOverheadBytes;
    page.rows.emplace(key, value);
    return true;
  };
  DK_TRY(state::visit_objects(state, from, add));
  if (!page.next.empty()) return page;
  DK_ASSIGN(const auto restrictions, state::list_restrictions(state, now));
  for (const auto& [key, value] : restrictions) {
    if (key >= from && !add(key, value)) break;
  }
  return page;
}

StateDiff compare_states(std::string fenced_server, const rpc::ObjectPage& fenced,
                         const rpc::ObjectPage& cluster) {
  StateDiff diff{std::move(fenced_server)};
  const auto add = [&diff](const auto& rows, const auto& other_rows, auto side) {
    for (const auto& [key, value] : rows) {
      const state::RowKind* kind = state::find_object_kind(key);
      if (kind == nullptr) continue;
      const auto other = other_rows.find(key);
      if (other != other_rows.end() && kind->content(value) == kind->content(other->second))
        continue;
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
  std::optional<MergeStep> last;
  std::map<std::string, model::Job> jobs;
  // In this order, policies come before the tokens that need them.
  const std::set chosen(ids.begin(), ids.end());
  for (const std::string& id : chosen) {
    DK_ASSIGN(const Difference* found, find_mergeable(diff, id));
    if (is_job(*found->kind)) {
      jobs[found->name] = definition_of(*found->fenced);
    } else if (found->kind->prefix == state::kHoldObjects && is_new_job(diff, found->name)) {
      if (!chosen.contains("jobs/" + found->name)) return hold_without_job(found->name);
    } else if (id == "pauses/submissions") {  // No job can be saved after it.
      last = copy_step(id, *found);
    } else {
      steps.push_back(copy_step(id, *found));
    }
  }
  DK_ASSIGN(const auto ordered, order_jobs(diff, std::move(jobs)));
  if (!ordered.empty()) add_restore_steps(diff, ordered, &steps);
  if (last) steps.push_back(std::move(*last));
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
  return json::serialize(json::object{{"server", diff.fenced_server},
                                      {"total", jobs.total},
                                      {"jobs", std::move(jobs.shown)},
                                      {"objects_total", objects.total},
                                      {"objects", std::move(objects.shown)},
                                      {"includes_holds", true}});
}

}  // namespace dkron::recover
