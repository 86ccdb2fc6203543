// The notifications `pipeline_failed` and `pipeline_recovered`.
#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "core/state/access/access_rows.h"
#include "core/state/pipelines/rules.h"
#include "core/state/reasons.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "domain/model/unicode.h"

namespace dkron::state {
namespace {

constexpr std::size_t kAlertStepsLimit = 10;
constexpr std::size_t kAlertOutputBytes = 1000;
constexpr int kAlertOutputLines = 10;

bool lists_event(const store::JobDefinition& job, model::News news) {
  return std::ranges::contains(job.notify_on(), to_string(news));
}

Alert pipeline_alert(model::News news, const store::PipelineRun& run, Instant now) {
  Alert alert{.news = news,
              .uid = run.root().uid(),
              .job_name = run.job(),
              .at = now,
              .scheduled_at = model::get_time(run.scheduled_at()),
              .text = fmt::format("Pipeline run {} of {}", run.root().group(), run.job()),
              .page = fmt::format("/jobs/{}/show/pipeline?id={}", run.job(), run.root().group())};
  if (!alert.scheduled_at.is_zero())
    alert.text += ", scheduled for " + format_rfc3339(alert.scheduled_at) + ",";
  return alert;
}

std::string failure_phrase(const store::PipelineStep& step) {
  if (may_have_run(step)) return "has no result and may have run";
  switch (step.outcome()) {
    case store::RunSummary::FAILED: return "failed";
    case store::RunSummary::PARTIALLY_FAILED: return "failed on some nodes";
    case store::RunSummary::CANCELED: return "was canceled";
    default: break;
  }
  const std::string_view reason = reason_name(step.reason());
  return reason.empty() ? "did not run" : fmt::format("did not run ({})", reason);
}

// A line that names the other unsuccessful steps that are blocked, or those that are not.
std::string other_steps_line(const Pipeline& pipeline, StepId first, bool are_blocked) {
  std::string names;
  std::size_t count = 0;
  for (StepId id = 0; id < pipeline.graph().size(); ++id) {
    const StepPhase phase = pipeline.phase(id);
    if (id == first || !is_unsuccessful(phase) || (phase == StepPhase::Blocked) != are_blocked)
      continue;
    if (++count <= kAlertStepsLimit) names += (count > 1 ? ", " : "") + pipeline.graph()[id].job();
  }
  if (count > kAlertStepsLimit) names += fmt::format(" and {} more", count - kAlertStepsLimit);
  return count == 0 ? "" : (are_blocked ? "\nBlocked: " : "\nAlso unsuccessful: ") + names;
}

std::string webhook_url_of(const store::JobDefinition& job) {
  const auto& metadata = job.metadata().entries();
  return metadata.contains(model::kWebhookKey) ? metadata.at(model::kWebhookKey) : "";
}

// Whoever saves the root chooses its addresses, and may have no right to read the step's output.
Result<bool> may_quote_step(Txn& txn, const store::JobDefinition& root, std::uint64_t step_uid) {
  DK_ASSIGN(const auto step, txn.find_job(step_uid));
  if (!step) return false;
  const std::string webhook = webhook_url_of(root);
  if ((root.owner_email().empty() || root.owner_email() == step->definition.owner_email()) &&
      (webhook.empty() || webhook == webhook_url_of(step->definition)))
    return true;
  DK_ASSIGN(const bool has_policies,
            has_rows(txn.batch(), kPolicyRows, store::keys::end_of(kPolicyRows)));
  return !has_policies;
}

Result<std::string> read_last_lines(Txn& txn, const store::PipelineStep& step) {
  std::optional<store::Execution> failed;
  DK_TRY(scan_prefix<store::Execution>(txn.batch(),
                                       store::keys::executions_from(step.uid(), step.group()),
                                       [&](std::string_view, const store::Execution& row) {
                                         if (!row.success() && !row.has_retry()) failed = row;
                                         return !failed;
                                       }));
  if (!failed) return "";
  DK_ASSIGN(const auto output, read_output(txn.batch(), step.uid(), *failed));
  std::string_view tail = model::tail_at_character(output, kAlertOutputBytes);
  tail = tail.substr(0, tail.find_last_not_of(" \r\n") + 1);
  while (std::ranges::count(tail, '\n') >= kAlertOutputLines)
    tail.remove_prefix(tail.find('\n') + 1);
  return std::string(tail);
}

}  // namespace

Result<void> alert_pipeline_failed(Txn& txn, const store::JobDefinition& root,
                                   const Pipeline& pipeline, Instant now) {
  if (!lists_event(root, model::News::PipelineFailed)) return {};
  const auto id = pipeline.first_failure();
  const store::PipelineRun& run = pipeline.run();
  if (!id || run.stop() == store::PipelineRun::RESTORED ||
      run.stop() == store::PipelineRun::AT_LIMIT)
    return {};
  DK_ASSIGN(const auto step, pipeline.step(*id));
  Alert alert = pipeline_alert(model::News::PipelineFailed, run, now);
  alert.reason = "the step " + run.failed_step() + " " + failure_phrase(step);
  alert.text +=
      fmt::format(" did not succeed: the step {} {}.{}{}", run.failed_step(), failure_phrase(step),
                  other_steps_line(pipeline, *id, false), other_steps_line(pipeline, *id, true));
  alert.text += "\nTo continue: ";
  if (step.reason() == store::LedgerRow::HELD)
    alert.text += "dkron job release " + run.failed_step() + ", and then ";
  alert.text += fmt::format("dkron pipeline resume {} {}", run.job(), run.root().group());
  DK_ASSIGN(const bool may_quote, may_quote_step(txn, root, step.uid()));
  DK_ASSIGN(const std::string lines, read_last_lines(txn, step));
  if (!lines.empty()) {
    alert.text += may_quote
                      ? "\nLast lines:\n" + lines
                      : "\nThe step's output is omitted, because its job has other recipients.";
  }
  txn.publish(std::move(alert));
  return {};
}

void alert_pipeline_recovered(Txn& txn, const store::JobDefinition& root,
                              const store::PipelineRun& run, std::int64_t failed_run, Instant now) {
  if (!lists_event(root, model::News::PipelineRecovered)) return;
  Alert alert = pipeline_alert(model::News::PipelineRecovered, run, now);
  alert.text += " has succeeded.";
  if (failed_run != run.root().group())
    alert.text += fmt::format(" The earlier run {} is still unsuccessful.", failed_run);
  txn.publish(std::move(alert));
}

}  // namespace dkron::state
