// Property 3: no success repeats, unless a user has named it or an exception applies.
#include <algorithm>
#include <cstddef>
#include <utility>

#include "world/properties/properties.h"

namespace dkron::sim::world {
namespace {

bool is_repair(const Request& request) {
  return request.intent == Request::Intent::Finish || request.intent == Request::Intent::Consent ||
         request.intent == Request::Intent::Mark;
}

class RepeatCheck {
 public:
  RepeatCheck(const History& history, const Process& earlier, const Process& later)
      : history_(history), earlier_(earlier), later_(later), job_(history.job(later.job)) {
    for (const Request* request : history.requests_about(later.work)) {
      if (is_repair(*request) && earlier.started <= request->sent && request->sent <= later.started)
        repairs_.push_back(request);
    }
  }

  bool is_wanted() const { return follows_repair_above() || has_consent_for_all_parts(); }

  std::string fault_name() const {
    if (!repairs_.empty()) return job_.has_parts() ? "repair-repeats-part" : "repair-repeats";
    if (later_.attempt > 1) return "restarts-retry";
    return job_.is_root() ? "restarts-time" : "restarts-step";
  }

 private:
  // A cleanup or a failure handler runs again when a step above it is repaired.
  bool follows_repair_above() const {
    if (job_.when == Job::When::Success) return false;
    const std::set<std::string> above = history_.ancestors_of(job_);
    const auto has_started_since = [&](const Process* process) {
      return above.contains(process->job) && earlier_.launched() <= process->started &&
             process->started <= later_.started;
    };
    const auto was_undone = [&](const std::string& name) {
      return !history_.is_done_or_marked(later_.work, history_.job(name), earlier_.started);
    };
    const auto marks_above = [&](const Request* request) { return above.contains(request->job); };
    return std::ranges::any_of(history_.processes_of(later_.work), has_started_since) ||
           std::ranges::any_of(repairs_, marks_above) ||
           (!repairs_.empty() && std::ranges::any_of(above, was_undone));
  }

  // A mark is for a whole step. If only some parts are done, and the cluster cannot know which, a
  // user has no choice but to consent to all.
  bool has_consent_for_all_parts() const {
    const auto processes = history_.processes_of(later_.work, job_.name);
    const auto covers_later = [&](const Request* request) {
      const auto follows_it = [&](const Process* process) {
        return request->sent <= process->started && process->started <= later_.started &&
               job_.part_on(process->node) == job_.part_on(later_.node) &&
               (process->has_succeeded() || process == &later_);
      };
      return request->intent == Request::Intent::Consent && request->sent <= later_.started &&
             !history_.is_done(later_.work, job_, request->sent) &&
             std::cmp_less_equal(std::ranges::count_if(processes, follows_it),
                                 job_.runs_per_node());
    };
    return job_.has_parts() &&
           std::ranges::any_of(history_.requests_about(later_.work), covers_later);
  }

  const History& history_;
  const Process& earlier_;
  const Process& later_;
  const Job& job_;
  std::vector<const Request*> repairs_;  // Between the two starts.
};

std::size_t count_named_repeats(const History& history, const Process& process) {
  return static_cast<std::size_t>(
      std::ranges::count_if(history.requests_about(process.work), [&](const Request* request) {
        return request->intent == Request::Intent::Repeat && request->sent <= process.started;
      }));
}

void check_against_mark(const History& history, const Process& process, Verdict* verdict) {
  const Request* mark = history.find_mark(process.work, process.job, process.launched());
  if (mark == nullptr || !mark->is_accepted() || mark->answered >= process.launched() ||
      history.job(process.job).when != Job::When::Success ||
      count_named_repeats(history, process) > 0)
    return;
  if (!verdict->excuses(history, {.kind = Suspicion::Kind::Loss, .request = mark}))
    verdict->add("repeats-marked-work", describe(process));
}

}  // namespace

// The later process counts however it ends, because it must not have started.
void check_repeats(const History& history, Verdict* verdict) {
  struct Successes {
    const Process* latest = nullptr;
    std::size_t count = 0;  // Without those that are wanted again, or that an exception explains.
  };
  std::map<Work, std::map<std::string, Successes>> all;
  for (const Process& process : history.processes) {
    if (process.work.time.is_zero() && process.work.order.empty()) continue;  // See property 5.
    check_against_mark(history, process, verdict);
    const Job& job = history.job(process.job);
    Successes& successes = all[process.work][job.name + "/" + job.part_on(process.node)];
    const Process* earlier = successes.latest;
    if (process.has_succeeded()) successes.latest = &process;
    const std::size_t each_time = std::max<std::size_t>(
        1, std::min(job.runs_per_node(),
                    history.count_finished_parents(process.work, job, process.started)));
    if (successes.count >=
        each_time + job.runs_per_node() * count_named_repeats(history, process)) {
      const RepeatCheck check(history, *earlier, process);
      if (check.is_wanted() ||
          verdict->excuses(history, {Suspicion::Kind::Repeat, earlier, &process}))
        continue;
      verdict->add(check.fault_name(), describe(process) + "\nrepeats " + describe(*earlier));
    }
    if (process.has_succeeded()) ++successes.count;
  }
}

}  // namespace dkron::sim::world
