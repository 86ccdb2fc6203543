// The verdict, and properties 1, 8 and 9: attempts and writes, incidents, and the advice.
#include "world/properties/properties.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "lib/base/assert.h"

namespace dkron::sim::world {

bool Verdict::excuses(const History& history, const Suspicion& suspicion) {
  const auto exception = find_exception(history, suspicion);
  if (exception) ++counts["exception: " + std::string(*exception)];
  return exception.has_value();
}

Verdict judge(const History& history) {
  DK_ASSERT(!history.views.empty() && history.views.back().moment == View::Moment::End);
  Verdict verdict;
  for (const auto check : {check_attempts, check_writes, check_outcomes, check_repeats,
                           check_undone_work, check_closed_work, check_steps, check_limits,
                           check_reasons, check_doubt, check_incidents, check_advice})
    check(history, &verdict);
  return verdict;
}

std::vector<std::string> countable_events() {
  std::vector<std::string> names;
  for (const std::string_view name : simulated_exceptions())
    names.push_back("exception: " + std::string(name));
  for (const std::string_view name : known_reasons())
    names.push_back("reason: " + std::string(name));
  return names;
}

void check_attempts(const History& history, Verdict* verdict) {
  std::set<std::tuple<std::string, std::int64_t, std::uint32_t, std::string>> started;
  for (const Process& process : history.processes) {
    const Job& job = history.job(process.job);
    if (started.emplace(job.name, process.run, process.attempt, job.part_on(process.node)).second)
      continue;
    if (!verdict->excuses(history, {Suspicion::Kind::Repeat, &process, &process}))
      verdict->add("restarts-attempt", describe(process));
  }
}

void check_writes(const History& history, Verdict* verdict) {
  const View& end = history.views.back();
  for (const Request& request : history.requests) {
    const bool is_refused = request.answer == Request::Answer::Refused;
    if (request.intent == Request::Intent::Trigger && is_refused &&
        !history.processes_of(request.works.front()).empty())
      verdict->add("applies-refused-write", describe(request));
    if (request.intent != Request::Intent::Save) continue;
    if (is_refused && end.jobs.contains(request.job))
      verdict->add("applies-refused-write", describe(request));
    if (request.is_accepted() && !end.jobs.contains(request.job) &&
        !verdict->excuses(history, {.kind = Suspicion::Kind::Loss, .request = &request}))
      verdict->add("loses-write", describe(request));
  }
}

// An incident of the cluster covers the work of any job.
std::vector<std::string> list_needless_incidents(const History& history, const View& view) {
  std::vector<std::string> keys;
  for (const std::string& key : history.open_incidents(view.at)) {
    const auto explains = [&](const ShownRun& row) {
      return !row.job.empty() &&
             (!key.contains("/job/") || key.ends_with("/job/" + history.job(row.job).root));
    };
    if (view.owed.empty() && std::ranges::none_of(view.problems, explains)) keys.push_back(key);
  }
  return keys;
}

void check_incidents(const History& history, Verdict* verdict) {
  if (!history.has_receiver) return;
  for (const View& view : history.views) {
    const std::set<std::string> open = history.open_incidents(view.at);
    if (view.moment == View::Moment::Rest && !view.owed.empty() && open.empty())
      verdict->add("tells-nobody", describe(view.owed.front()));
    if (view.moment != View::Moment::End) continue;
    for (const std::string& key : list_needless_incidents(history, view))
      verdict->add("leaves-incident-open", key);
  }
}

void check_advice(const History& history, Verdict* verdict) {
  if (const View& end = history.views.back(); !end.owed.empty())
    verdict->add("list-stays", describe(end.owed.front()));
  // Once, it can lose a race with the cluster's own work.
  std::set<std::string> refused;
  for (const Request& request : history.requests) {
    if (!request.is_advised || request.status / 100 != 4) continue;
    if (!refused.insert(request.target + request.body).second)
      verdict->add(request.intent == Request::Intent::Mark ? "refuses-mark" : "refuses-advice",
                   describe(request));
  }
  for (const View& view : history.views) {
    if (view.says_all_is_well && !view.owed.empty())
      verdict->add("hides-owed-work", describe(view.owed.front()));
    std::set<std::int64_t> runs;
    for (const ShownRun& row : view.problems) {
      if (row.pipeline_run != 0 && !runs.insert(row.pipeline_run).second)
        verdict->add("scatters-advice", "one pipeline run has a second row, for " + row.job);
    }
  }
}

}  // namespace dkron::sim::world
