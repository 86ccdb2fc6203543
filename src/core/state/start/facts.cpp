#include "core/state/start/facts.h"

#include <algorithm>

#include "core/state/cluster/outages.h"
#include "core/state/cluster/scheduler_pause.h"
#include "core/state/start/doubt.h"
#include "core/state/typed_rows.h"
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

std::uint64_t ticket_at(Instant time) {
  // A turn is stored under its negated ticket.
  constexpr std::int64_t kLastTicket = std::int64_t{1} << 62;
  const Duration since_1970 = time - Instant::from_unix(0);
  return static_cast<std::uint64_t>(std::clamp<std::int64_t>(since_1970.count(), 1, kLastTicket));
}

std::uint64_t first_free_ticket(const Rivals& rivals, std::uint64_t ticket) {
  for (const QueuedRun& run : rivals.queued) {
    if (run.ticket == ticket) ++ticket;
  }
  return ticket;
}

// The first moment at which any leader could have started the run.
std::optional<Instant> first_chance_of(const StartRequest& request) {
  if (request.waiting_since) return request.waiting_since;
  const bool has_time = request.kind == RunKind::Scheduled || request.kind == RunKind::Queued;
  return has_time ? request.time : request.startable_at;
}

Result<void> add_doubt(const store::Reader& reader, const store::SchedulerState& scheduler,
                       const store::JobDefinition& definition, const StartRequest& request,
                       StartFacts* facts) {
  DK_ASSIGN(const auto lost, find_lost_history(reader, scheduler, request.now));
  const auto first_chance = first_chance_of(request);
  if (!lost || !first_chance || *first_chance > lost->until) return {};
  const DoubtScope scope{
      .root_uid = request.open_run != nullptr ? request.open_run->root().uid() : 0,
      .run = request.open_run,
      .target = request.target};
  DK_ASSIGN(facts->doubtful_until, find_doubt_end(reader, *lost, definition, scope));
  facts->recovered_at = lost->recovered_at;
  return {};
}

}  // namespace

// A wait for a slot that began after the recovery is that of a launch which was not in doubt.
bool is_in_doubt(const StartFacts& facts, const StartRequest& request) {
  if (request.is_unreported) return true;
  if (facts.doubtful_until.is_zero()) return false;
  if (request.waiting_since && *request.waiting_since > facts.recovered_at) return false;
  const auto first_chance = first_chance_of(request);
  return first_chance && *first_chance <= facts.doubtful_until;
}

SchedulerFacts facts_of(const store::SchedulerState& scheduler, Instant now) {
  SchedulerFacts facts{.is_paused = scheduler.has_pause(),
                       .skipped_until = skip_limit(scheduler, now),
                       .takeover_until = takeover_limit(scheduler, now)};
  if (!scheduler.past().empty() && model::get_time(scheduler.past().rbegin()->until()) <= now)
    facts.resumed_at = model::get_time(scheduler.past().rbegin()->until());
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
  if (scheduler.has_lost()) DK_TRY(add_doubt(reader, scheduler, definition, request, &facts));
  if (excuses_wait(facts, request)) {
    add_pauses(scheduler, &facts);
    DK_TRY(add_outages(reader, &facts));
  }
  if (request.ignores_rivals || request.waiting_since) return facts;
  DK_ASSIGN(facts.rivals, read_rivals(reader, definition, state));
  return facts;
}

bool excuses_wait(const StartFacts& facts, const StartRequest& request) {
  const bool has_waited = request.waiting_since || request.kind == RunKind::Queued;
  return facts.version >= kExcusedWaitsVersion && facts.job.excuses_waits && has_waited &&
         !request.has_awaited_needs;
}

Duration counted_delay(const StartFacts& facts, const StartRequest& request) {
  if (!excuses_wait(facts, request)) return request.now - request.time;
  std::vector<Standstill> standstills = facts.standstills;
  std::ranges::sort(standstills, {}, &Standstill::since);
  Duration delay{0};
  Instant counted_until = request.time;
  for (const Standstill& standstill : standstills) {
    const Instant since = std::max(standstill.since, counted_until);
    const Instant until = std::min(standstill.until.value_or(request.now), request.now);
    if (until <= since) continue;
    delay += until - since;
    counted_until = until;
  }
  return delay;
}

void add_pauses(const store::SchedulerState& scheduler, StartFacts* facts) {
  for (const store::SchedulerPause& pause : scheduler.past())
    facts->standstills.push_back({model::get_time(pause.since()), model::get_time(pause.until())});
  if (scheduler.has_pause())
    facts->standstills.push_back({model::get_time(scheduler.pause().since())});
}

Result<void> add_outages(const store::Reader& reader, StartFacts* facts) {
  DK_ASSIGN(const auto outages, read_message<store::Outages>(reader, kOutagesKey));
  for (const store::Outage& outage : outages.list()) {
    facts->standstills.push_back(
        {Instant::from_unix_nanos(outage.since_ns()), Instant::from_unix_nanos(outage.until_ns())});
  }
  return {};
}

void add_pool_pause(const store::Pool& pool, StartFacts* facts) {
  facts->is_pool_paused = pool.has_pause();
  if (pool.has_pause()) facts->standstills.push_back({model::get_time(pool.pause().since())});
}

// A run without a scheduled time is requested now, so all queued runs came before it.
std::uint64_t ticket_of(const StartFacts& facts, const StartRequest& request) {
  if (request.turn_ticket != 0) return request.turn_ticket;
  const bool has_time = request.kind == RunKind::Scheduled || request.kind == RunKind::Queued;
  std::uint64_t ticket = ticket_at(request.time);
  for (const QueuedRun& run : facts.rivals.queued) {
    const bool is_earlier = !has_time || (run.time && *run.time <= request.time);
    if (is_earlier && facts.version >= kQueueOrderVersion)
      ticket = std::max(ticket, run.ticket + 1);
  }
  return first_free_ticket(facts.rivals, ticket);
}

std::optional<Holder> find_holder(const StartFacts& facts, const StartRequest& request) {
  const Rivals& rivals = facts.rivals;
  if (rivals.taken.everywhere) return rivals.taken.everywhere;
  if (request.node_holder || !respects_queue(facts)) return request.node_holder;
  const std::uint64_t ticket = ticket_of(facts, request);
  for (const QueuedRun& run : rivals.queued) {
    if (!is_ahead(run, ticket, request) || (run.shares_nodes && !run.job_name.empty())) continue;
    // Only the end of a run, or a turn that is not taken, moves the queue on.
    if (run.has_turn || rivals.has_open_runs) return Holder{run.job_name};
  }
  return std::nullopt;
}

bool awaits_earlier_turn(const StartFacts& facts, const StartRequest& request) {
  if (!respects_queue(facts)) return false;
  const std::uint64_t ticket = ticket_of(facts, request);
  return std::ranges::any_of(facts.rivals.queued, [&](const QueuedRun& run) {
    return run.has_turn && is_ahead(run, ticket, request) &&
           (run.job_name.empty() || run.shares_nodes);
  });
}

}  // namespace dkron::state
