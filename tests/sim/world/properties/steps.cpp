// Property 5: a step starts after its parents, with its own time and inputs, and with their values.
#include <algorithm>

#include "world/properties/properties.h"

namespace dkron::sim::world {
namespace {

// Whether a process or a mark of the same work has given that value by now.
bool is_genuine(const History& history, const Process& process, const Values::value_type& value) {
  const std::string producer = producer_of(value.first);
  const Job& job = history.job(process.job);
  const bool needs_success = job.when == Job::When::Success && !job.follows_each_parent;
  const auto has_produced = [&](const Process* one) {
    return std::ranges::contains(one->produced, value) && one->ended <= process.started &&
           (one->has_succeeded() || !needs_success);
  };
  const auto has_marked = [&](const Request* request) {
    return request->sent <= process.started && std::ranges::contains(request->values, value);
  };
  return std::ranges::any_of(history.processes_of(process.work, producer), has_produced) ||
         std::ranges::any_of(history.requests_about(process.work), has_marked);
}

bool has_value_of(const Process& process, const std::string& job) {
  return std::ranges::any_of(process.received,
                             [&job](const auto& value) { return producer_of(value.first) == job; });
}

// Those that must have succeeded before it.
std::set<std::string> needed_steps(const History& history, const Process& process) {
  const Job& job = history.job(process.job);
  if (!job.follows_each_parent) return history.ancestors_of(job);
  Job followed = job;
  std::erase_if(followed.parents, [&](const std::string& name) {
    return !has_value_of(process, name) ||
           !history.is_done_or_marked(process.work, history.job(name), process.started);
  });
  return history.ancestors_of(followed.parents.empty() ? job : followed);
}

void check_regular_step(const History& history, const Process& process, Verdict* verdict) {
  for (const std::string& name : needed_steps(history, process)) {
    const std::string example = describe(process) + "\nneeds " + name;
    // A repeat on several nodes may fail on one that the first run did not have.
    const bool has_turn =
        history.is_done_or_marked(process.work, history.job(name), process.started) ||
        history.has_request(process.work, Request::Intent::Repeat);
    if (!has_turn) verdict->add("starts-before-parent", example);
    if (has_turn && !has_value_of(process, name)) verdict->add("lacks-values", example);
  }
}

void check_cleanup(const History& history, const Process& process, Verdict* verdict) {
  if (history.has_request(process.work, Request::Intent::Repeat)) return;  // Two runs of one time.
  const std::set<std::string> above = history.ancestors_of(history.job(process.job));
  for (const Process* other : history.processes_of(process.work)) {
    const bool is_running =
        other->launched() < process.launched() && other->ended > process.started;
    if (above.contains(other->job) && is_running &&
        !verdict->excuses(history, {Suspicion::Kind::Overlap, other, &process}))
      verdict->add("cleans-up-early", describe(process) + "\nduring " + describe(*other));
  }
}

}  // namespace

void check_steps(const History& history, Verdict* verdict) {
  for (const Process& process : history.processes) {
    const Job& job = history.job(process.job);
    if (!std::ranges::contains(history.works_of(job.root), process.work) ||
        process.started < process.work.time) {
      verdict->add("lacks-time-or-inputs", describe(process));
      continue;
    }
    for (const auto& value : process.received) {
      if (!is_genuine(history, process, value))
        verdict->add("gets-wrong-value", describe(process) + "\nin " + value.first);
    }
    if (job.when == Job::When::Success) check_regular_step(history, process, verdict);
    if (job.when == Job::When::Finally) check_cleanup(history, process, verdict);
  }
}

}  // namespace dkron::sim::world
