#include "core/state/pipelines/root_backfill.h"

#include <algorithm>

#include "backfill.pb.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"

namespace dkron::state {

Result<RootBackfill> find_root_backfill(const Pipeline& pipeline) {
  const store::PipelineRun& run = pipeline.run();
  if (!run.has_scheduled_at() || !is_unsuccessful(pipeline.phase(kRootStep)))
    return RootBackfill::None;
  DK_ASSIGN(const auto root, pipeline.step(kRootStep));
  const std::string key =
      store::keys::backfilled(run.root().uid(), model::get_time(run.scheduled_at()));
  DK_ASSIGN(const auto backfilled, read_message<store::BackfilledRun>(pipeline.reader(), key));
  if (backfilled.group() <= std::max(root.group(), run.root().group())) return RootBackfill::None;
  if (backfilled.result().empty() || backfilled.result() == "success") return RootBackfill::Started;
  return backfilled.no_start().lost_attempts() > 0 ? RootBackfill::Lost : RootBackfill::None;
}

}  // namespace dkron::state
