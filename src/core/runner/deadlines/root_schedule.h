// RootSchedule: the scheduled times of a job without parents, whether or not they were launched.
//
// Times that have an outcome come from the ledger, so an edit of the schedule neither adds nor
// removes past times. The others follow from the schedule. A run that is lost because the clocks
// go forward counts at the time that `dst_policy: run_once_after_gap` would give it.
// It must not outlive its reader.
// Reads the disk: worker threads only.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "core/state/definitions/job_rows.h"
#include "domain/model/jobs/job.h"

namespace dkron::runner {

class RootSchedule {
 public:
  static Result<RootSchedule> read(const store::Reader& reader, const state::FoundJob& root,
                                   const TimeZone& server_zone);

  const model::Job& job() const { return job_; }
  const cron::Schedule& schedule() const { return schedule_; }

  // At most `limit` times after `after`, in order, up to and including the first one after `now`.
  Result<std::vector<Instant>> list_times(Instant after, Instant now, std::size_t limit) const;

  // Whether the clocks go forward at that time, apart from the jitter.
  bool follows_gap(Instant time) const { return gap_before(time) > Duration(0); }
  // Whether it stands for a run that the present schedule loses in that gap.
  bool is_lost_in_gap(Instant time) const;

 private:
  // Both ends are scheduled times. If `first` is zero, the start is unknown.
  struct Range {
    Instant first;
    Instant last;
    bool is_excluded = false;  // By `starts_at` or `expires_at`, as they were then.
  };

  RootSchedule(const store::Reader& reader, model::Job job, cron::Schedule schedule,
               Instant unchanged_since);
  Result<std::vector<Range>> list_decided(Instant after) const;
  Result<std::vector<Instant>> list_scheduled(Instant after, Instant now, std::size_t limit) const;
  Duration gap_before(Instant time) const;
  Instant first_after(Instant time, Instant known) const;

  const store::Reader* reader_;
  model::Job job_;
  cron::Schedule schedule_;
  Instant unchanged_since_;  // Of the job and its calendars.
};

}  // namespace dkron::runner
