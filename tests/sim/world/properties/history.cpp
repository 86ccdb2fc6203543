#include "world/properties/history.h"

#include <algorithm>

#include "lib/base/assert.h"

namespace dkron::sim::world {
namespace {

constexpr const char* kNodeSeparator = "__";

bool creates_work(const Request& request) {
  return request.answer != Request::Answer::Refused &&
         (request.intent == Request::Intent::Trigger ||
          request.intent == Request::Intent::Backfill);
}

}  // namespace

const Job& History::job(const std::string& name) const {
  const auto found = std::ranges::find(jobs, name, &Job::name);
  DK_ASSERT(found != jobs.end());
  return *found;
}

std::vector<const Job*> History::family_of(const std::string& root) const {
  std::vector<const Job*> family;
  for (const Job& one : jobs) {
    if (one.root == root) family.push_back(&one);
  }
  return family;
}

std::set<std::string> History::ancestors_of(const Job& step) const {
  std::set<std::string> names(step.parents.begin(), step.parents.end());
  for (const std::string& parent : step.parents) names.merge(ancestors_of(job(parent)));
  return names;
}

bool History::has_children(const std::string& name) const {
  return std::ranges::any_of(
      jobs, [&name](const Job& other) { return std::ranges::contains(other.parents, name); });
}

std::vector<Work> History::works_of(const std::string& root) const {
  std::vector<Work> works;
  const Duration period = job(root).period;
  for (Instant time = begin; period > Duration(0) && time < end; time = time + period)
    works.push_back({time, root});
  for (const Request& request : requests) {
    if (creates_work(request) && request.job == root)
      works.insert(works.end(), request.works.begin(), request.works.end());
  }
  return works;
}

const Request* History::find_origin(const Work& work) const {
  const auto found = std::ranges::find_if(requests, [&work](const Request& request) {
    return creates_work(request) && std::ranges::contains(request.works, work);
  });
  return found == requests.end() ? nullptr : &*found;
}

// The entry of a triggered run has the run's number as its time.
bool History::is_listed_in(const Owed& entry, const Work& work) const {
  if (entry.root != work.root || entry.is_manual == work.order.empty()) return false;
  const auto covers = [&entry](Instant time) { return entry.first <= time && time <= entry.last; };
  if (!entry.is_manual) return covers(work.time);
  const Request* origin = find_origin(work);
  return (origin != nullptr && covers(Instant::from_unix_nanos(origin->run))) ||
         std::ranges::any_of(processes_of(work, work.root),
                             [&](const Process* process) { return covers(process->launched()); });
}

std::vector<const Process*> History::processes_of(const Work& work, const std::string& name) const {
  std::vector<const Process*> found;
  for (const Process& process : processes) {
    if (process.work == work && (name.empty() || process.job == name)) found.push_back(&process);
  }
  return found;
}

std::vector<const Request*> History::requests_about(const Work& work) const {
  std::vector<const Request*> found;
  for (const Request& request : requests) {
    if (request.answer != Request::Answer::Refused && std::ranges::contains(request.works, work))
      found.push_back(&request);
  }
  return found;
}

bool History::has_request(const Work& work, Request::Intent intent, Instant until) const {
  return std::ranges::any_of(requests_about(work), [&](const Request* request) {
    return request->intent == intent && request->sent <= until;
  });
}

const Request* History::find_mark(const Work& work, const std::string& name, Instant until) const {
  const Request* latest = nullptr;
  for (const Request* request : requests_about(work)) {
    if (request->intent == Request::Intent::Mark && request->job == name && request->sent <= until)
      latest = request;
  }
  return latest;
}

bool History::is_done(const Work& work, const Job& step, Instant at) const {
  const std::set<std::string> above =
      step.when == Job::When::Finally ? ancestors_of(step) : std::set<std::string>();
  std::map<std::string, std::size_t> successes;
  for (const Process* process : processes_of(work)) {
    if (process->started > at) break;
    if (above.contains(process->job)) successes.clear();
    if (process->job == step.name)
      successes[step.part_on(process->node)] += process->has_succeeded() && process->ended <= at;
  }
  return !successes.empty() && std::ranges::all_of(successes, [&step](const auto& part) {
    return part.second >= step.runs_per_node();
  });
}

std::size_t History::count_finished_parents(const Work& work, const Job& step, Instant at) const {
  return static_cast<std::size_t>(std::ranges::count_if(step.parents, [&](const std::string& name) {
    return is_done_or_marked(work, job(name), at);
  }));
}

bool History::is_done_or_marked(const Work& work, const Job& step, Instant at) const {
  return is_done(work, step, at) || find_mark(work, step.name, at) != nullptr;
}

std::set<std::string> History::open_incidents(Instant at) const {
  std::set<std::string> keys;
  for (const IncidentMessage& message : messages) {
    if (message.at > at) break;
    if (message.is_resolved) {
      keys.erase(message.key);
    } else {
      keys.insert(message.key);
    }
  }
  return keys;
}

std::string value_name(const Job& job, const std::string& node) {
  return job.nodes == Job::Nodes::AllAgents ? job.name + kNodeSeparator + node : job.name;
}

std::string producer_of(const std::string& name) {
  return name.substr(0, name.find(kNodeSeparator));
}

}  // namespace dkron::sim::world
