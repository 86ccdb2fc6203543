// How an owed time is finished. The apply rule, the leader, previews and advice all ask here.
// Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "core/state/owed/owed_rows.h"
#include "core/state/pipelines/resume_plan.h"

namespace dkron::state {

// The times of one job for which work is running, or is about to. It refers to its reader.
class TimesInProgress {
 public:
  static Result<TimesInProgress> read(const store::Reader& reader, const store::JobState& job);

  // For the time that the entry would finish next.
  Result<bool> has(const OwedEntry& entry) const;

 private:
  TimesInProgress(const store::Reader& reader, const store::JobState& job)
      : reader_(&reader), uid_(job.uid()), has_pipelines_(job.pipelines().active() > 0) {}

  Result<bool> has_returned_step(const OwedEntry& entry) const;

  const store::Reader* reader_;
  std::uint64_t uid_;
  bool has_pipelines_;
  std::set<std::int64_t> times_;
};

struct FinishPlan {
  enum class Action : std::uint8_t {
    Launch,
    ContinueAfterRoot,  // In a new pipeline run.
    Resume,
    InProgress,
    Wait,
    Blocked,  // Nothing can start, until a user does something.
  };
  Action action = Action::Launch;
  // For Wait, it completes "It waits for ...", and for Blocked, "It cannot be finished, because
  // ...". It names no job.
  std::string cause{};
  store::LedgerRow::Reason reason = store::LedgerRow::NONE;  // Of a wait, if it has one.
  std::string step{};                                        // That is blocked, if it is one.
  ResumeRequest request{};
  std::vector<std::string> resumed{};    // The steps that start again.
  std::vector<std::string> following{};  // Those that may run after them.
  std::vector<std::string> merged{};     // See ResumePlan.
  std::vector<std::string> passed_over{};
};

// Whether the job's starts_at has not come, or it has expired.
bool is_outside_period(const store::JobDefinition& job, Instant now);
// Whether a launch for the entry leaves out its done nodes.
bool spares_nodes(const store::JobState& job, const OwedEntry& entry);
// It assumes the user's consent, and leaves needs and nodes to the leader.
Result<FinishPlan> plan_finish(const store::Reader& reader, const FoundJob& job,
                               const TimesInProgress& running, const OwedEntry& entry, Instant now);

}  // namespace dkron::state
