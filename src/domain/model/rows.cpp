#include "domain/model/rows.h"

#include "domain/model/jobs/job_messages.h"
#include "domain/model/twin_messages.h"

namespace dkron::model {
namespace {

void set_map(store::StringMap* message, const StringMap& map) {
  auto& entries = *message->mutable_entries();
  for (const auto& [key, value] : map) entries[key] = value;
}

StringMap get_map(const store::StringMap& message) {
  return StringMap(message.entries().begin(), message.entries().end());
}

}  // namespace

void set_time(store::Time* message, Instant t) {
  message->set_seconds(t.unix_seconds());
  message->set_nanos(t.nanos());
}

Instant get_time(const store::Time& message) {
  // An absent field reads as the one default instance.
  if (&message == &store::Time::default_instance()) return Instant();
  return Instant::nearest(message.seconds(), message.nanos());
}

Duration stored_default_window(const Job& job) {
  if (job.missed_runs || job.has_former_defaults || job.schedule.starts_with("@at "))
    return Duration(0);
  const Duration window = job.missed().window;
  return window == MissedRuns::kDefaultWindow ? Duration(0) : window;
}

// All timers have the same one, so they do not store it.
Duration default_window_of(const store::JobDefinition& d) {
  const bool is_timer =
      d.schedule().starts_with("@at ") && d.parent_job().empty() && d.parents().empty();
  if (is_timer && d.has_version12_defaults() && !d.has_missed_runs()) return hours(1);
  return std::max(Duration(d.default_window_ns()), MissedRuns::kDefaultWindow);
}

store::JobDefinition to_definition(const Job& job) {
  store::JobDefinition d;
  d.set_uid(job.uid);
  d.set_revision(job.revision);
  d.set_schedule_revision(job.schedule_revision);
  if (job.tags) set_map(d.mutable_tags(), *job.tags);
  if (job.prefer_tags) set_map(d.mutable_prefer_tags(), *job.prefer_tags);
  if (job.outputs) set_map(d.mutable_outputs(), *job.outputs);
  if (job.metadata) set_map(d.mutable_metadata(), *job.metadata);
  for (const auto& [name, config] : job.processors)
    set_map(&(*d.mutable_processors())[name], config);
  if (job.executor_config) set_map(d.mutable_executor_config(), *job.executor_config);
  if (!job.expires_at.is_zero()) set_time(d.mutable_expires_at(), job.expires_at);
  if (!job.starts_at.is_zero()) set_time(d.mutable_starts_at(), job.starts_at);
  encode_settings(job, &d);
  d.set_default_window_ns(stored_default_window(job).count());
  return d;
}

store::JobState to_restored(const Job& job) {
  store::JobState state;
  state.set_success_count(job.success_count);
  state.set_error_count(job.error_count);
  if (!job.last_success.is_zero()) set_time(state.mutable_last_success(), job.last_success);
  if (!job.last_error.is_zero()) set_time(state.mutable_last_error(), job.last_error);
  if (!job.last_missed.is_zero()) set_time(state.mutable_last_missed(), job.last_missed);
  state.set_status(job.status);
  return state;
}

std::vector<std::string> parents_of(const store::JobDefinition& d) {
  if (!d.parent_job().empty()) return {d.parent_job()};
  return {d.parents().begin(), d.parents().end()};
}

void read_definition(const store::JobDefinition& d, Job* job) {
  job->uid = d.uid();
  job->revision = d.revision();
  job->schedule_revision = d.schedule_revision();
  if (d.has_tags()) job->tags = get_map(d.tags());
  if (d.has_prefer_tags()) job->prefer_tags = get_map(d.prefer_tags());
  if (d.has_outputs()) job->outputs = get_map(d.outputs());
  if (d.has_metadata()) job->metadata = get_map(d.metadata());
  for (const auto& [name, config] : d.processors()) job->processors[name] = get_map(config);
  if (d.has_executor_config()) job->executor_config = get_map(d.executor_config());
  job->expires_at = get_time(d.expires_at());
  job->starts_at = get_time(d.starts_at());
  decode_settings(d, job);
  job->default_window = d.has_missed_runs() ? Duration(0) : default_window_of(d);
}

void read_state(const store::JobState& s, Job* job) {
  job->version = s.version();
  job->success_count = s.success_count();
  job->error_count = s.error_count();
  job->last_success = get_time(s.last_success());
  job->last_error = get_time(s.last_error());
  job->last_missed = get_time(s.last_missed());
  job->dependent_jobs.assign(s.dependent_jobs().begin(), s.dependent_jobs().end());
  job->sticky_nodes.assign(s.sticky_nodes().begin(), s.sticky_nodes().end());
  job->status = s.status();
  job->next = get_time(s.next());
  job->last_instant = get_time(s.last_instant());
  job->decided_until = get_time(s.decided_until());
  job->open_groups = s.open_groups();
  job->consecutive_failures = s.consecutive_failures();
  job->disabled_reason = s.disabled_reason();
  job->blocked_by = s.blocked_by();
  const std::int64_t failed_run = s.pipelines().failed_run();
  job->failed_pipeline_run = failed_run == 0 ? std::string() : std::to_string(failed_run);
  job->failed_pipeline_step = s.pipelines().failed_step();
  job->needed_by.assign(s.needed_by().begin(), s.needed_by().end());
  job->waiting_times = s.waiting_times();
  job->deadline_status = s.deadline_status();
  job->held_by = s.hold().by();
  job->held_reason = s.hold().reason();
  job->held_since = get_time(s.hold().since());
  job->held_until = get_time(s.hold().until());
  job->is_success_overdue = s.is_success_overdue();
}

Job to_job(const store::JobDefinition& definition, const store::JobState& state) {
  Job job;
  read_definition(definition, &job);
  read_state(state, &job);
  return job;
}

store::Execution to_row(const Execution& e) {
  store::Execution row;
  row.set_job_name(e.job_name);
  row.set_group(e.group);
  row.set_node(e.node_name);
  row.set_attempt(e.attempt);
  if (!e.started_at.is_zero()) set_time(row.mutable_started_at(), e.started_at);
  if (!e.finished_at.is_zero()) set_time(row.mutable_finished_at(), e.finished_at);
  row.set_success(e.success);
  row.set_lost(e.lost);
  if (!e.scheduled_at.is_zero()) set_time(row.mutable_scheduled_at(), e.scheduled_at);
  row.set_output_bytes(e.output_bytes);
  row.set_output_truncated(e.output_truncated);
  row.set_canceled_by(e.canceled_by);
  set_ending(e, &row);
  set_inputs(e.inputs, &row);
  row.set_repeats(e.repeats);
  row.set_root_group(e.root_group);
  row.set_is_backfill(e.is_backfill);
  row.set_found_no_node(e.found_no_node);
  return row;
}

Execution to_execution(const store::Execution& row, std::string output) {
  Execution e;
  e.job_name = row.job_name();
  e.group = row.group();
  e.node_name = row.node();
  e.attempt = row.attempt();
  e.started_at = get_time(row.started_at());
  e.finished_at = get_time(row.finished_at());
  e.success = row.success();
  e.lost = row.lost();
  e.scheduled_at = get_time(row.scheduled_at());
  e.output_bytes = row.output_bytes();
  e.output_truncated = row.output_truncated();
  e.canceled_by = row.canceled_by();
  read_ending(row, &e);
  e.inputs = get_inputs(row);
  e.repeats = row.repeats();
  e.root_group = row.root_group();
  e.is_backfill = row.is_backfill();
  e.found_no_node = row.found_no_node();
  e.output = std::move(output);
  return e;
}

}  // namespace dkron::model
