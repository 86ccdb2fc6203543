// News: what of a job's runs people are told, and who asked for what (`notify_on`).
//
// Pure functions of values.
#pragma once

#include <string_view>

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
};
std::string_view to_string(News news);  // "too_long"

// Without notify_on each end is told, as in the original, or what `notify` in the metadata says
// ("failure", "none").
bool wants(const Job& job, News news);

// Words that are known ("none" among them), and with their limits.
Result<void> validate_news(const Job& job);

}  // namespace dkron::model
