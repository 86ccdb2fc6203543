#include "world/properties/exceptions.h"

#include <algorithm>
#include <array>

namespace dkron::sim::world {
namespace {

using Suspected = Suspicion::Kind;

// A server that is cut off may be the leader, which then reaches no node.
bool was_unreachable(const History& history, const Process& process, Instant until) {
  return std::ranges::any_of(history.faults, [&](const Fault& fault) {
    const bool concerns_node = fault.kind <= Fault::Kind::Cut && fault.machine == process.node;
    const bool concerns_leader =
        fault.kind == Fault::Kind::Cut && fault.machine.starts_with("server");
    return (concerns_node || concerns_leader) && fault.overlaps(process.launched(), until);
  });
}

bool follows_lost_attempt(const History& history, const Suspicion& suspicion) {
  if (suspicion.kind == Suspected::Loss) return false;
  const Process& later = *suspicion.later;
  if (suspicion.kind == Suspected::Overlap)
    return was_unreachable(history, *suspicion.earlier, later.started);
  if (later.attempt == 1 || !history.job(later.job).retries_lost) return false;
  return std::ranges::any_of(history.processes_of(later.work, later.job), [&](const Process* one) {
    return one->run == later.run && one->attempt < later.attempt &&
           was_unreachable(history, *one, later.started);
  });
}

// A report has the runs and the backfills of the old servers, and none of their other changes.
bool is_in_lost_history(const History& history, const Suspicion& suspicion) {
  if (suspicion.kind == Suspected::Repeat) return false;
  return std::ranges::any_of(history.faults, [&suspicion](const Fault& fault) {
    if (!fault.loses_history()) return false;
    if (suspicion.kind == Suspected::Overlap)
      return fault.overlaps(suspicion.earlier->launched(), suspicion.later->started);
    const Request& request = *suspicion.request;
    const bool is_in_report =
        request.intent == Request::Intent::Trigger || request.intent == Request::Intent::Backfill;
    return fault.overlaps(request.sent, request.answered) && !(fault.is_reported && is_in_report);
  });
}

struct ExceptionRow {
  std::string_view name;
  bool (*applies)(const History&, const Suspicion&);  // Null: the world has no such fault.
};

constexpr auto kExceptionRows = std::to_array<ExceptionRow>({
    {"A lost attempt is retried", follows_lost_attempt},
    {"The clock steps back by more than five minutes", nullptr},
    {"The cluster is recovered from a stale survivor", is_in_lost_history},
    {"Two clusters hold the same jobs", nullptr},
    {"The node is a Dkron 4 agent", nullptr},
});

}  // namespace

std::optional<std::string_view> find_exception(const History& history, const Suspicion& suspicion) {
  for (const ExceptionRow& row : kExceptionRows) {
    if (row.applies != nullptr && row.applies(history, suspicion)) return row.name;
  }
  return std::nullopt;
}

std::vector<std::string_view> simulated_exceptions() {
  std::vector<std::string_view> names;
  for (const ExceptionRow& row : kExceptionRows) {
    if (row.applies != nullptr) names.push_back(row.name);
  }
  return names;
}

}  // namespace dkron::sim::world
