#include "core/runner/due/conflicts.h"

#include <algorithm>

#include "core/runner/node_choice.h"
#include "core/runner/node_waits.h"
#include "core/state/start/policy.h"

namespace dkron::runner {
namespace {

// A time is missed only after its window has ended.
constexpr Duration kPastWindow = seconds(1);

bool awaits_own_run(const state::JobSummary& summary, const model::Job& job) {
  return summary.is_running && (job.concurrency == "forbid" || job.concurrency == "queue");
}

bool is_blocked(const Services& services, const model::Job& job, const state::StartFacts& facts,
                Instant time, bool is_catching_up) {
  state::StartRequest request{state::RunKind::Scheduled, time, services.clock.wall()};
  request.is_catching_up = is_catching_up;
  if (!facts.rivals.taken.nodes.empty()) {
    auto matching = other_nodes(services.nodes, services.random, job, needs::of_run(job));
    request.node_holder = state::avoid_taken_nodes(facts.rivals.taken, {}, &matching);
  }
  return state::may_start(facts, request).action == state::Verdict::Action::Wait;
}

}  // namespace

bool is_catch_up_blocked(const Services& services, const state::JobSummary& summary,
                         const Planned& planned, Instant time) {
  const model::Job& job = *planned.job;
  return awaits_own_run(summary, job) ||
         (planned.facts != nullptr && is_blocked(services, job, *planned.facts, time, true));
}

std::optional<DueWait> wait_for_conflicts(const Services& services,
                                          const state::JobSummary& summary, const Planned& planned,
                                          Instant time, std::optional<Instant> catch_up_limit,
                                          Instant now) {
  const model::Job& job = *planned.job;
  if (catch_up_limit && awaits_own_run(summary, job)) {
    // The end of the run changes the job, and so ends the wait earlier.
    const Duration window = missed_runs_with_wait(job.missed(), job.node_wait()).window;
    const Instant missed_at =
        std::max(time + std::max(window, planned.schedule.grace()), now) + kPastWindow;
    return DueWait{catch_up_limit->is_zero() ? missed_at : std::min(*catch_up_limit, missed_at)};
  }
  if (planned.facts == nullptr) return DueWait{.needs_facts = true};
  if (is_blocked(services, job, *planned.facts, time, catch_up_limit.has_value()))
    return DueWait{now + kNodePollInterval};
  return std::nullopt;
}

bool has_rival_with_turn(const Planned& planned) {
  return planned.facts != nullptr &&
         std::ranges::any_of(planned.facts->rivals.queued, [](const state::QueuedRun& run) {
           return run.has_turn && !run.job_name.empty();
         });
}

}  // namespace dkron::runner
