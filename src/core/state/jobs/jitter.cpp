#include "core/state/jobs/jitter.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "core/state/machine.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

// The schedule is not parsed as a whole, because that depends on the time zones of the host.
bool ignores_jitter(std::string_view expression) {
  constexpr std::array<std::string_view, 4> kWords{"@after ", "@at ", "@every ", "@manually"};
  return std::ranges::any_of(
      kWords, [expression](std::string_view word) { return expression.contains(word); });
}

Duration delay_of(const store::JobDefinition& job) {
  if (job.jitter_ns() == 0 || !model::parents_of(job).empty() || ignores_jitter(job.schedule()) ||
      std::ranges::any_of(job.schedules(), ignores_jitter))
    return Duration(0);
  return model::jitter_delay(job.name(), Duration(job.jitter_ns()));
}

bool has_same_expression(const store::JobDefinition& a, const store::JobDefinition& b) {
  return a.schedule() == b.schedule() && std::ranges::equal(a.schedules(), b.schedules()) &&
         a.timezone() == b.timezone();
}

}  // namespace

Instant move_decided_time(const store::JobDefinition& before, const store::JobDefinition& after,
                          Instant last_instant, Instant decided_until, Instant now) {
  DK_ASSERT(before.name() == after.name());
  // The edit voids what a wrong clock has decided.
  if (last_instant.is_zero() || last_instant - now > kClockBack) return {};
  const Duration delay = delay_of(before);
  // A move to another day says nothing about the times of another expression.
  if (!has_same_expression(before, after))
    decided_until = std::min(decided_until, last_instant + delay);
  const Instant moved = std::max(last_instant, decided_until) + (delay_of(after) - delay);
  return moved > last_instant ? moved : Instant();
}

}  // namespace dkron::state
