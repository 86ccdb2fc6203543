#include "extensions/notify/messages/text.h"

#include "domain/model/execution_cause.h"
#include "domain/model/unicode.h"
#include "lib/base/text/go_text.h"
#include "lib/net/http/http.h"

namespace dkron::notify {
namespace {

constexpr std::size_t kCauseBytes = 150;
constexpr std::size_t kDescriptionBytes = 200;

std::string_view first_line_of(std::string_view text) {
  return text.substr(0, text.find_first_of("\r\n"));
}

std::string missing_node_cause(const model::Job& job) {
  std::string tags;
  for (const auto& [key, value] : job.tags.value_or(model::StringMap())) {
    const auto filter = model::parse_tag_filter(value);
    tags.append(tags.empty() ? " with " : ", ").append(key).append("=");
    tags.append(filter ? filter->value : value);
  }
  return "no node" + tags + " is available";
}

enum class Wording : std::uint8_t { Shared, AsInLists };

std::string describe_report(const Report& report, Wording wording) {
  const model::Execution& run = report.execution;
  if (!report.reason.empty()) return shortened(first_line_of(report.reason), kCauseBytes);
  if (!run.success && report.news != model::News::Failure) return "";
  if (wording == Wording::AsInLists) return shortened(model::describe_cause(run), kCauseBytes);
  return shortened(model::found_no_node(run) ? missing_node_cause(report.job)
                                             : model::describe_cause_briefly(run),
                   kCauseBytes);
}

}  // namespace

std::string shortened(std::string_view text, std::size_t limit_bytes) {
  std::string valid = model::to_valid_utf8(text.substr(0, limit_bytes + 4));
  if (valid.size() <= limit_bytes) return valid;
  return std::string(model::whole_characters(std::string_view(valid).substr(0, limit_bytes))) +
         "...";
}

std::string_view event_phrase(model::News news) {
  using enum model::News;
  switch (news) {
    case Begin: return "started";
    case Success: return "succeeded";
    case Failure: return "failed";
    case Recovery: return "recovered";
    case Missed: return "missed a scheduled time";
    case Late: return "started late";
    case TooLong: return "exceeded too_long_after";
    case TooShort: return "finished too quickly";
    case Disabled: return "reached the failure limit";
    case NoSuccess: return "went too long without a success";
    case Test: return "sent a test";
    case PipelineFailed: return "had a failed pipeline run";
    case PipelineRecovered: return "recovered from a failed pipeline run";
    case DeadlineAtRisk: return "may miss a deadline";
    case DeadlineMissed: return "missed a deadline";
    case Overflow: return "lost notifications";
    case NoLeader: return "has no leader";
    case Finding: return "has a problem";
    case FindingCleared: return "no longer has a problem";
    case Incident:
    case IncidentResolved:
    case Digest: break;
  }
  return "";
}

std::string cause_of(const Report& report) {
  return describe_report(report, Wording::Shared);
}

std::string title_of(const Report& report) {
  if (report.news == model::News::Digest) return report.reason;
  std::string title = report.execution.job_name.empty() ? "The cluster" : report.execution.job_name;
  title.append(" ").append(event_phrase(report.news));
  const std::string cause = describe_report(report, Wording::AsInLists);
  return cause.empty() ? title : title + ": " + cause;
}

std::string description_line(const Report& report) {
  const std::string_view line = first_line_of(go::trim_space(report.job.description));
  return line.empty() ? "" : "\n" + shortened(line, kDescriptionBytes);
}

std::string link_of(const Report& report) {
  if (report.base_url.empty()) return "";
  const model::Execution& e = report.execution;
  std::string link = report.base_url + "/ui/#";
  if (!report.page.empty()) return link + report.page;
  if (report.job.uid == 0) return link + "/cluster";
  link += "/jobs/" + net::encode_segment(e.job_name) + "/show";
  if (e.group == 0 || report.news == model::News::Test) return link;
  if (e.finished_at.is_zero()) return link + "/executions?group=" + std::to_string(e.group);
  return link + "/executions?run=" + net::encode_query(e.id());
}

std::string excerpt_of(const Report& report, std::size_t limit_bytes) {
  const std::string masked = model::mask_urls(report.execution.output);
  std::string_view text = masked;
  text = text.substr(0, text.find_last_not_of(" \r\n") + 1);
  if (report.execution.finished_at.is_zero() || report.news == model::News::TooShort)
    return shortened(text, limit_bytes);
  const std::string valid = model::to_valid_utf8(model::tail_at_character(text, limit_bytes));
  return std::string(text.size() > limit_bytes ? "..." : "")
      .append(model::tail_at_character(valid, limit_bytes));
}

}  // namespace dkron::notify
