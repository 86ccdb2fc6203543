// The review of a job's deadlines: which are open, at risk, met or missed at this moment.
//
// The leader commits the result. Lists and previews show it without committing it, so they are
// current even without a leader. Reads the disk: worker threads only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/runner/deadlines/deadline_view.h"
#include "core/runner/deadlines/forecaster.h"
#include "core/state/features.h"

namespace dkron::runner {

// The result of a run that ends just before its deadline needs a moment to be recorded.
inline constexpr Duration kResultGrace = seconds(2);

struct DeadlineReview {
  std::optional<store::UpdateDeadlinesCommand> command{};  // Nullopt: nothing has changed.
  Instant next_event{};   // When a deadline opens or passes; zero: never.
  bool has_open = false;  // Or one that is at risk before its scheduled time.
  // The last decided deadline, the open ones, and the next one if it is at risk or asked for.
  std::vector<DeadlineView> views{};
};

struct ReviewOptions {
  // Until then, results from before this leader's election may still arrive.
  Instant settles_at{};
  bool includes_next = false;
  std::size_t times_limit = 1'000;  // Of scheduled times that it opens.
};

// Empty for a job whose deadlines are not watched.
Result<DeadlineReview> review_deadlines(Forecaster& forecaster, std::uint64_t uid,
                                        const ReviewOptions& options = {});

// The deadline of the job for one scheduled time of a root, by its present `finish_by`.
Result<DeadlineView> locate_deadline(Forecaster& forecaster, const store::JobDefinition& job,
                                     std::uint64_t root_uid, Instant scheduled_at);

}  // namespace dkron::runner
