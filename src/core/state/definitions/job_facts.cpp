#include "core/state/definitions/job_facts.h"

#include <algorithm>
#include <string_view>

#include "core/state/definitions/max_wait.h"
#include "core/state/definitions/node_wait.h"
#include "domain/model/rows.h"
#include "lib/base/text/go_text.h"
#include "lib/cron/iso_duration.h"

namespace dkron::state {
namespace {

// A run that is this late is still on time, as in scheduler::plan().
constexpr Duration kOnTimeDelay = seconds(5);

// The schedule is not parsed as a whole, because that depends on the time zones of the host.
std::optional<Duration> find_grace_period(std::string_view schedule) {
  const std::size_t mark = schedule.find('<', schedule.find("@after "));
  if (mark == std::string_view::npos) return std::nullopt;
  const auto grace = cron::parse_iso_duration(go::trim_space(schedule.substr(mark + 1)));
  return grace ? std::optional(*grace) : std::nullopt;
}

void add_deadline(const store::JobDefinition& definition, JobFacts* facts) {
  facts->max_delay = facts->grace = find_grace_period(definition.schedule());
  const bool skips = definition.missed_runs().policy() == store::MissedRuns::SKIP;
  facts->excuses_waits =
      skips || (!facts->grace && Duration(definition.missed_runs().window_ns()) ==
                                     model::MissedRuns::kDefaultWindow);
  const Duration node_wait = node_wait_of(definition);
  facts->skips_missed = skips && node_wait == Duration(0);
  if (facts->skips_missed) {
    facts->max_delay = std::min(facts->max_delay.value_or(kOnTimeDelay), kOnTimeDelay);
  } else if (!facts->max_delay && definition.has_missed_runs()) {
    const Duration window(skips ? 0 : definition.missed_runs().window_ns());
    facts->max_delay = std::max(window, node_wait + kOnTimeDelay);
  }
  // The wait for `needs` has a limit of its own.
  const Duration wait = longest_wait_of(definition);
  for (std::optional<Duration>* limit : {&facts->max_delay, &facts->grace}) {
    if (*limit) *limit = std::min(**limit, Duration::max() - wait) + wait;
  }
}

}  // namespace

JobFacts facts_of(const store::JobDefinition& definition, const store::JobState& state) {
  JobFacts facts{.is_disabled = definition.disabled(),
                 .has_hold = state.has_hold(),
                 .released_at = model::get_time(state.released_at()),
                 .concurrency = concurrency_of(definition),
                 .has_pool = !definition.pool().empty(),
                 .has_queued_run = state.is_queued(),
                 .open_runs = state.open_groups(),
                 .is_at_active_limit = is_at_active_limit(definition, state),
                 .has_active_backfill = state.pipelines().active_backfills() > 0};
  if (definition.has_starts_at()) facts.starts_at = model::get_time(definition.starts_at());
  if (definition.has_expires_at()) facts.expires_at = model::get_time(definition.expires_at());
  if (is_spent(definition, state)) facts.expires_at = Instant::from_unix(0);
  if (state.hold().has_until()) facts.held_until = model::get_time(state.hold().until());
  if (state.has_recalled_until()) facts.recalled_until = model::get_time(state.recalled_until());
  add_deadline(definition, &facts);
  return facts;
}

Concurrency concurrency_of(const store::JobDefinition& definition) {
  const std::string_view policy = definition.concurrency();
  if (policy == "forbid") return Concurrency::Forbid;
  if (policy == "queue") return Concurrency::Queue;
  return policy == "replace" ? Concurrency::Replace : Concurrency::Allow;
}

bool counts_by_node(const store::JobDefinition& definition) {
  return definition.concurrency_scope() == "node";
}

bool is_spent(const store::JobDefinition& definition, const store::JobState& state) {
  // Not as instants: an absent changed_at, as the oldest jobs have, was stored as an empty time.
  return state.has_spent_version() && definition.ephemeral() &&
         state.spent_version().seconds() == definition.changed_at().seconds() &&
         state.spent_version().nanos() == definition.changed_at().nanos();
}

bool is_at_active_limit(const store::JobDefinition& definition, const store::JobState& state) {
  return definition.max_active_runs() != 0 &&
         std::max(state.pipelines().active(), state.open_groups()) >= definition.max_active_runs();
}

}  // namespace dkron::state
