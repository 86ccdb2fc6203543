#include "roles/leader/notifications/reports.h"

#include <re2/re2.h>

#include <algorithm>
#include <tuple>

#include "core/state/alerts/alert_rows.h"
#include "core/state/views.h"
#include "domain/model/execution_cause.h"
#include "domain/model/rows.h"
#include "lib/base/clock.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"

namespace dkron::leader {
namespace {

// The error of an HTTP job quotes its URL. Other output stays whole for templates and emails,
// because a job may print a link on purpose.
std::string mask_request_errors(std::string_view output) {
  static const RE2 kRequestError(R"(\b[A-Z][a-z]+ "https?://[^"]*": )");
  std::string masked;
  for (const std::string_view line : split_at(output, '\n')) {
    const bool is_error = RE2::PartialMatch({line.data(), line.size()}, kRequestError);
    masked.append(is_error ? model::mask_urls(line) : std::string(line)).append("\n");
  }
  masked.pop_back();
  return masked;
}

}  // namespace

notify::Report report_of(const store::NotificationEvent& event) {
  notify::Report report;
  report.news = model::parse_news(event.news()).value_or(model::News::Failure);
  report.reason = event.reason();
  model::read_definition(event.job(), &report.job);
  report.job.status = event.job_status();
  report.execution = model::to_execution(event.execution(), event.output());
  if (!report.execution.success)
    report.execution.output = mask_request_errors(report.execution.output);
  report.earlier_failures = event.earlier_failures();
  report.page = event.page();
  report.follows_failure = report.execution.success;  // No other success becomes an event.
  return report;
}

Result<void> add_run_history(const store::Reader& reader, notify::Report* report) {
  if (report->execution.finished_at.is_zero()) return {};
  DK_ASSIGN(const auto all, state::list_executions(reader, report->job, UINT32_MAX));
  const model::Execution* previous = nullptr;
  for (const model::Execution& e : all) {
    const bool is_earlier =
        e.group < report->execution.group && !e.finished_at.is_zero() && !e.is_backfill;
    if (is_earlier && (previous == nullptr || std::tie(e.group, e.finished_at) >
                                                  std::tie(previous->group, previous->finished_at)))
      previous = &e;
    if (e.group == report->execution.group) report->group.push_back(e);
  }
  if (report->group.empty()) report->group = {report->execution};
  if (previous != nullptr) report->follows_failure = !previous->success;
  return {};
}

Result<alerts::SilenceSet> read_silences(const store::Reader& reader,
                                         const notify::Router& router) {
  if (std::ranges::none_of(router.stored(), &alerts::Destination::gets_run_events))
    return alerts::SilenceSet();
  DK_ASSIGN(const auto stored, state::read_message<store::Silences>(reader, state::kSilencesKey));
  return alerts::SilenceSet(stored, system_clock().wall());
}

}  // namespace dkron::leader
