// What a job's own rows say about when it may run. It is small, however large the job is.
//
// Pure functions, thread-safe.
#pragma once

#include <cstdint>
#include <optional>

#include "lib/base/time.h"
#include "store.pb.h"

namespace dkron::state {

enum class Concurrency : std::uint8_t { Allow, Forbid, Queue, Replace };

struct JobFacts {
  bool is_disabled = false;
  std::optional<Instant> starts_at{};
  std::optional<Instant> expires_at{};
  // How late a scheduled run may start. Set only by the job's own missed_runs or @after.
  std::optional<Duration> max_delay{};
  bool skips_missed = false;  // The delay is that of the policy `skip`.
  // With `skip` or the default window, waiting for a slot or behind another run does not count.
  bool excuses_waits = false;
  std::optional<Duration> grace{};  // Of @after. It limits every wait.
  bool has_hold = false;            // Also after its end, until the leader has released it.
  std::optional<Instant> held_until{};
  Instant released_at{};
  std::optional<Instant> recalled_until{};
  Concurrency concurrency = Concurrency::Allow;
  bool has_pool = false;
  bool has_queued_run = false;
  std::uint32_t open_runs = 0;
  bool is_at_active_limit = false;
  bool has_active_backfill = false;  // Among its unfinished pipeline runs.

  bool is_on_hold(Instant time) const { return has_hold && (!held_until || time < *held_until); }
};

JobFacts facts_of(const store::JobDefinition& definition, const store::JobState& state);
Concurrency concurrency_of(const store::JobDefinition& definition);
bool counts_by_node(const store::JobDefinition& definition);
// Whether the job is ephemeral and has succeeded. It is kept only for the work that it owes, and
// its schedule starts nothing.
bool is_spent(const store::JobDefinition& definition, const store::JobState& state);
// Whether max_active_runs allows no further run. A job without children counts its own runs.
bool is_at_active_limit(const store::JobDefinition& definition, const store::JobState& state);

}  // namespace dkron::state
