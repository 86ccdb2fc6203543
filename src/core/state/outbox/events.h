// What the notification of a change says. Pure functions.
//
// The outbox stores these texts, so they can change only with a new cluster version.
#pragma once

#include <string_view>

#include "core/state/changes.h"
#include "outbox.pb.h"

namespace dkron::state {

// The processors that notify people.
constexpr bool is_alert_processor(std::string_view name) {
  return name == "email" || name == "slack";
}

// Of the job, these set only the name in the execution.
store::NotificationEvent event_of(model::News news, model::Execution execution);
store::NotificationEvent event_of(const Alert& alert);
store::NotificationEvent event_of(const InstantsSkipped& change);
store::NotificationEvent event_of(const RunTooLong& change);
store::NotificationEvent event_of(const JobAutoDisabled& change);
store::NotificationEvent event_of(const SuccessOverdue& change);
store::NotificationEvent late_event(const AttemptOpened& change, Duration lag);

// Copies what messages need, because the job may be edited or deleted before they are sent.
void attach_job(const store::JobDefinition& definition, store::NotificationEvent* event);

}  // namespace dkron::state
