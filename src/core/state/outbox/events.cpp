#include "core/state/outbox/events.h"

#include <utility>

#include "core/state/reasons.h"
#include "domain/model/rows.h"

namespace dkron::state {

using model::News;

store::NotificationEvent event_of(News news, model::Execution execution) {
  store::NotificationEvent event;
  event.set_news(std::string(to_string(news)));
  *event.mutable_execution() = model::to_row(execution);
  event.mutable_execution()->clear_inputs();
  event.set_output(std::move(execution.output));
  return event;
}

store::NotificationEvent event_of(const Alert& alert) {
  model::Execution run;
  run.job_name = alert.job_name;
  run.node_name = alert.node;
  run.started_at = alert.at;
  run.scheduled_at = alert.scheduled_at;
  run.success = topic_of(alert.news) != alert.news;
  run.output = alert.text;
  store::NotificationEvent event = event_of(alert.news, std::move(run));
  event.set_reason(alert.reason);
  event.set_page(alert.page);
  return event;
}

store::NotificationEvent event_of(const InstantsSkipped& change) {
  const std::string reason(reason_name(change.reason));
  std::string text = std::string(may_have_run(change.reason) ? "It is unknown whether a" : "No") +
                     " run was launched for the scheduled " +
                     (change.last == change.first ? "time " : "times ") +
                     format_rfc3339(change.first);
  if (change.last != change.first) {
    text += " through " + format_rfc3339(change.last) + " (" + std::to_string(change.count) +
            " in all)";
  }
  text += ": " + reason + ".";
  if (change.reason == store::LedgerRow::PARENT_LOST)
    text = "No run was launched: its parent succeeded after it had been recorded as lost.";
  return event_of(Alert{.news = News::Missed,
                        .job_name = change.job_name,
                        .scheduled_at = change.first,
                        .reason = reason,
                        .text = text});
}

store::NotificationEvent event_of(const RunTooLong& change) {
  model::Execution run = change.execution;
  run.output = "The run was launched at " + format_rfc3339(Instant::from_unix_nanos(run.group)) +
               " and is still running.";
  return event_of(News::TooLong, std::move(run));
}

store::NotificationEvent event_of(const JobAutoDisabled& change) {
  return event_of(Alert{.news = News::Disabled,
                        .job_name = change.job_name,
                        .at = change.at,
                        .reason = change.reason,
                        .text = "The job was disabled because " + change.reason +
                                ". To schedule it again, run `dkron job enable " + change.job_name +
                                "`."});
}

store::NotificationEvent event_of(const SuccessOverdue& change) {
  const std::string last =
      change.last_success.is_zero()
          ? "It has no successful run."
          : "Its last success was at " + format_rfc3339(change.last_success.floor_seconds()) + ".";
  return event_of(Alert{
      .news = News::NoSuccess,
      .job_name = change.job_name,
      .at = change.deadline,
      .text = "The job has not succeeded within " + format_duration(change.within) + ". " + last});
}

store::NotificationEvent late_event(const AttemptOpened& change, Duration lag) {
  model::Execution run;
  run.job_name = change.job->name;
  run.node_name = change.node;
  run.group = change.group;
  run.scheduled_at = change.scheduled_at;
  run.output = "The run was scheduled for " + format_rfc3339(change.scheduled_at) +
               " and was launched " + format_duration(lag) + " late.";
  return event_of(News::Late, std::move(run));
}

void attach_job(const store::JobDefinition& definition, store::NotificationEvent* event) {
  store::JobDefinition& job = *event->mutable_job();
  job.set_uid(definition.uid());
  job.set_name(definition.name());
  job.set_displayname(definition.displayname());
  job.set_description(definition.description());
  job.set_owner(definition.owner());
  job.set_owner_email(definition.owner_email());
  job.set_disabled(definition.disabled());
  job.set_schedule(definition.schedule());
  job.set_notify_after_failures(definition.notify_after_failures());
  *job.mutable_schedules() = definition.schedules();
  *job.mutable_notify_on() = definition.notify_on();
  job.set_has_version12_defaults(definition.has_version12_defaults());
  *job.mutable_notify() = definition.notify();
  *job.mutable_metadata() = definition.metadata();
  *job.mutable_tags() = definition.tags();
  for (const auto& [name, settings] : definition.processors()) {
    if (is_alert_processor(name)) (*job.mutable_processors())[name] = settings;
  }
}

}  // namespace dkron::state
