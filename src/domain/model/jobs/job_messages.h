// Copies a job's settings to and from store::JobDefinition and types::v1::Job.
//
// It covers every row of the field table whose type has the same shape in both messages. Times,
// maps and processors differ, so rows.cpp and wire.cpp convert those. Thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "domain/model/jobs/job_fields.h"
#include "domain/model/twin_messages.h"

namespace dkron::model {

void encode_field(const std::vector<std::string>& list, auto* message) {
  message->Assign(list.begin(), list.end());
}
void decode_field(const auto& message, std::vector<std::string>* list) {
  list->assign(message.begin(), message.end());
}

void encode_field(const std::optional<MissedRuns>& missed, auto* message) {
  message->set_policy(static_cast<decltype(message->policy())>(missed->policy));
  message->set_window_ns(missed->window.count());
}
// A policy from a later version reads as the default.
void decode_field(const auto& message, std::optional<MissedRuns>* missed) {
  missed->emplace().window = Duration(message.window_ns());
  if (message.Policy_IsValid(message.policy()))
    (*missed)->policy = static_cast<MissedPolicy>(message.policy());
}

void encode_field(const std::optional<RetryPauses>& pauses, auto* message) {
  message->set_delay_ns(pauses->delay.count());
  message->set_factor_percent(pauses->factor_percent);
  message->set_max_delay_ns(pauses->max_delay.count());
  message->set_jitter_percent(pauses->jitter_percent);
}
void decode_field(const auto& message, std::optional<RetryPauses>* pauses) {
  *pauses = get_pauses(message);
}

void encode_field(const DeclaredInputs& declared, auto* message) {
  for (const auto& [name, input] : declared) {
    auto& entry = (*message)[name];
    entry.set_is_required(input.is_required);
    if (input.default_value) entry.set_default_value(*input.default_value);
    encode_field(input.options, entry.mutable_options());
  }
}
void decode_field(const auto& message, DeclaredInputs* declared) {
  for (const auto& [name, entry] : message) {
    DeclaredInput& input = (*declared)[name];
    input.is_required = entry.is_required();
    if (entry.has_default_value()) input.default_value = entry.default_value();
    decode_field(entry.options(), &input.options);
  }
}

void encode_field(const JobSecrets& secrets, auto* message) {
  message->mutable_env()->insert(secrets.env.begin(), secrets.env.end());
  message->mutable_config()->insert(secrets.config.begin(), secrets.config.end());
}
void decode_field(const auto& message, JobSecrets* secrets) {
  secrets->env.insert(message.env().begin(), message.env().end());
  secrets->config.insert(message.config().begin(), message.config().end());
}

void encode_field(const std::vector<Need>& needs, auto* message) {
  for (const Need& need : needs) {
    auto* entry = message->Add();
    entry->set_job(need.job);
    entry->set_within_ns(need.within.count());
    entry->set_max_wait_ns(need.max_wait.count());
  }
}
void decode_field(const auto& message, std::vector<Need>* needs) {
  for (const auto& entry : message)
    needs->push_back({entry.job(), Duration(entry.within_ns()), Duration(entry.max_wait_ns())});
}

enum class ProtoShape : std::uint8_t { Scalar, Nanoseconds, Repeated, Message, Different };

constexpr ProtoShape shape_of(FieldType type) {
  using enum FieldType;
  if (type == Text || type == Boolean || type == Number || type == Count) return ProtoShape::Scalar;
  if (type == List || type == Codes || type == Inputs || type == Needs) return ProtoShape::Repeated;
  if (type == CatchUp || type == Backoff || type == Secrets) return ProtoShape::Message;
  return type == Interval ? ProtoShape::Nanoseconds : ProtoShape::Different;
}

// `job` is a Job. Its type is deduced so that only the branch for a row's type has to compile.
// `message` has no settings yet. Setting an empty string there would allocate it.
void encode_settings(const auto& job, auto* message) {
  message->set_is_confined(job.is_confined);
  message->set_has_version12_defaults(!job.has_former_defaults);
  message->set_disabled_by_file(job.disabled_by_file);
  if (!job.cluster_timezone.empty()) message->set_cluster_timezone(job.cluster_timezone);
  if (!job.dropped_setting.empty()) message->set_dropped_setting(job.dropped_setting);
#define DK_JOB_SETTING(key, field, type, ...)                                                      \
  if constexpr (constexpr auto kShape = shape_of(FieldType::type); kShape == ProtoShape::Scalar) { \
    if (is_nonzero(job.field)) message->set_##field(job.field);                                    \
  } else if constexpr (kShape == ProtoShape::Nanoseconds) {                                        \
    message->set_##field##_ns(job.field.count());                                                  \
  } else if constexpr (kShape != ProtoShape::Different) {                                          \
    if (is_nonzero(job.field)) encode_field(job.field, message->mutable_##field());                \
  }
#define DK_JOB_STATUS(...)
#include "domain/model/jobs/job_fields.inc"
}

// `job` points to a Job that has no settings yet.
void decode_settings(const auto& message, auto* job) {
  job->is_confined = message.is_confined();
  job->has_former_defaults = !message.has_version12_defaults();
  job->disabled_by_file = message.disabled_by_file();
  if (!message.cluster_timezone().empty()) job->cluster_timezone = message.cluster_timezone();
  if (!message.dropped_setting().empty()) job->dropped_setting = message.dropped_setting();
#define DK_JOB_SETTING(key, field, type, ...)                                                      \
  if constexpr (constexpr auto kShape = shape_of(FieldType::type); kShape == ProtoShape::Scalar) { \
    if (job->field != message.field()) job->field = message.field();                               \
  } else if constexpr (kShape == ProtoShape::Nanoseconds) {                                        \
    job->field = Duration(message.field##_ns());                                                   \
  } else if constexpr (kShape == ProtoShape::Repeated) {                                           \
    decode_field(message.field(), &job->field);                                                    \
  } else if constexpr (kShape == ProtoShape::Message) {                                            \
    if (message.has_##field()) decode_field(message.field(), &job->field);                         \
  }
#define DK_JOB_STATUS(...)
#include "domain/model/jobs/job_fields.inc"
}

}  // namespace dkron::model
