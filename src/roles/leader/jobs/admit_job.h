// What the leader decides about a valid job before it is saved, whichever door it came through:
// its defaults, and whether a part of it would be lost. Pure function, thread-safe.
#pragma once

#include "domain/model/jobs/job_defaults.h"
#include "domain/model/shared_job.h"
#include "extensions/executor/registry.h"

namespace dkron::leader {

struct AdmissionRules {
  const executor::Registry& executors;
  model::ClusterDefaults cluster;
  TimeZone server_zone;
  Instant now;
  model::JobOrigin origin = model::JobOrigin::Request;
  bool has_history = false;  // It has run elsewhere, so its time may have passed.
};

struct AdmittedJob {
  model::SharedJob job;
  Instant passed_time{};  // Not zero: its first scheduled time, which is in the past.
};

// `stored` is null for a new job.
Result<AdmittedJob> admit_job(const AdmissionRules& rules, const model::SharedJob& job,
                              const model::Job* stored);

}  // namespace dkron::leader
