// Property 6: concurrency, keys, pools, holds and pauses are respected.
#include <algorithm>
#include <cstddef>

#include "world/properties/properties.h"

namespace dkron::sim::world {
namespace {

// Before cluster version 12, a triggered run ignores its job's concurrency.
bool is_triggered_root(const Process& process) {
  return !process.work.order.empty() && process.job == process.work.root;
}

void check_overlaps(const History& history, const Process& process, Verdict* verdict) {
  const Job& job = history.job(process.job);
  const std::string lock = job.lock();
  if (lock.empty() && job.pool.empty()) return;
  std::size_t slots = 1;
  for (const Process& other : history.processes) {
    if (&other == &process) break;
    if (other.ended <= process.started || (other.job == job.name && other.run == process.run))
      continue;
    const Job& rival = history.job(other.job);
    const bool shares_pool = !job.pool.empty() && rival.pool == job.pool;
    const bool shares_lock = !lock.empty() && rival.lock() == lock && !is_triggered_root(process) &&
                             !is_triggered_root(other);
    if ((!shares_pool && !shares_lock) ||
        verdict->excuses(history, {Suspicion::Kind::Overlap, &other, &process}))
      continue;
    if (shares_lock) verdict->add("overlaps", describe(process) + "\nduring " + describe(other));
    if (shares_pool && ++slots > kPoolSlots) verdict->add("overfills-pool", describe(process));
  }
}

// The hold or the pause that is certainly in force at the launch of the process, or null.
const Request* find_stop(const History& history, const Process& process, Request::Intent begin,
                         Request::Intent end, const std::string& job) {
  const Request* stop = nullptr;
  for (const Request& request : history.requests) {
    if (request.job != job || request.sent > process.started) continue;
    if (request.intent == end) stop = nullptr;
    if (request.intent == begin && request.is_accepted() && request.answered < process.launched())
      stop = &request;
  }
  return stop;
}

}  // namespace

void check_limits(const History& history, Verdict* verdict) {
  using enum Request::Intent;
  for (const Process& process : history.processes) {
    check_overlaps(history, process, verdict);
    const auto check = [&](const Request* stop, const char* name) {
      if (stop != nullptr &&
          !verdict->excuses(history, {.kind = Suspicion::Kind::Loss, .request = stop}))
        verdict->add(name, describe(process) + "\nafter " + describe(*stop));
    };
    check(find_stop(history, process, Hold, Release, process.job), "ignores-hold");
    const bool is_by_schedule =
        process.job == process.work.root && history.requests_about(process.work).empty();
    if (is_by_schedule) check(find_stop(history, process, Pause, Resume, ""), "ignores-pause");
  }
}

}  // namespace dkron::sim::world
