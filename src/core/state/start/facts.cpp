#include "core/state/start/facts.h"

#include <algorithm>

#include "core/state/cluster/scheduler_pause.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"

namespace dkron::state {
namespace {

bool respects_queue(const StartFacts& facts) {
  return facts.version >= kStartRulesVersion && (facts.job.concurrency == Concurrency::Forbid ||
                                                 facts.job.concurrency == Concurrency::Queue);
}

// A new run is behind those of its own job, whatever the clock has done.
bool is_ahead(const QueuedRun& run, std::uint64_t ticket, const StartRequest& request) {
  return run.ticket < ticket || (run.job_name.empty() && request.turn_ticket == 0);
}

}  // namespace

SchedulerFacts facts_of(const store::SchedulerState& scheduler, Instant now) {
  SchedulerFacts facts{.is_paused = scheduler.has_pause(),
                       .skipped_until = skip_limit(scheduler, now),
                       .takeover_until = takeover_limit(scheduler, now)};
  if (scheduler.pause().holds_all())
    facts.recovery_pause_since = model::get_time(scheduler.pause().since());
  const auto* pause =
      scheduler.has_takeover_at() ? find_pause(scheduler, facts.takeover_until) : nullptr;
  if (pause != nullptr && model::get_time(pause->until()) == facts.takeover_until)
    facts.unreported_pause_since = model::get_time(pause->since());
  return facts;
}

Result<StartFacts> read_start_facts(const store::Reader& reader,
                                    const store::JobDefinition& definition,
                                    const store::JobState& state, const StartRequest& request) {
  DK_ASSIGN(const auto& cluster, read_cluster(reader));
  DK_ASSIGN(const auto& scheduler, read_scheduler(reader));
  StartFacts facts{cluster_version_of(cluster), facts_of(scheduler, request.now),
                   facts_of(definition, state)};
  if (request.ignores_rivals || request.waiting_since) return facts;
  DK_ASSIGN(facts.rivals, read_rivals(reader, definition, state));
  return facts;
}

std::uint64_t ticket_of(const Rivals& rivals, const StartRequest& request) {
  if (request.turn_ticket != 0) return request.turn_ticket;
  // A turn is stored under its negated ticket.
  constexpr std::int64_t kLastTicket = std::int64_t{1} << 62;
  const Duration time = request.time - Instant::from_unix(0);
  auto ticket = static_cast<std::uint64_t>(std::clamp<std::int64_t>(time.count(), 1, kLastTicket));
  for (const QueuedRun& run : rivals.queued) {
    if (run.ticket == ticket) ++ticket;
  }
  return ticket;
}

std::optional<Holder> find_holder(const StartFacts& facts, const StartRequest& request) {
  const Rivals& rivals = facts.rivals;
  if (rivals.taken.everywhere) return rivals.taken.everywhere;
  if (request.node_holder || !respects_queue(facts)) return request.node_holder;
  const std::uint64_t ticket = ticket_of(rivals, request);
  for (const QueuedRun& run : rivals.queued) {
    if (!is_ahead(run, ticket, request) || (run.shares_nodes && !run.job_name.empty())) continue;
    // Only the end of a run, or a turn that is not taken, moves the queue on.
    if (run.has_turn || rivals.has_open_runs) return Holder{run.job_name};
  }
  return std::nullopt;
}

bool awaits_earlier_turn(const StartFacts& facts, const StartRequest& request) {
  if (!respects_queue(facts)) return false;
  const std::uint64_t ticket = ticket_of(facts.rivals, request);
  return std::ranges::any_of(facts.rivals.queued, [&](const QueuedRun& run) {
    return run.has_turn && is_ahead(run, ticket, request) &&
           (run.job_name.empty() || run.shares_nodes);
  });
}

}  // namespace dkron::state
