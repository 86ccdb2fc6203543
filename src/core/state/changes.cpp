#include "core/state/changes.h"

#include <algorithm>
#include <chrono>

#include "core/state/definitions/node_wait.h"
#include "core/state/runs/gaps.h"
#include "domain/model/news.h"
#include "domain/model/rows.h"

namespace dkron::state {

std::string_view to_string(Status status) {
  switch (status) {
    case Status::None: return "";
    case Status::Success: return "success";
    case Status::Failed: return "failed";
    case Status::PartiallyFailed: return "partially_failed";
  }
  return "";
}

Status parse_status(std::string_view text) {
  if (text == "success") return Status::Success;
  if (text == "failed") return Status::Failed;
  if (text == "partially_failed") return Status::PartiallyFailed;
  return Status::None;
}

namespace {

// One-off jobs and jobs with their own missed-run policy are kept apart from the others, so that
// a burst of timers does not cost those their runs.
std::uint32_t lane_of(const store::JobDefinition& definition) {
  const std::hash<std::string> hash;
  if (!definition.pool().empty()) return static_cast<std::uint32_t>(hash(definition.pool()));
  std::size_t lane = hash(definition.executor());
  for (const auto& [key, value] : definition.tags().entries())
    lane += (hash(key) | 1) * hash(value);
  lane = 2 * lane + (definition.schedule().starts_with("@at ") ? 1 : 0);
  return static_cast<std::uint32_t>(2 * lane + (definition.has_missed_runs() ? 1 : 0));
}

bool has_fixed_times(const store::JobDefinition& definition) {
  if (definition.schedules().empty()) return model::is_one_time_schedule(definition.schedule());
  return std::ranges::all_of(definition.schedules(), model::is_fixed_time);
}

}  // namespace

void summarize_definition(const store::JobDefinition& definition, JobSummary* summary) {
  summary->uid = definition.uid();
  summary->schedule_revision = definition.schedule_revision();
  summary->name = definition.name();
  summary->displayname = definition.displayname();
  summary->disabled = definition.disabled();
  summary->has_delete_after = definition.delete_after_ns() > 0;
  summary->has_expiry = definition.has_expires_at();
  summary->has_finish_by = !definition.finish_by().empty();
  summary->has_parent = !model::parents_of(definition).empty();
  summary->has_processors = definition.processors_size() > 0;
  summary->has_webhook = definition.metadata().entries().contains(model::kWebhookKey);
  summary->has_former_defaults = !definition.has_version12_defaults();
  summary->drops_setting = !definition.dropped_setting().empty();
  summary->has_pool = !definition.pool().empty();
  summary->is_one_off = has_fixed_times(definition);
  summary->lane = lane_of(definition) & JobFlags::kLaneMask;
  summary->node_window_s =
      static_cast<std::uint32_t>(std::chrono::ceil<seconds>(node_window_of(definition)).count());
}

OwedTimes owed_times_of(const store::JobState& state) {
  const auto capped = [](std::uint64_t count) {
    return static_cast<std::uint32_t>(std::min<std::uint64_t>(count, UINT32_MAX));
  };
  const store::JobState::Owed& owed = state.owed();
  return {capped(owed.failed_times()), capped(owed.missed_times()), capped(owed.uncertain_times())};
}

void summarize_state(const store::JobState& state, JobSummary* summary) {
  summary->version = state.version();
  summary->next = model::get_time(state.next());
  summary->last_instant = model::get_time(state.last_instant());
  summary->last_success = model::get_time(state.last_success());
  summary->last_error = model::get_time(state.last_error());
  summary->last_missed = model::get_time(state.last_missed());
  summary->success_deadline_ns = summary->hold_end_ns = 0;
  if (state.has_success_deadline())
    summary->success_deadline_ns = model::get_time(state.success_deadline()).unix_nanos();
  if (state.hold().has_until())
    summary->hold_end_ns = model::get_time(state.hold().until()).unix_nanos();
  summary->is_auto_disabled = !state.disabled_reason().empty();
  summary->is_blocked = !state.blocked_by().empty();
  summary->is_deadline_at_risk = state.deadline_status() == "at_risk";
  summary->has_missed_deadline = state.deadline_status() == "missed";
  summary->has_failed_pipeline = state.pipelines().failed_run() != 0;
  summary->has_children = !state.dependent_jobs().empty();
  summary->is_overdue = state.is_success_overdue();
  summary->waits_for_node = state.waits_for_node();
  summary->is_held = state.has_hold();
  summary->is_queued = state.is_queued();
  summary->has_overlapping_runs = state.open_groups() > 1;
  summary->has_hung_run = state.has_hung_run();
  summary->may_be_spent = state.has_spent_version();
  summary->success_count = state.success_count();
  summary->error_count = state.error_count();
  summary->status = parse_status(state.status());
  summary->last_gap = last_gap_of(state);
  summary->has_gap = summary->last_gap != 0;
  summary->is_running = state.open_groups() > 0;
  summary->owes = state.has_owed();
  summary->owed = state.has_owed() ? owed_times_of(state) : OwedTimes();
  summary->is_finishing_owed = state.has_owed() && state.owed().requested() > 0;
  summary->has_unlisted_owed = state.has_owed() && state.owed().unlisted() > 0;
  summary->is_failure_settled =
      state.settled_run() != 0 && state.settled_run() == state.status_group();
  summary->is_miss_settled =
      state.has_settled_missed() && summary->last_missed <= model::get_time(state.settled_missed());
}

JobSummary summarize(const store::JobDefinition& definition, const store::JobState& state) {
  JobSummary summary;
  summarize_definition(definition, &summary);
  summarize_state(state, &summary);
  return summary;
}

namespace {

model::RunOrigin::Cause cause_of(const store::OpenGroup& group) {
  using Cause = model::RunOrigin::Cause;
  switch (group.kind()) {
    case store::OpenGroup::MANUAL:
      return group.has_inputs() ? Cause::ManualWithInputs : Cause::Manual;
    case store::OpenGroup::DEPENDENT: return Cause::Parent;
    case store::OpenGroup::BACKFILL: return Cause::Backfill;
    default: return Cause::Schedule;
  }
}

model::PipelineContextPtr pipeline_context_of(const store::OpenGroup& group) {
  if (!group.has_step()) return nullptr;
  const store::OpenGroup::Step& step = group.step();
  model::PipelineContext context{step.has_children(),
                                 model::get_time(step.scheduled_at()),
                                 {step.received().begin(), step.received().end()},
                                 step.has_optional_values(),
                                 {step.fallback_inputs().begin(), step.fallback_inputs().end()}};
  for (const std::string& name : step.unsent_values()) context.values.erase(name);
  return std::make_shared<const model::PipelineContext>(std::move(context));
}

}  // namespace

Instant admission_time(const store::OpenGroup& group, const store::Target& target) {
  return target.has_admitted_at() ? model::get_time(target.admitted_at())
                                  : Instant::from_unix_nanos(group.group());
}

AttemptOpened attempt_of(std::shared_ptr<const model::Job> job, const store::OpenGroup& group,
                         int index, model::RunInputsPtr inputs) {
  const store::Target& target = group.targets(index);
  const auto number =
      target.number() != 0 ? target.number() : static_cast<std::uint32_t>(index + 1);
  return {.job = std::move(job),
          .group = group.group(),
          .node = target.node(),
          .attempt = target.attempt(),
          .fence = target.fence(),
          .scheduled_at = model::get_time(group.scheduled_at()),
          .journal = target.journal(),
          .inputs = std::move(inputs),
          .is_repetition = !group.repeats().empty() || group.has_root() || target.has_lost_at() ||
                           group.kind() == store::OpenGroup::BACKFILL,
          .started_at = model::get_time(target.started_at()),
          .origin = {cause_of(group), number, group.root().uid(), group.root().group()},
          .pool = target.pool(),
          .admitted_at = admission_time(group, target),
          .pipeline = pipeline_context_of(group),
          .canceled_by = target.canceled_by(),
          .gets_pipeline_time = group.gets_pipeline_time() && group.has_step()};
}

}  // namespace dkron::state
