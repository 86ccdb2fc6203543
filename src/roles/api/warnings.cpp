#include "roles/api/warnings.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "core/scheduler/plan.h"
#include "core/state/calendars/calendars.h"
#include "core/state/needs/judge.h"
#include "core/state/owed/owed_rows.h"
#include "core/state/views.h"
#include "domain/model/calendars/schedule_notices.h"
#include "domain/model/jobs/job_warnings.h"
#include "domain/model/jobs/pipeline_warnings.h"
#include "domain/model/rows.h"
#include "domain/secrets/vault.h"
#include "extensions/executor/secret_settings.h"
#include "extensions/executor/shell/shell_notices.h"
#include "lib/base/log.h"
#include "roles/leader/sample_sender.h"

namespace dkron::api {
namespace {


std::optional<std::string> find_secret_obstacle(const Services& services, const model::Job& job) {
  if (services.vault == nullptr) return std::nullopt;
  const std::string error = services.vault->find_obstacle(job.secrets);
  if (error.empty()) return std::nullopt;
  return "runs will fail: " + error;
}

// Only a save that shortens the jitter, or that moves a time to another day, gives a cron
// expression a next time in the past.
void add_moved_time_notices(const model::Job& job, Instant asked_at, Instant now,
                            std::vector<std::string>* notices) {
  if (job.revision != job.schedule_revision || job.next.is_zero() || job.next > asked_at) return;
  const auto schedule = model::parse_schedule(job, TimeZone::local());
  if (!schedule || schedule->kind() != cron::Schedule::Kind::Fields) return;
  const char* steps_flag = job.dependent_jobs.empty() ? "" : " --include-dependents";
  Instant next = job.next;
  // With `decided_until`, a next time equal to the last one only tells the leader to compute it.
  if (next < job.last_instant || (next == job.last_instant && job.decided_until.is_zero())) {
    const Instant last = cron::newest_due(*schedule, next, job.last_instant);
    notices->push_back(fmt::format(
        "the shorter jitter skips its times from {} to {}, because they are no longer after the "
        "last one that was due; run them with: dkron job backfill {} --from {} --to {}{}",
        format_rfc3339(next), format_rfc3339(last), job.name,
        format_rfc3339(next - schedule->delay()), format_rfc3339(last - schedule->delay()),
        steps_flag));
    next = schedule->next_after(last);
  }
  if (next.is_zero() || next > now) return;
  model::MissedRuns missed = job.missed();
  if (!job.missed_runs) missed.window += now - next;  // The default window begins with the edit.
  const auto steps = scheduler::plan({*schedule, missed, next, now, job.expires_at});
  const auto last =
      std::ranges::find(steps.rbegin(), steps.rend(), false, &scheduler::Step::is_launch);
  if (last == steps.rend()) return;
  // By default, a catch-up looks back one day.
  const std::string since = now - next > hours(23) ? " --since " + format_rfc3339(next) : "";
  notices->push_back(fmt::format(
      "{} moves its times from {} to {} into the past, where they count as missed; run them with: "
      "dkron catch-up {}{}{}",
      job.has_calendars() || !job.on_closed.empty() ? "the edit" : "the shorter jitter",
      format_rfc3339(next), format_rfc3339(last->last), job.name, since, steps_flag));
}

std::optional<std::string> find_gap_notice(const model::Job& job, Instant now) {
  if (job.decided_until <= now || job.next.is_zero()) return std::nullopt;
  const auto schedule = model::parse_schedule(job, TimeZone::local());
  if (!schedule || schedule->next_after(now) > job.decided_until) return std::nullopt;
  if (job.jitter == Duration(0) || job.moves_closed_times()) {
    return "its time at " + format_rfc3339(schedule->next_after(now)) +
           " already came due before it was moved, so its next run is at " +
           format_rfc3339(job.next);
  }
  return "the longer jitter delays its next run until " + format_rfc3339(job.next) +
         ", so that no time comes due twice; choose a shorter jitter to run it sooner";
}

// Counting the steps whenever one of them is saved would take quadratic time.
bool may_be_oversized_root(const Services& services, const model::Job& job) {
  return !job.is_child() && !job.dependent_jobs.empty() &&
         services.index.size() > model::kSupportedPipelineSteps;
}

std::string jitter_warning(const std::string& needed) {
  return "jitter delays the scheduled times of job " + needed +
         ", so a job that needs it and is due before the delayed time is judged by the previous "
         "one";
}

// What will keep the job's next time from running, however long it waits.
void add_need_warnings(const Services& services, const model::Job& job,
                       std::vector<std::string>* warnings) {
  const TimeZone zone = TimeZone::local();
  const auto schedule = model::parse_schedule(job, zone);
  if (!schedule) return;
  const Instant next =
      job.next.is_zero() ? model::next_activation(job, *schedule, services.clock.wall()) : job.next;
  if (next.is_zero()) return;
  const auto needs =
      state::judge_needs(*services.store.snapshot(), model::to_definition(job), next, &zone);
  for (const store::NeedStatus& need : needs.value_or(state::NeedStatuses())) {
    const auto root = state::find_job_definition(
        services.store.reader(), need.root().empty() ? need.need().job() : need.root());
    if (root && *root && (*root)->jitter > Duration(0))
      warnings->push_back(jitter_warning(need.need().job()));
    const bool is_disabled = need.reason() == store::LedgerRow::DISABLED;
    // A dry run can name a job that is yet to be created.
    if (state::JobRef needed; services.index.find(need.need().job(), &needed) &&
                              (is_disabled || need.state() == store::NeedStatus::NO_TIME)) {
      warnings->push_back("its time " + format_rfc3339(next) + " will be skipped: " +
                          (is_disabled ? "the schedule of job " + need.need().job() + " is disabled"
                                       : state::describe_need(need)));
    }
  }
}

model::FindDefinition stored_definitions(const Services& services) {
  return [&services](const std::string& name) {
    return state::find_job_definition(services.store.reader(), name).value_or(std::nullopt);
  };
}

model::ListChildren stored_children(const Services& services) {
  return [&services](const std::string& name) {
    const auto step = state::find_job(services.store.reader(), name).value_or(std::nullopt);
    return step ? step->dependent_jobs : std::vector<std::string>();
  };
}

bool may_have_rival_defaults(const model::Job& job) {
  return (job.is_child() || !job.dependent_jobs.empty()) && model::has_input_defaults(job);
}

model::SharedJob with_days(const Services& services, const model::SharedJob& job) {
  if (!job->has_calendars()) return job;
  model::Job copy = *job;
  return state::read_days(services.store.reader(), &copy) ? model::SharedJob(std::move(copy)) : job;
}

// A header's value may hold printable ASCII only.
std::string to_header_value(std::string text) {
  for (char& c : text) c = c >= ' ' && c < 0x7f ? c : '?';
  return text;
}

}  // namespace

std::vector<std::string> find_slow_notices(const Services& services, const auth::Grant& grant,
                                           const model::SharedJob& stored) {
  std::vector<std::string> notices = model::find_schedule_notices(
      with_days(services, stored), TimeZone::local(), services.clock.wall());
  std::ranges::move(executor::find_shell_notices(*stored), std::back_inserter(notices));
  if (!may_have_rival_defaults(*stored)) return notices;
  const auto is_shown = [&grant](const std::string& name) {
    return auth::may(grant.principal(), auth::Capability::Read, name);
  };
  std::ranges::move(model::find_default_notices(*stored, {stored_definitions(services),
                                                          stored_children(services), is_shown}),
                    std::back_inserter(notices));
  return notices;
}

void add_notice_headers(const Services& services, const ExchangePtr& exchange,
                        const model::Job& stored, Instant asked_at,
                        std::vector<std::string> slow_notices) {
  std::vector<std::string> notices = model::job_notices(
      stored, [&services, &stored] { return services.jobs.has_limited_node(stored); });
  const Instant now = services.clock.wall();
  add_moved_time_notices(stored, asked_at, now, &notices);
  if (auto gap = find_gap_notice(stored, now)) notices.push_back(std::move(*gap));
  std::ranges::move(slow_notices, std::back_inserter(notices));
  if (auto each = model::find_must_succeed_notice(stored); !each.empty())
    notices.push_back(std::move(each));
  for (const std::string& name : stored.notify) {
    if (services.samples != nullptr &&
        find_destination(services.samples->router()->stored(), name) == nullptr)
      notices.push_back("notify names the destination " + name +
                        ", which does not exist; add it with: dkron notify add " + name + " URL");
  }
  std::size_t size_bytes = 0;
  for (std::string& notice : notices) {
    if ((size_bytes += notice.size()) > kWarningLimitBytes) break;
    exchange->add_header("X-Dkron-Notice", to_header_value(std::move(notice)));
  }
}

model::JobReview review_job(const Services& services, const model::SharedJob& shared) {
  const model::Job& job = *shared;
  model::JobReview review = services.jobs.review(shared);
  const model::FindDefinition find = stored_definitions(services);
  const model::ListChildren children = stored_children(services);
  auto warning = may_be_oversized_root(services, job) ? model::find_size_warning(job.name, children)
                                                      : model::find_blocking_warning(job, find);
  if (warning) review.other_warnings.push_back(std::move(*warning));
  if (auto unused = model::find_deadline_warning(job, find))
    review.other_warnings.push_back(std::move(*unused));
  if (!job.needs.empty()) add_need_warnings(services, job, &review.other_warnings);
  if (!job.needed_by.empty() && job.jitter > Duration(0))
    review.other_warnings.push_back(jitter_warning(job.name));
  return review;
}

bool is_quick_to_review(const Services& services, const model::Job& job) {
  return job.on_parent != "always" && job.needs.empty() && !job.has_calendars() &&
         !may_be_oversized_root(services, job) && (job.finish_by.empty() || !job.is_child()) &&
         !may_have_rival_defaults(job) && executor::is_quick_to_check(services.executors, job);
}

std::vector<std::string> find_warnings(const Services& services, const model::Job& stored,
                                       const model::JobReview& review) {
  std::vector<std::string> warnings = services.jobs.warnings(stored, review);
  if (auto obstacle = find_secret_obstacle(services, stored))
    warnings.push_back(std::move(*obstacle));
  return warnings;
}

std::optional<std::string> find_run_obstacle(const Services& services, const model::Job& job,
                                             const model::JobReview& review) {
  if (auto obstacle = services.jobs.find_run_obstacle(job, review)) return obstacle;
  return find_secret_obstacle(services, job);
}

std::vector<std::string> find_save_warnings(const Services& services, const model::Job& stored,
                                            const model::JobReview& review) {
  std::vector<std::string> warnings = find_warnings(services, stored, review);
  if (stored.disabled) return warnings;
  auto obstacle = services.jobs.find_run_obstacle(stored, review);
  if (obstacle && std::ranges::count(warnings, *obstacle) == 0)
    warnings.push_back(std::move(*obstacle));
  return warnings;
}

void log_warnings(const std::string& job_name, const std::vector<std::string>& warnings) {
  for (const std::string& warning : warnings) {
    log::warning("api: Accepted job with a warning", {{"job", job_name}, {"warning", warning}});
  }
}

void add_warning_header(const ExchangePtr& exchange, const std::vector<std::string>& warnings) {
  constexpr std::string_view kMore = " ... and more";
  std::string all;
  for (const std::string& warning : warnings) {
    all += (all.empty() ? "" : "; ") + warning;
    if (all.size() <= kWarningLimitBytes) continue;
    all.replace(kWarningLimitBytes - kMore.size(), std::string::npos, kMore);
    break;
  }
  if (!all.empty()) exchange->add_header("X-Dkron-Warning", to_header_value(std::move(all)));
}

}  // namespace dkron::api
