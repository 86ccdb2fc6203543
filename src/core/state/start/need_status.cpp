#include "core/state/start/need_status.h"

#include <algorithm>

#include "core/state/reasons.h"
#include "domain/model/rows.h"
#include "lib/base/text/ascii.h"

namespace dkron::state {
namespace {

using store::NeedStatus;

std::string_view need_state_phrase(NeedStatus::State state) {
  switch (state) {
    case NeedStatus::SUCCEEDED: return "succeeded";
    case NeedStatus::PENDING: return "has yet to start";
    case NeedStatus::RUNNING: return "is still running";
    case NeedStatus::FAILED: return "failed";
    case NeedStatus::PARTIALLY_FAILED: return "failed on some nodes";
    case NeedStatus::CANCELED: return "was canceled";
    case NeedStatus::LOST: return "was lost";
    case NeedStatus::NOT_RUN: return "did not run";
    default: return "has no recorded result";
  }
}

std::string backfill_command_for(const std::string& job, Instant time) {
  const std::string text = format_rfc3339(time);
  return "`dkron job backfill " + job + " --from " + text + " --to " + text + "`";
}

}  // namespace

NeedsVerdict weigh_needs(const NeedStatuses& needs, Instant since, Instant now,
                         Instant progressed_at) {
  NeedsVerdict verdict;
  for (const NeedStatus& status : needs) {
    const Instant start = may_still_succeed(status) ? std::max(since, progressed_at) : since;
    const Instant deadline = start + Duration(status.need().max_wait_ns());
    if (!is_met(status) && (verdict.state == NeedsState::Met || deadline < verdict.deadline))
      verdict = {now < deadline ? NeedsState::Unmet : NeedsState::Overdue, status, deadline};
  }
  return verdict;
}

NeedsVerdict weigh_needs(const NeedStatuses& needs, const store::Backfill& backfill, Instant now) {
  // If the clock was set back, the wait ends rather than grow by that step.
  const auto past = [now](const store::Time& stored) {
    const Instant time = model::get_time(stored);
    return time > now + minutes(1) ? Instant::from_unix(0) : time;
  };
  return weigh_needs(needs, past(backfill.started_at()), now, past(backfill.progressed_at()));
}

bool is_met(const NeedStatus& status) {
  return status.state() == NeedStatus::SUCCEEDED;
}

bool may_still_succeed(const NeedStatus& status) {
  return status.state() == NeedStatus::PENDING || status.state() == NeedStatus::RUNNING;
}

bool is_awaiting_needs(const store::LedgerRow& row) {
  return row.reason() == store::LedgerRow::AWAITING_NEEDS && row.group() == 0;
}

std::string need_state_name(NeedStatus::State state) {
  return state == NeedStatus::CANCELED ? "cancelled" : ascii_lower(NeedStatus::State_Name(state));
}

std::string describe_need(const NeedStatus& status) {
  std::string text = "job " + status.need().job() + " ";
  if (status.state() == NeedStatus::NO_TIME) {
    return text + "has no scheduled time in the " +
           format_duration(Duration(status.need().within_ns())) + " before it";
  }
  if (!status.has_time()) return text + "has not succeeded";
  text.append(need_state_phrase(status.state()));
  text += " for " + format_rfc3339(model::get_time(status.time()));
  if (status.reason() != store::LedgerRow::NONE)
    text.append(" (").append(reason_name(status.reason())).append(")");
  return text;
}

std::string advise_on_need(const NeedStatus& status) {
  const std::string& job = status.need().job();
  if (status.state() == NeedStatus::NO_TIME) return " Check its schedule, or raise `within`.";
  if (is_met(status) || may_still_succeed(status) || !status.has_time()) return {};
  const Instant time = model::get_time(status.time());
  const std::string start = status.reason() == store::LedgerRow::HELD
                                ? " If that is still so, end the hold, and "
                                : " If that is still so, ";
  if (status.pipeline_run() != 0) {
    return start + "run `dkron pipeline resume " + job + " " +
           std::to_string(status.pipeline_run()) + "`.";
  }
  if (!status.root().empty())
    return start + "backfill its pipeline for that time with --include-dependents.";
  return start + "run " + backfill_command_for(job, time) + ", or `dkron job run " + job +
         "` before its next scheduled time.";
}

std::string describe_skip_for_need(const NeedStatus& status) {
  const Duration wait(status.need().max_wait_ns());
  return (wait == Duration(0) ? "without a wait, because too many times were waiting"
                              : "after its max_wait of " + format_duration(wait)) +
         ": " + describe_need(status) + ".";
}

std::string advise_on_skip(const std::string& job, Instant time) {
  return " Once the need is met, `dkron catch-up " + job + " --since " + format_rfc3339(time) +
         "` runs the skipped time.";
}

Alert unmet_need_alert(const store::JobState& job, const NeedStatus& status, Instant time,
                       Instant now) {
  return {.news = model::News::Missed,
          .uid = job.uid(),
          .job_name = job.name(),
          .at = now,
          .scheduled_at = time,
          .reason = "the needed job " + status.need().job() + " did not succeed",
          .text = "The run of job " + job.name() + " for " + format_rfc3339(time) +
                  " was skipped " + describe_skip_for_need(status) + advise_on_need(status) +
                  advise_on_skip(job.name(), time),
          .page = "/jobs/" + job.name() + "/show/executions"};
}

}  // namespace dkron::state
