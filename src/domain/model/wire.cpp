#include "domain/model/wire.h"

#include "domain/model/jobs/job_messages.h"
#include "domain/model/twin_messages.h"

#include <algorithm>

#include "types/v1/dkron.pb.h"

namespace dkron::model {
namespace {

using google::protobuf::Timestamp;
using Wire = types::v1::Job;
using WireMap = google::protobuf::Map<std::string, std::string>;

Instant get_timestamp(const Timestamp& message) {
  return Instant::nearest(message.seconds(), message.nanos());
}

void set_nullable(Wire::NullableTime* message, Instant t) {
  if (t.is_zero()) return;
  message->set_has_value(true);
  set_wire_time(message->mutable_time(), t);
}

Instant get_nullable(const Wire::NullableTime& message) {
  return message.has_value() && message.has_time() ? get_timestamp(message.time()) : Instant();
}

void set_wire_map(WireMap* message, const StringMap& map) {
  for (const auto& [key, value] : map) (*message)[key] = value;
}

StringMap get_wire_map(const WireMap& message) {
  return StringMap(message.begin(), message.end());
}

void set_wire_map(Wire* job, WireMap* message, const char* name,
                  const std::optional<StringMap>& map) {
  if (!map) return;
  set_wire_map(message, *map);
  if (map->empty()) job->add_empty_maps(name);
}

std::optional<StringMap> get_wire_map(const Wire& job, const WireMap& message,
                                      std::string_view name) {
  const auto& empty = job.empty_maps();
  if (message.empty() && std::find(empty.begin(), empty.end(), name) == empty.end()) return {};
  return get_wire_map(message);
}

// The fields that the original does not know.
void add_ours(const Job& job, Wire* message) {
  message->set_uid(job.uid);
  message->set_revision(job.revision);
  message->set_schedule_revision(job.schedule_revision);
  message->set_version(job.version);
  if (!job.last_instant.is_zero()) set_wire_time(message->mutable_last_instant(), job.last_instant);
  if (!job.decided_until.is_zero())
    set_wire_time(message->mutable_decided_until(), job.decided_until);
  if (!job.last_missed.is_zero()) set_wire_time(message->mutable_last_missed(), job.last_missed);
  message->set_open_groups(job.open_groups);
  message->set_consecutive_failures(job.consecutive_failures);
  message->set_disabled_reason(job.disabled_reason);
  message->set_success_overdue(job.is_success_overdue);
  message->set_blocked_by(job.blocked_by);
  message->set_failed_pipeline_run(job.failed_pipeline_run);
  message->set_failed_pipeline_step(job.failed_pipeline_step);
  encode_field(job.needed_by, message->mutable_needed_by());
  message->set_waiting_times(job.waiting_times);
  message->set_deadline_status(job.deadline_status);
  message->set_held_by(job.held_by);
  message->set_held_reason(job.held_reason);
  if (!job.held_since.is_zero()) set_wire_time(message->mutable_held_since(), job.held_since);
  if (!job.held_until.is_zero()) set_wire_time(message->mutable_held_until(), job.held_until);
}

void read_ours(const Wire& message, Job* job) {
  job->uid = message.uid();
  job->revision = message.revision();
  job->schedule_revision = message.schedule_revision();
  job->version = message.version();
  if (message.has_last_instant()) job->last_instant = get_timestamp(message.last_instant());
  if (message.has_decided_until()) job->decided_until = get_timestamp(message.decided_until());
  if (message.has_last_missed()) job->last_missed = get_timestamp(message.last_missed());
  job->open_groups = message.open_groups();
  job->consecutive_failures = message.consecutive_failures();
  job->disabled_reason = message.disabled_reason();
  job->is_success_overdue = message.success_overdue();
  job->blocked_by = message.blocked_by();
  job->failed_pipeline_run = message.failed_pipeline_run();
  job->failed_pipeline_step = message.failed_pipeline_step();
  decode_field(message.needed_by(), &job->needed_by);
  job->waiting_times = message.waiting_times();
  job->deadline_status = message.deadline_status();
  job->held_by = message.held_by();
  job->held_reason = message.held_reason();
  job->held_since = get_wire_time(message.held_since());
  job->held_until = get_wire_time(message.held_until());
}

}  // namespace

void set_wire_time(Timestamp* message, Instant t) {
  message->set_seconds(t.unix_seconds());
  message->set_nanos(t.nanos());
}

Instant get_wire_time(const Timestamp& message) {
  // An absent field reads as the one default instance.
  if (&message == &Timestamp::default_instance()) return Instant();
  return get_timestamp(message);
}

void to_wire(const Job& job, Wire* message) {
  message->set_success_count(job.success_count);
  message->set_error_count(job.error_count);
  set_wire_map(message, message->mutable_tags(), "tags", job.tags);
  set_wire_map(message, message->mutable_prefer_tags(), "prefer_tags", job.prefer_tags);
  set_wire_map(message, message->mutable_outputs(), "outputs", job.outputs);
  for (const std::string& child : job.dependent_jobs) message->add_dependent_jobs(child);
  set_wire_map(message, message->mutable_executor_config(), "executor_config", job.executor_config);
  message->set_status(job.status);
  set_wire_map(message, message->mutable_metadata(), "metadata", job.metadata);
  set_wire_time(message->mutable_next(), job.next);
  set_nullable(message->mutable_last_success(), job.last_success);
  set_nullable(message->mutable_last_error(), job.last_error);
  for (const auto& [name, config] : job.processors)
    set_wire_map((*message->mutable_processors())[name].mutable_config(), config);
  set_nullable(message->mutable_expires_at(), job.expires_at);
  set_nullable(message->mutable_starts_at(), job.starts_at);
  encode_settings(job, message);
  add_ours(job, message);
}

Job from_wire(const Wire& message) {
  Job job;
  job.success_count = message.success_count();
  job.error_count = message.error_count();
  job.tags = get_wire_map(message, message.tags(), "tags");
  job.prefer_tags = get_wire_map(message, message.prefer_tags(), "prefer_tags");
  job.outputs = get_wire_map(message, message.outputs(), "outputs");
  job.dependent_jobs.assign(message.dependent_jobs().begin(), message.dependent_jobs().end());
  job.executor_config = get_wire_map(message, message.executor_config(), "executor_config");
  job.status = message.status();
  job.metadata = get_wire_map(message, message.metadata(), "metadata");
  job.next = get_wire_time(message.next());
  job.last_success = get_nullable(message.last_success());
  job.last_error = get_nullable(message.last_error());
  for (const auto& [name, config] : message.processors())
    job.processors[name] = get_wire_map(config.config());
  job.expires_at = get_nullable(message.expires_at());
  job.starts_at = get_nullable(message.starts_at());
  decode_settings(message, &job);
  read_ours(message, &job);
  return job;
}

void to_wire(const Execution& e, types::v1::Execution* message) {
  message->set_job_name(e.job_name);
  message->set_success(e.success);
  message->set_output(e.output);
  message->set_node_name(e.node_name);
  message->set_group(e.group);
  message->set_attempt(e.attempt);
  set_wire_time(message->mutable_started_at(), e.started_at);
  set_wire_time(message->mutable_finished_at(), e.finished_at);
  message->set_lost(e.lost);
  if (!e.scheduled_at.is_zero()) set_wire_time(message->mutable_scheduled_at(), e.scheduled_at);
  message->set_output_bytes(e.output_bytes);
  message->set_output_truncated(e.output_truncated);
  message->set_canceled_by(e.canceled_by);
  set_ending(e, message);
  message->set_never_started(e.never_started);
  message->set_retry_after_ns(e.retry_after.count());
  if (!e.values.empty()) set_wire_map(message->mutable_values(), e.values);
}

Execution from_wire(const types::v1::Execution& message) {
  Execution e;
  e.job_name = message.job_name();
  e.success = message.success();
  e.output = message.output();
  e.node_name = message.node_name();
  e.group = message.group();
  e.attempt = message.attempt();
  e.started_at = get_wire_time(message.started_at());
  e.finished_at = get_wire_time(message.finished_at());
  e.lost = message.lost();
  e.scheduled_at = get_wire_time(message.scheduled_at());
  e.output_bytes = message.output_bytes();
  e.output_truncated = message.output_truncated();
  e.canceled_by = message.canceled_by();
  read_ending(message, &e);
  e.never_started = message.never_started();
  e.retry_after = Duration(message.retry_after_ns());
  e.values = get_wire_map(message.values());
  return e;
}

}  // namespace dkron::model
