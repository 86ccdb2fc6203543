#include "core/state/pipelines/root_backfill.h"

#include <algorithm>

#include "backfill.pb.h"
#include "core/state/runs/run_history.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

// The row counts lost attempts only as long as the run may never have started.
Result<bool> was_attempt_lost(const store::Reader& reader, std::uint64_t uid,
                              const store::BackfilledRun& run) {
  if (run.no_start().lost_attempts() > 0) return true;
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  if (cluster_version_of(cluster) < kLostBackfillVersion) return false;
  DK_ASSIGN(const auto attempts, read_attempts(reader, uid, run.group()));
  return std::ranges::any_of(attempts, &store::Execution::lost);
}

}  // namespace

Result<RootBackfill> find_root_backfill(const Pipeline& pipeline) {
  const store::PipelineRun& run = pipeline.run();
  if (!run.has_scheduled_at() || run.superseded_by() != 0 ||
      !is_unsuccessful(pipeline.phase(kRootStep)))
    return RootBackfill::None;
  DK_ASSIGN(const auto root, pipeline.step(kRootStep));
  const std::uint64_t uid = run.root().uid();
  const std::string key = store::keys::backfilled(uid, model::get_time(run.scheduled_at()));
  DK_ASSIGN(const auto backfilled, read_message<store::BackfilledRun>(pipeline.reader(), key));
  if (backfilled.group() <= std::max(root.group(), run.root().group())) return RootBackfill::None;
  if (backfilled.result().empty() || backfilled.result() == "success") return RootBackfill::Started;
  DK_ASSIGN(const bool is_lost, was_attempt_lost(pipeline.reader(), uid, backfilled));
  return is_lost ? RootBackfill::Lost : RootBackfill::None;
}

}  // namespace dkron::state
