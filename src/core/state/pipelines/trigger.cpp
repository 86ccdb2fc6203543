#include "core/state/pipelines/trigger.h"

#include "core/state/backfill/backfill_rows.h"
#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/base/try.h"

namespace dkron::state {

Result<Trigger> read_trigger(const store::Reader& reader, const store::FollowUp& follow_up,
                             const std::string& job, Instant now) {
  Trigger trigger{{RunKind::Dependent, now, now}};
  StartRequest& request = trigger.request;
  if (job != follow_up.job_name()) {
    if (follow_up.has_root()) trigger.root = follow_up.root();
  } else {
    request.turn_ticket = -static_cast<std::uint64_t>(follow_up.group());
    if (follow_up.has_queued_root()) trigger.root = follow_up.queued_root();
    if (follow_up.has_queued_instant()) {
      request.kind = RunKind::Queued;
      request.time = model::get_time(follow_up.queued_instant());
    }
  }
  if (!trigger.root) return trigger;
  DK_ASSIGN(const auto pipeline, find_pipeline(reader, *trigger.root));
  if (!pipeline || !pipeline->is_backfill()) return trigger;
  request.kind = RunKind::BackfillStep;
  DK_ASSIGN(const auto backfill, find_backfill(reader, trigger.root->uid()));
  if (pipeline->backfill_id() != 0 && backfill && backfill->status() == store::Backfill::CANCELED)
    request.withdrawal = Withdrawal::BackfillCanceled;
  return trigger;
}

Result<store::OpenGroup> preview_step(const store::Reader& reader, const Trigger& trigger,
                                      const store::JobDefinition& definition) {
  store::OpenGroup run;
  if (!trigger.root) return run;
  DK_ASSIGN(const auto pipeline, find_pipeline(reader, *trigger.root));
  if (!pipeline) return run;
  if (trigger.root->uid() == definition.uid() && pipeline->has_inputs())
    *run.mutable_inputs() = pipeline->inputs();
  for (const std::string& name : model::parents_of(definition)) {
    DK_ASSIGN(const auto parent,
              read_message<store::PipelineStep>(reader, step_key(*trigger.root, name)));
    for (const auto& [key, value] : parent.values())
      (*run.mutable_step()->mutable_received())[key] = value;
  }
  return run;
}

}  // namespace dkron::state
