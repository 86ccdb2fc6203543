// Whether the jobs that a job `needs` have succeeded for one of its scheduled times.
//
// The latest scheduled time of the needed job in the window decides, and the latest run for that
// time gives its result. Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "core/state/start/need_status.h"
#include "core/state/start/waiting_times.h"
#include "lib/base/time_zone.h"

namespace dkron::state {

// One status for each need. `zone` is the server's. An apply rule passes none, and a need that
// depends on a schedule is then not met; the leader judges it a moment later.
Result<NeedStatuses> judge_needs(const store::Reader& reader, const store::JobDefinition& job,
                                 Instant time, const TimeZone* zone);

// Judges the waiting times of a job, which share their results if they share the needed run. The
// cost therefore grows with the number of those runs. It keeps references to its arguments.
class WaitJudge {
 public:
  static Result<WaitJudge> read(const store::Reader& reader, const store::JobDefinition& job,
                                const TimeZone& zone);
  // `times` are among the job's waiting times, oldest first.
  WaitJudge(const store::Reader& reader, const store::JobDefinition& job, const TimeZone& zone,
            std::vector<store::WaitingTime> times);

  const std::vector<store::WaitingTime>& times() const { return times_; }
  const store::WaitingTime* find(Instant time) const;  // Null if it is not among times().
  // As judge_needs(), but a need that a waiting time has met stays so when its records are trimmed.
  Result<NeedStatuses> judge(Instant time);
  // The same for one need, by its position in the job.
  Result<store::NeedStatus> judge(Instant time, int position);

 private:
  struct Judged {
    store::NeedStatus status;
    std::size_t same_until = 0;  // The last of times_ that is known to have that status too.
  };

  Result<Judged*> judge_at(int need, std::size_t index);
  Result<const store::NeedStatus*> search(int need, std::size_t index);

  const store::Reader& reader_;
  const store::JobDefinition& job_;
  const TimeZone& zone_;
  std::vector<store::WaitingTime> times_;
  std::vector<std::map<std::size_t, Judged>> judged_;  // By need, and by position in times_.
};

// For views. A time that is not waiting is judged as if its wait began now.
Result<NeedsVerdict> preview_needs(const store::Reader& reader, const store::JobDefinition& job,
                                   Instant time, const TimeZone& zone, Instant now);

}  // namespace dkron::state
