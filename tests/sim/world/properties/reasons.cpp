// Property 7: every miss has a reason that the history makes true, and so has every doubt.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "world/properties/properties.h"

namespace dkron::sim::world {
namespace {

// A leader can take this long to notice that a fault has ended, and to get the results.
constexpr Duration kAftermath = seconds(40);
constexpr Duration kOnTimeLimit = seconds(5);

struct Miss {
  const History& history;
  const Job& job;
  const ShownTimes& row;

  // Whether such a hold or pause may have been in force at its first time or later.
  bool had(Request::Intent begin, Request::Intent end, const std::string& name) const {
    bool may_last = false;
    for (const Request& request : history.requests) {
      if (request.job != name || request.answer == Request::Answer::Refused) continue;
      if (request.intent == begin) may_last = true;
      if (request.intent == end && request.is_accepted() && request.answered < row.first &&
          !may_be_lost(history, request))
        may_last = false;
    }
    return may_last;
  }
  bool was_held() const { return had(Request::Intent::Hold, Request::Intent::Release, job.name); }
  bool was_paused() const { return had(Request::Intent::Pause, Request::Intent::Resume, ""); }
  bool was_canceled() const { return had(Request::Intent::Cancel, {}, job.name); }

  bool was_disturbed() const {
    return was_paused() || std::ranges::any_of(history.faults, [this](const Fault& fault) {
             return fault.overlaps(row.first - kAftermath, row.last + kOnTimeLimit);
           });
  }
  // By a run of its own pipeline or of its key, which may itself wait for a slot.
  bool was_blocked() const {
    const bool can_block = !job.lock().empty() || job.max_active_runs > 0;
    return can_block && (was_disturbed() ||
                         std::ranges::any_of(history.processes, [this](const Process& process) {
                           const Job& other = history.job(process.job);
                           return (other.root == job.name || other.lock() == job.lock()) &&
                                  process.work.time < row.last &&
                                  process.ended + seconds(1) >= row.first;
                         }));
  }
  bool lacked_slot() const { return !job.pool.empty(); }
  bool was_delayed() const { return was_disturbed() || was_blocked() || lacked_slot(); }
  bool was_in_lost_history() const {
    return std::ranges::any_of(history.faults, [this](const Fault& fault) {
      return fault.loses_history() && (row.first <= fault.until + kOnTimeLimit || was_paused());
    });
  }
};

struct ReasonRule {
  std::string_view reason;
  bool (Miss::*is_true)() const;
};

constexpr auto kReasonRules = std::to_array<ReasonRule>({
    {"held", &Miss::was_held},
    {"paused", &Miss::was_paused},
    {"cancelled", &Miss::was_canceled},
    {"concurrency", &Miss::was_blocked},
    {"max active runs", &Miss::was_blocked},
    {"pool full", &Miss::lacked_slot},
    {"outside window", &Miss::was_delayed},
    {"superseded", &Miss::was_delayed},
    {"policy skip", &Miss::was_delayed},
    {"no target", &Miss::was_delayed},
    {"no node", &Miss::was_delayed},
    {"overload", &Miss::was_disturbed},
    {"lost", &Miss::was_disturbed},
    {"restored", &Miss::was_in_lost_history},
    {"failover", &Miss::was_in_lost_history},
});

// At rest, every agent of a recovered cluster has reported. Only a power cut can have cost one of
// them its knowledge.
bool have_all_nodes_reported(const History& history, const std::string& root) {
  const auto keeps_doubt = [](const Fault& fault) {
    return fault.kind == Fault::Kind::Takeover || fault.kind == Fault::Kind::Restore ||
           (fault.kind == Fault::Kind::PowerCut && fault.machine.starts_with("node"));
  };
  const auto may_run_on_server = [](const Job* job) { return job->nodes == Job::Nodes::Any; };
  return std::ranges::none_of(history.faults, keeps_doubt) &&
         std::ranges::none_of(history.family_of(root), may_run_on_server);
}

// Any later fault can cause a doubt of its own.
bool follows_stated_stop(const History& history, const Work& work) {
  const auto loss = std::ranges::find_if(history.faults, &Fault::loses_history);
  if (loss == history.faults.end() || loss->stated_stop.is_zero()) return false;
  const auto is_later = [&loss](const Fault& fault) {
    return &fault != &*loss && fault.until > loss->until && fault.from > loss->stated_stop &&
           fault.machine != loss->machine;
  };
  return loss->kind == Fault::Kind::Recovery && work.time > loss->stated_stop &&
         std::ranges::count_if(history.faults, &Fault::loses_history) == 1 &&
         std::ranges::none_of(history.faults, is_later);
}

}  // namespace

std::vector<std::string_view> known_reasons() {
  std::vector<std::string_view> names;
  names.reserve(std::size(kReasonRules));
  for (const ReasonRule& rule : kReasonRules) names.push_back(rule.reason);
  return names;
}

void check_reasons(const History& history, Verdict* verdict) {
  for (const ShownTimes& row : history.views.back().ledger) {
    if (row.outcome != "missed" && row.outcome != "skipped" && row.outcome != "unknown") continue;
    if (row.first < history.begin) continue;  // Of a backfill.
    ++verdict->counts["reason: " + row.reason];
    const auto rule = std::ranges::find(kReasonRules, row.reason, &ReasonRule::reason);
    const Miss miss{history, history.job(row.job), row};
    if (rule == kReasonRules.end() || !(miss.*rule->is_true)())
      verdict->add(
          "gives-false-reason",
          fmt::format("{} is {}: {}", describe(Work{row.first, row.job}), row.outcome, row.reason));
  }
}

void check_doubt(const History& history, Verdict* verdict) {
  const auto view = std::ranges::find(history.views, View::Moment::Rest, &View::moment);
  if (view == history.views.end()) return;
  for (const Owed& entry : view->owed) {
    if (entry.code != "may_have_run" || entry.is_latest) continue;
    for (const Work& work : history.works_of(entry.root)) {
      if (!have_all_nodes_reported(history, entry.root) && !follows_stated_stop(history, work))
        continue;
      const auto processes = history.processes_of(work);
      if (history.is_listed_in(entry, work) &&
          (processes.empty() || processes.front()->started > view->at))
        verdict->add("doubts-needlessly", describe(work) + " is in " + describe(entry));
    }
  }
}

}  // namespace dkron::sim::world
