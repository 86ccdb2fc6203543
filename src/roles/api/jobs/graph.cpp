// The jobs that run behind each other, around one of them.
//
// Dkron differs: the original has no such thing.
#include <algorithm>
#include <deque>
#include <map>

#include "core/state/views.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/jobs/routes.h"

namespace dkron::api {
namespace {

constexpr std::size_t kJobLimit = 10'000;  // Of one answer.

void append_node(JsonWriter& json, const model::Job& job) {
  json.begin_object();
  json.field("name", job.name);
  json.field("displayname", job.displayname);
  json.field("parent_job", job.parent_job);
  if (!job.parents.empty()) {
    json.field("parents", job.parents);
    json.field("parents_needed", job.parents_needed.empty() ? "all" : job.parents_needed);
  }
  json.field("on_parent", job.on_parent.empty() ? "success" : job.on_parent);
  json.field("status", job.status);
  json.field("disabled", job.disabled).end();
}

using Jobs = std::map<std::string, model::Job>;

// Reads the jobs of those names and all that `relatives` leads to, as many as fit into `jobs`.
// A job that the caller cannot read is left out, and nothing is reached through it.
Result<void> collect(const store::Reader& reader, const auth::Grant& grant,
                     std::deque<std::string> names,
                     std::vector<std::string> (*relatives)(const model::Job&), Jobs* jobs) {
  for (; !names.empty() && jobs->size() < kJobLimit; names.pop_front()) {
    const auto is_hidden = [&grant](const std::string& name) {
      return !grant.allows(auth::Capability::Read, name);
    };
    if (jobs->count(names.front()) != 0 || is_hidden(names.front())) continue;
    auto job = state::find_job(reader, names.front());
    if (!job) return fail(job.error());
    if (!*job) continue;
    if (is_hidden((*job)->parent_job)) (*job)->parent_job.clear();
    std::erase_if((*job)->parents, is_hidden);
    const auto next = relatives(**job);
    names.insert(names.end(), next.begin(), next.end());
    jobs->emplace(names.front(), std::move(**job));
  }
  return {};
}

std::vector<std::string> parents_in(const Jobs& jobs, const model::Job& job) {
  std::vector<std::string> parents = job.all_parents();
  parents.erase(std::remove_if(parents.begin(), parents.end(),
                               [&jobs](const auto& name) { return jobs.count(name) == 0; }),
                parents.end());
  return parents;
}

// Each behind the last of its parents.
void append_ordered(JsonWriter& json, const Jobs& jobs) {
  std::map<std::string, std::size_t> awaited;
  std::deque<std::string> ready;
  for (const auto& [name, job] : jobs) {
    awaited[name] = parents_in(jobs, job).size();
    if (awaited[name] == 0) ready.push_back(name);
  }
  for (; !ready.empty(); ready.pop_front()) {
    const model::Job& job = jobs.at(ready.front());
    append_node(json, job);
    for (const std::string& child : job.dependent_jobs) {
      const auto found = awaited.find(child);
      if (found != awaited.end() && found->second > 0 && --found->second == 0)
        ready.push_back(child);
    }
  }
}

Reply get_job_graph(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto job, state::require_job(services.store.reader(), exchange->parameter(0)));
  const store::Reader& reader = services.store.reader();
  const auth::Grant grant(exchange->grant().shared_principal());
  Jobs ancestors;
  DK_TRY(collect(
      reader, grant, {job.name}, [](const model::Job& j) { return j.all_parents(); }, &ancestors));
  std::deque<std::string> roots;
  for (const auto& [name, ancestor] : ancestors) {
    if (parents_in(ancestors, ancestor).empty()) roots.push_back(name);
  }
  Jobs family;
  DK_TRY(collect(
      reader, grant, std::move(roots), [](const model::Job& j) { return j.dependent_jobs; },
      &family));
  if (family.empty()) family.emplace(job.name, job);  // A path rule granted only this route.
  auto json = JsonWriter::object();
  json.key("jobs").begin_array();
  append_ordered(json, family);
  const bool is_cut = family.size() >= kJobLimit || ancestors.size() >= kJobLimit;
  return Response::json(200, json.end().field("is_cut", is_cut).take());
}

}  // namespace

void add_graph_routes(Router& router, const Services& services) {
  router.add(net::Method::Get, "/v1/jobs/:job/graph", auth::on_job(auth::Capability::Read),
             worker_handler(services, get_job_graph));
}

}  // namespace dkron::api
