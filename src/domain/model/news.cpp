#include "domain/model/news.h"

#include <algorithm>

#include "lib/base/text/go_text.h"
#include "lib/base/try.h"

namespace dkron::model {
namespace {

constexpr News kWords[] = {News::Success, News::Failure, News::Recovery, News::Missed,
                           News::Late,    News::TooLong, News::TooShort, News::PipelineFailed,
                           News::PipelineRecovered, News::DeadlineAtRisk, News::DeadlineMissed};

bool names(const Job& job, News news) {
  return std::find(job.notify_on.begin(), job.notify_on.end(), to_string(news)) !=
         job.notify_on.end();
}

Result<void> validate_limit(const Job& job, News news, std::string_view member, Duration limit) {
  if (limit < Duration(0)) return invalid(std::string(member) + " must not be negative");
  if (names(job, news) == (limit > Duration(0))) return {};
  return invalid(std::string(member) + " and " + go::quote(to_string(news)) +
                 " in notify_on must be set together");
}

}  // namespace

std::string_view to_string(News news) {
  switch (news) {
    case News::Begin: return "begin";
    case News::Success: return "success";
    case News::Failure: return "failure";
    case News::Recovery: return "recovery";
    case News::Missed: return "missed";
    case News::Late: return "late";
    case News::TooLong: return "too_long";
    case News::TooShort: return "too_short";
    case News::Disabled: return "disabled";
    case News::NoSuccess: return "no_success";
    case News::NoLeader: return "no_leader";
    case News::Test: return "test";
    case News::PipelineFailed: return "pipeline_failed";
    case News::PipelineRecovered: return "pipeline_recovered";
    case News::DeadlineAtRisk: return "deadline_at_risk";
    case News::DeadlineMissed: return "deadline_missed";
    case News::Finding: return "finding";
    case News::FindingCleared: return "finding_cleared";
    case News::Incident: return "incident";
    case News::IncidentResolved: return "incident_resolved";
    case News::Overflow: return "overflow";
    case News::Digest: return "digest";
  }
  return "";
}

std::optional<News> parse_news(std::string_view word) {
  for (int number = 0; number <= static_cast<int>(News::Digest); ++number) {
    if (to_string(static_cast<News>(number)) == word) return static_cast<News>(number);
  }
  return std::nullopt;
}

News topic_of(News news) {
  switch (news) {
    case News::Success:
    case News::Recovery: return News::Failure;
    case News::PipelineRecovered: return News::PipelineFailed;
    case News::FindingCleared: return News::Finding;
    case News::IncidentResolved: return News::Incident;
    default: return news;
  }
}

bool is_below_threshold(const Job& job, const Execution& execution, std::uint32_t failures) {
  const bool is_counted =
      !execution.finished_at.is_zero() && !execution.is_backfill && !job.disabled;
  return is_counted && std::max(failures, 1U) < job.notify_after_failures;
}

bool wants(const Job& job, News news) {
  // A job requests these two with the options that cause them.
  if (news == News::Disabled || news == News::NoSuccess) return true;
  if (news == News::DeadlineAtRisk) return names(job, news) || !names(job, News::DeadlineMissed);
  if (news == News::DeadlineMissed) return names(job, news) || !names(job, News::DeadlineAtRisk);
  if (!job.notify_on.empty()) return names(job, news);
  const bool is_missed = news == News::Missed && !job.has_former_defaults;
  if (news != News::Success && news != News::Failure && !is_missed) return false;
  if (!job.metadata) return true;
  const auto found = job.metadata->find("notify");
  if (found == job.metadata->end()) return true;
  return found->second == "failure" ? news != News::Success : found->second != "none";
}

Result<void> validate_news(const Job& job) {
  for (const std::string& word : job.notify_on) {
    const bool is_known =
        word == "none" || std::any_of(std::begin(kWords), std::end(kWords),
                                      [&word](News news) { return to_string(news) == word; });
    if (word == to_string(News::Disabled) || word == to_string(News::NoSuccess)) {
      return invalid("notify_on: remove " + go::quote(word) + "; this event is always sent");
    }
    if (!is_known) {
      return invalid("notify_on: " + go::quote(word) +
                     " is not valid; use success, failure, recovery, missed, late, too_long, "
                     "too_short, pipeline_failed, pipeline_recovered, deadline_at_risk, "
                     "deadline_missed or none");
    }
  }
  if (job.notify.size() > Job::kNotifyLimit)
    return invalid("notify can name at most 16 destinations");
  for (const std::string& name : job.notify) {
    if (name.size() > 64 || !validate_name(name))
      return invalid("notify must list the names of destinations; see `dkron notify destinations`");
  }
  if (job.is_child() && (names(job, News::PipelineFailed) || names(job, News::PipelineRecovered)))
    return invalid("notify_on: a pipeline's events belong on its first job, which has no parent");
  if (auto valid = validate_limit(job, News::Late, "late_after", job.late_after); !valid)
    return valid;
  if (job.notify_after_failures > Job::kFailuresLimit)
    return invalid("notify_after_failures must be between 0 and 1000000");
  DK_TRY(validate_limit(job, News::TooShort, "too_short_under", job.too_short_under));
  return validate_limit(job, News::TooLong, "too_long_after", job.too_long_after);
}

}  // namespace dkron::model
