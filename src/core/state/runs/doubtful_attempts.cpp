#include "core/state/runs/doubtful_attempts.h"

#include <algorithm>

#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/base/try.h"

namespace dkron::state {
namespace {

// The lost servers may have drawn a shorter pause than this cluster has.
Duration shortest_retry_pause(const store::JobDefinition& job, const store::Target& target) {
  if (!job.has_retry_pauses()) return Duration(0);
  const std::int64_t jitter = std::min(job.retry_pauses().jitter_percent(), 100U);
  return Duration(target.retry_pause_ns() / (100 + jitter) * (100 - jitter));
}

}  // namespace

Result<std::optional<Instant>> find_retry_chance(const store::Reader& reader,
                                                 const store::JobDefinition& job,
                                                 const store::OpenGroup& run,
                                                 const store::Target& target, Instant now) {
  DK_ASSERT(target.phase() == store::Target::RETRY_PENDING);
  DK_ASSIGN(const auto lost, find_lost_history(reader, now));
  if (!lost || !lost->knew(run.group(), run.is_recalled())) return std::nullopt;
  DK_ASSIGN(
      const auto failed,
      read_message<store::Execution>(
          reader, store::keys::execution(run.uid(), run.group(), target.node(), target.attempt())));
  if (failed.lost() && std::ranges::contains(job.retry_on(), "lost")) return std::nullopt;
  // Only a node's own result says when the attempt has ended.
  const bool has_end = failed.has_finished_at() && !failed.lost() && !failed.never_started();
  const Instant end = has_end ? model::get_time(failed.finished_at())
                              : std::min(Instant::from_unix_nanos(run.group()), lost->until);
  return std::optional(end + shortest_retry_pause(job, target));
}

bool has_withheld_retry(const std::vector<store::Execution>& attempts) {
  return std::ranges::any_of(attempts, &store::Execution::has_retry) &&
         std::ranges::all_of(attempts, [](const store::Execution& attempt) {
           return !attempt.lost() && (attempt.has_retry() || attempt.success());
         });
}

Result<void> bar_moved_attempts(const store::Reader& reader, Instant now,
                                std::vector<store::OpenGroup>* runs) {
  DK_ASSIGN(const auto lost, find_lost_history(reader, now));
  if (!lost) return {};
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  // A recovery raises the fence, so it tells the attempts of the old servers from later ones.
  const auto is_undelivered = [limit = cluster.fence_offset() + lost->index](const auto& target) {
    return target.phase() == store::Target::OPEN && !target.has_started_at() &&
           target.fence() < limit;
  };
  for (store::OpenGroup& run : *runs) {
    if (std::ranges::none_of(run.targets(), is_undelivered)) continue;
    DK_ASSIGN(const auto job, find_job_rows(reader, run.uid()));
    if (!job) continue;
    DK_ASSIGN(const Instant doubt_end, find_doubt_end(reader, *lost, job->definition,
                                                      {.root_uid = run.root().uid(), .run = &run}));
    const Instant launched_at = Instant::from_unix_nanos(run.group());
    if (std::min(launched_at, lost->until) > doubt_end) continue;
    for (store::Target& target : *run.mutable_targets()) {
      if (is_undelivered(target)) model::set_time(target.mutable_started_at(), launched_at);
    }
  }
  return {};
}

}  // namespace dkron::state
