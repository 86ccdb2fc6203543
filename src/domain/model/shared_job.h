// SharedJob: a job that is being saved, as one immutable value for every stage of the write path.
//
// A Job has over a hundred members, so even moving one is expensive. Copies of a SharedJob refer to
// the same Job, and to its schedule, which is parsed when it is first needed. Thread-safe.
#pragma once

#include <memory>

#include "domain/model/jobs/job.h"

namespace dkron::model {

class SharedJob {
 public:
  // Implicit, so that a caller that uses the job only once can pass it as it is.
  SharedJob(Job&& job);
  SharedJob(const Job& job);

  const Job& operator*() const;
  const Job* operator->() const { return &**this; }

  // The result of parse_schedule().
  Result<cron::Schedule> schedule(const TimeZone& server_zone) const;

  // Another form of this job, such as the stored one. It keeps the schedule if that still applies.
  SharedJob revised(Job&& job) const;

 private:
  struct Content;
  std::shared_ptr<Content> content_;
};

// The same checks as for a Job.
Result<void> validate(const SharedJob& job, const TimeZone& server_zone);

}  // namespace dkron::model
