// A history as text, for whoever looks into a failed seed.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

#include "world/properties/history.h"

namespace dkron::sim::world {
namespace {

using Lines = std::multimap<Instant, std::string>;

template <class Enum, std::size_t Size>
const char* word_for(Enum value, const std::array<const char*, Size>& words) {
  return words.at(static_cast<std::size_t>(value));
}

std::string describe_fault(const Fault& fault) {
  constexpr std::array kKinds{"stopped",       "power cut",     "cut off",     "slow",
                              "RECOVERY from", "TAKEOVER from", "RESTORE from"};
  return fmt::format(
      "fault: {} {} until {}{}{}", word_for(fault.kind, kKinds), fault.machine,
      clock_text(fault.until),
      fault.stated_stop.is_zero() ? "" : ", stopped at " + clock_text(fault.stated_stop),
      fault.is_reported ? ", reported" : "");
}

void add_list_changes(const History& history, Lines* lines) {
  std::vector<Owed> before;
  for (const View& view : history.views) {
    if (view.moment != View::Moment::Sample)
      lines->emplace(view.at, view.moment == View::Moment::Rest ? "at rest" : "the end");
    for (const Owed& entry : before) {
      if (!std::ranges::contains(view.owed, entry))
        lines->emplace(view.at, "no longer listed: " + describe(entry));
    }
    for (const Owed& entry : view.owed) {
      if (!std::ranges::contains(before, entry))
        lines->emplace(view.at, "listed: " + describe(entry));
    }
    before = view.owed;
  }
}

}  // namespace

std::string clock_text(Instant time) {
  if (time == kNever) return "never";
  return format_rfc3339(time.floor_seconds()).substr(11, 8) +
         fmt::format(".{:03}", time.nanos() / 1'000'000);
}

std::string describe(const Job& job) {
  constexpr std::array kWhen{"", " on failure", " finally"};
  constexpr std::array kNodes{"any node", "any agent", "the first agent", "all agents"};
  std::string text = "job " + job.name;
  for (const std::string& parent : job.parents) text += " after " + parent;
  text += fmt::format("{}{}, on {}, concurrency {}", word_for(job.when, kWhen),
                      job.follows_each_parent ? " (each)" : "", word_for(job.nodes, kNodes),
                      job.concurrency);
  if (!job.key.empty()) text += ", key " + job.key;
  if (!job.pool.empty()) text += ", pool " + job.pool;
  if (job.retries > 0)
    text += fmt::format(", {} retries{}", job.retries, job.retries_lost ? " also if lost" : "");
  if (job.max_active_runs > 0) text += fmt::format(", {} active runs", job.max_active_runs);
  if (job.period > Duration(0))
    text += fmt::format(", every {}, owes {}", format_duration(job.period),
                        job.owes_each_time ? "each" : "the latest");
  if (!job.missed_policy.empty())
    text += fmt::format(", missed {} {}", job.missed_policy, format_duration(job.missed_window));
  return text;
}

std::string describe(const Work& work) {
  const std::string time = work.time.is_zero() ? "" : format_rfc3339(work.time).substr(8, 11);
  return fmt::format("[{} {}{}]", work.root, time, work.order);
}

std::string describe(const Process& process) {
  constexpr std::array kEnds{"runs", "succeeds", "fails", "loses power"};
  std::string text = fmt::format(
      "{} {} on {}, run {} attempt {}, starts {}, {} {}", describe(process.work), process.job,
      process.node, clock_text(process.launched()), process.attempt, clock_text(process.started),
      word_for(process.end, kEnds), clock_text(process.ended));
  for (const auto& [name, value] : process.received) text += fmt::format(" <{}={}", name, value);
  for (const auto& [name, value] : process.produced) text += fmt::format(" >{}={}", name, value);
  return text;
}

std::string describe(const Request& request) {
  constexpr std::size_t kShownBytes = 240;
  std::string text;
  for (const Work& work : request.works) text += describe(work) + " ";
  return text + fmt::format("{}{} {} {} -> {} at {} {}", request.is_advised ? "advised: " : "",
                            request.method, request.target, request.body, request.status,
                            clock_text(request.answered),
                            request.is_accepted() ? "" : request.response.substr(0, kShownBytes));
}

std::string describe(const Owed& entry) {
  return fmt::format("{}{} {} at step {}{}{}{}: {}", describe(Work{entry.first, entry.root}),
                     entry.last == entry.first ? "" : " to " + clock_text(entry.last), entry.code,
                     entry.step, entry.needs_consent ? ", needs consent" : "",
                     entry.is_manual ? ", manual" : "", entry.is_idle ? "" : ", in progress",
                     entry.cause);
}

std::string describe(const History& history) {
  Lines lines;
  for (const Fault& fault : history.faults) {
    lines.emplace(fault.from, describe_fault(fault));
    if (fault.loses_history()) lines.emplace(fault.until, "fault: the cluster CONTINUES");
  }
  for (const Request& request : history.requests) lines.emplace(request.sent, describe(request));
  for (const Process& process : history.processes)
    lines.emplace(process.started, describe(process));
  for (const IncidentMessage& message : history.messages)
    lines.emplace(message.at,
                  fmt::format("incident {} is {}: {}", message.key,
                              message.is_resolved ? "resolved" : "open", message.title));
  add_list_changes(history, &lines);
  std::string text;
  for (const Job& job : history.jobs) text += describe(job) + "\n";
  for (const auto& [at, line] : lines) text += clock_text(at) + " " + line + "\n";
  return text;
}

}  // namespace dkron::sim::world
