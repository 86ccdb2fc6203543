#include "domain/model/jobs/job_warnings.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "domain/model/jobs/job_defaults.h"
#include "domain/model/mail_addresses.h"
#include "domain/model/news.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"

namespace dkron::model {
namespace {

using ScheduleKind = cron::Schedule::Kind;
using Warnings = std::vector<std::string>;

// A count of nodes that is more likely a port.
constexpr std::uint32_t kSuspiciousTagCount = 1'024;

void warn_about_zone(const std::string& name, Warnings* warnings) {
  const std::string lower = ascii_lower(name);
  const bool is_inverted = lower.starts_with("etc/gmt+") || lower.starts_with("etc/gmt-");
  if (is_inverted && !lower.ends_with("+0") && !lower.ends_with("-0")) {
    warnings->push_back("the time zone " + name + " is UTC" + (name[7] == '+' ? "-" : "+") +
                        name.substr(8) +
                        ", because such names invert the sign; name a city instead");
  }
  if (lower == "est" || lower == "mst") {
    warnings->push_back("the time zone " + name +
                        " has no daylight saving time; name a city, such as America/New_York");
  }
}

struct Gap {
  Duration length{0};  // It may be longer.
  Instant end;
};

// A time of at least `wanted` without a scheduled time. This can run on the main loop, so it
// samples: the next few times, and then the start of the following hours, days and months. It can
// miss a gap, but never invents one.
std::optional<Gap> find_gap(const cron::Schedule& schedule, Instant first, Duration wanted) {
  static constexpr std::pair<std::int64_t, int> kStrideSecondsAndCounts[] = {
      {0, 8}, {600, 6}, {3'600, 24}, {86'400, 31}, {28 * 86'400, 13}};
  const Instant horizon = first + hours(2 * 24 * 366) + wanted;
  const std::int64_t offset = schedule.zone().to_civil(first).utc_offset_seconds;
  const bool is_even = schedule.kind() == ScheduleKind::Every;
  Instant time = first;
  for (const auto& [stride, count] : kStrideSecondsAndCounts) {
    for (int i = 0; i < count && time < horizon; ++i) {
      const std::int64_t skip =
          stride == 0 ? 0 : stride - 1 - (time.unix_seconds() + offset) % stride;
      const Instant from = time + seconds(skip);
      time = schedule.next_after(from);
      if (time.is_zero()) return std::nullopt;
      if (time - from >= wanted) return Gap{time - from, time};
      if (is_even) return std::nullopt;
    }
  }
  return std::nullopt;
}

void warn_about_expectation(const Job& job, const cron::Schedule& schedule, Warnings* warnings) {
  const bool repeats =
      schedule.kind() == ScheduleKind::Fields || schedule.kind() == ScheduleKind::Every;
  if (job.expect_success_within <= Duration(0) || job.next.is_zero() || !repeats) return;
  const auto gap = find_gap(schedule, job.next, job.expect_success_within);
  if (!gap) return;
  warnings->push_back(
      "expect_success_within is " + format_duration(job.expect_success_within) +
      ", but the schedule has no run for at least " + format_duration(gap->length) + " before " +
      format_rfc3339(gap->end, schedule.zone().to_civil(gap->end).utc_offset_seconds) +
      ", so no_success will be sent in every such gap; make it longer than the gap");
}

void warn_about_times(const Job& job, const cron::Schedule& schedule, Instant now,
                      Warnings* warnings) {
  const ScheduleKind kind = schedule.kind();
  *warnings = schedule.warnings();
  warn_about_expectation(job, schedule, warnings);
  if (kind == ScheduleKind::Fields) warn_about_zone(schedule.zone().name(), warnings);
  if (job.jitter > Duration(0) && kind != ScheduleKind::Fields)
    warnings->emplace_back("jitter is ignored; it applies only to cron expressions");
  const bool is_once = kind == ScheduleKind::At || kind == ScheduleKind::After;
  if (is_once && schedule.instant() < job.starts_at)
    warnings->emplace_back("the scheduled time is before starts_at, so the job never runs");
  if (job.expires_at >= now && job.next > job.expires_at)
    warnings->emplace_back("the job expires before its next scheduled time; check expires_at");
  const bool is_endless =
      kind == ScheduleKind::Every || (kind == ScheduleKind::Fields && !has_only_fixed_times(job));
  if (job.delete_after > Duration(0) && is_endless && job.expires_at.is_zero())
    warnings->emplace_back(
        "delete_after has no effect, because the schedule repeats; set expires_at");
  if (!job.next.is_zero()) return;
  if (has_only_fixed_times(job) && !job.disabled)
    warnings->emplace_back("all scheduled times are in the past, or before starts_at");
  const bool has_calendars = !job.only_on.empty() || !job.not_on.empty();
  if (has_calendars && !job.disabled && !schedule.never_fires())
    warnings->emplace_back("the job's calendars exclude every day of its schedule");
  if (schedule.never_fires()) warnings->emplace_back("the schedule never fires");
  if (is_once && schedule.instant() < now)
    warnings->emplace_back("the scheduled time is in the past");
}

void warn_about_unused_fields(const Job& job, Warnings* warnings) {
  const bool has_condition =
      (!job.on_parent.empty() && job.on_parent != "success") || job.parents_needed == "any";
  if (has_condition && !job.is_child())
    warnings->emplace_back(
        "on_parent and parents_needed are ignored; also set parent_job or parents");
  if (job.max_active_runs > 0 && job.concurrency == "replace")
    warnings->emplace_back(
        "at max_active_runs, a further time is skipped and replaces no pipeline run; use the "
        "concurrency \"queue\" to let it wait");
  if (job.retries == 0 && (job.retry_pauses || !job.retry_on.empty() || job.retry_node == "other"))
    warnings->emplace_back("the retry settings are ignored; also set retries");
  const auto is_deadline_event = [](const auto& word) { return word.starts_with("deadline_"); };
  if (job.finish_by.empty() && std::ranges::any_of(job.notify_on, is_deadline_event))
    warnings->emplace_back("the deadline events in notify_on are never sent; also set finish_by");
}

void warn_about_tags(const StringMap& tags, Warnings* warnings) {
  for (const auto& [key, value] : tags) {
    const auto filter = parse_tag_filter(value);
    if (!filter || filter->value == value) continue;
    const std::string subject = "tag " + go::quote(key) + ": ";
    if (filter->count == 0) {
      warnings->push_back(subject + "a count of 0 selects no node, so every run will fail");
    } else if (!filter->count || *filter->count >= kSuspiciousTagCount) {
      warnings->push_back(subject + "the value is " + go::quote(filter->value) +
                          ", because a colon starts the number of nodes; use a value without one");
    }
  }
}

void warn_about_notifications(const Job& job, Warnings* warnings) {
  if (job.notify_on.size() > 1 && std::ranges::contains(job.notify_on, "none"))
    warnings->emplace_back("notify_on: \"none\" is ignored alongside other events; remove it");
  const MailAddresses owners = parse_mail_addresses(job.owner_email);
  for (const std::string& entry : owners.invalid) {
    warnings->push_back("owner_email: " + go::quote(entry.substr(0, 64)) +
                        " is not an email address, so it gets no mail; write name@example.com");
  }
  if (!job.metadata) return;
  if (const auto webhook = job.metadata->find(kWebhookKey); webhook != job.metadata->end()) {
    const std::string url = ascii_lower(webhook->second);
    if (!url.empty() && !url.starts_with("http://") && !url.starts_with("https://"))
      warnings->emplace_back(
          "notify_webhook is not an http or https URL, so it will not be called");
  }
}

// Empty if no wait for a slot or behind another run can make the job miss a time.
std::string describe_wait_limit(const Job& job) {
  if (job.is_child() || job.schedule == "@manually") return "";
  if (job.schedule.contains("@after ")) return "the grace period of @after";
  const MissedRuns missed = job.missed_runs.value_or(MissedRuns());
  if (missed.policy == MissedPolicy::Skip || missed.window == MissedRuns::kDefaultWindow) return "";
  return "the missed_runs window of " + format_duration(missed.window);
}

std::string_view describe_possible_wait(const Job& job, bool has_limited_node) {
  if (!job.pool.empty()) return "for a slot in its pool";
  const bool catches_up_in_turn = job.missed().policy == MissedPolicy::All &&
                                  (job.concurrency == "forbid" || job.max_active_runs != 0);
  if (job.concurrency == "queue" || catches_up_in_turn) return "behind another run";
  return has_limited_node ? "for a node below its max-running-jobs" : "";
}

}  // namespace

std::vector<std::string> job_warnings(const SharedJob& shared, const TimeZone& server_zone,
                                      Instant now) {
  Warnings warnings;
  const Job& job = *shared;
  const auto schedule = shared.schedule(server_zone);
  if (schedule && !job.is_child()) warn_about_times(job, *schedule, now, &warnings);
  if (schedule && job.is_child() && schedule->kind() != ScheduleKind::Manually)
    warnings.emplace_back(
        "the schedule is ignored, because the job runs after its parent; remove it");
  if (!job.expires_at.is_zero() && job.expires_at < now)
    warnings.emplace_back("expires_at is in the past");
  warn_about_unused_fields(job, &warnings);
  if (job.tags) warn_about_tags(*job.tags, &warnings);
  warn_about_notifications(job, &warnings);
  return warnings;
}

std::string find_must_succeed_notice(const Job& job) {
  if (!job.must_succeed.empty() || job.dependent_jobs.empty() || must_each_succeed(job) ||
      !recurs(job.is_child(), job.schedule))
    return "";
  return "a later success makes up for a failed or missed time; if each time must be done, set "
         "must_succeed to each, and otherwise to latest";
}

std::vector<std::string> job_notices(const Job& job,
                                     const std::function<bool()>& has_limited_node) {
  std::vector<std::string> notices;
  const std::string limit = describe_wait_limit(job);
  if (limit.empty()) return notices;
  const std::string_view wait = describe_possible_wait(job, has_limited_node && has_limited_node());
  if (!wait.empty()) {
    notices.push_back((limit + " also limits how long a run waits ")
                          .append(wait)
                          .append(", and a run that waits longer is missed"));
  }
  return notices;
}

}  // namespace dkron::model
