// The message of a step of an incident. It reads the disk: worker threads only.
#pragma once

#include "core/state/cluster/outages.h"
#include "extensions/notify/router.h"
#include "roles/leader/incidents/planner.h"

namespace dkron::leader {

struct MessageContext {
  const store::Reader& reader;
  const notify::Router& router;
  const JobProblems& jobs;
  Instant now;
};

// The step has a message. It also gets the title and the job for its row.
Result<store::AlertMessage> write_message(const MessageContext& context, IncidentStep* step);
// For an incident that `began` when the cluster had no leader.
IncidentText describe_outage_end(const store::Outages& outages, Instant began, bool has_problems);
// Cuts the texts to their limits, and makes them valid UTF-8.
void set_texts(const IncidentText& text, store::AlertMessage* message);

}  // namespace dkron::leader
