// News: what of a job's runs people are told, and who asked for what (`notify_on`).
//
// Pure functions of values.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "domain/model/execution.h"
#include "domain/model/jobs/job.h"
#include "lib/base/error.h"

namespace dkron::model {

// In a job's metadata: the URL that hears of its runs in place of the servers' webhook-endpoint.
inline constexpr const char* kWebhookKey = "notify_webhook";

enum class News {
  Begin,  // For those who follow each run; not a word of notify_on.
  Success,
  Failure,
  Recovery,   // The first success behind a failure.
  Missed,     // An instant was due, and nothing ran for it.
  Late,       // Launched later than late_after behind its due time.
  TooLong,    // Runs for longer than too_long_after.
  TooShort,   // Succeeded in less than too_short_under.
  Disabled,   // The job reached its failure limit.
  NoSuccess,  // The job has not succeeded within expect_success_within.
  NoLeader,   // Of the cluster, not of a job: nothing is launched.
  Test,       // A sample that a user requested.
  PipelineFailed,
  PipelineRecovered,
  DeadlineAtRisk,
  DeadlineMissed,
  Finding,
  FindingCleared,
  Incident,  // A message about an open incident, for one stored destination.
  IncidentResolved,
  Overflow,  // A summary of the notifications that a full outbox has dropped.
  Digest,    // Several notifications in one message.
};
std::string_view to_string(News news);  // "too_long"
std::optional<News> parse_news(std::string_view word);
// The bad news that this event resolves, or else the event itself.
News topic_of(News news);

// Without notify_on each end is told, as in the original, or what `notify` in the metadata says
// ("failure", "none").
bool wants(const Job& job, News news);

// Whether that many consecutive failures are too few for notify_after_failures. Failures that the
// job does not count are always reported.
bool is_below_threshold(const Job& job, const Execution& execution, std::uint32_t failures);

// Words that are known ("none" among them), and with their limits.
Result<void> validate_news(const Job& job);

}  // namespace dkron::model
