#include "domain/model/jobs/job.h"

#include <algorithm>
#include <charconv>
#include <set>

#include "domain/model/credentials/masks.h"
#include "domain/model/jobs/finish_by.h"
#include "domain/model/jobs/job_defaults.h"
#include "domain/model/jobs/job_needs.h"
#include "domain/model/news.h"
#include "domain/model/pipeline_context.h"
#include "domain/model/secrets.h"
#include "domain/model/shared_job.h"
#include "domain/model/unicode.h"
#include "domain/model/values.h"
#include "lib/base/checksum.h"
#include "lib/base/try.h"
#include "lib/cron/time_range.h"

namespace dkron::model {
namespace {

Result<void> validate_failure_options(const Job& job) {
  if (job.stop_on_failure && job.disable_after_failures != 0) {
    return invalid(
        "stop_on_failure and disable_after_failures cannot be combined; stop_on_failure is the "
        "same as disable_after_failures: 1");
  }
  if (job.disable_after_failures > Job::kFailuresLimit)
    return invalid("disable_after_failures must not exceed " + std::to_string(Job::kFailuresLimit));
  const Duration within = job.expect_success_within;
  if (within != Duration(0) && (within < seconds(1) || within > Job::kExpectSuccessLimit))
    return invalid("expect_success_within must be between 1s and 1830d");
  if (job.wait_for_node < Duration(0) || job.wait_for_node > Job::kWaitForNodeLimit)
    return invalid("wait_for_node must be between 0s and 7d");
  if (job.on_no_node.empty()) return {};
  if (job.on_no_node != "fail" && job.on_no_node != "wait")
    return invalid(R"(on_no_node must be "fail" or "wait")");
  if (job.is_child())
    return invalid("on_no_node belongs on the root of the pipeline, and applies to all its steps");
  const MissedRuns missed = job.missed();
  if (job.on_no_node == "wait" &&
      (missed.policy == MissedPolicy::Skip || missed.window == Duration(0))) {
    return invalid(
        "on_no_node \"wait\" waits within the missed_runs window, but this job never runs late; "
        "remove it, or use the policy \"latest\" with a window");
  }
  return {};
}

Result<void> validate_timer_options(const Job& job) {
  if (job.delete_after != Duration(0) &&
      (job.delete_after < seconds(1) || job.delete_after > hours(24 * 1'830)))
    return invalid("delete_after must be between 1s and 1830d");
  if (!job.schedule.empty() && !job.schedules.empty())
    return invalid("schedule and schedules cannot both be set");
  const bool has_at = std::ranges::any_of(job.schedules, is_fixed_time);
  if (has_at && (job.jitter > Duration(0) || !job.only_on.empty() || !job.not_on.empty()))
    return invalid("@at in schedules cannot be combined with jitter, only_on or not_on");
  return {};
}

Result<void> validate_tags(const Job& job) {
  if (!job.tags) return {};
  for (const auto& [key, value] : *job.tags) {
    if (auto filter = parse_tag_filter(value); !filter) {
      return invalid("tag " + key + ": " + filter.error().message);
    }
  }
  return {};
}

Result<void> validate_placement(const Job& job) {
  if (!job.pool.empty()) {
    if (auto name = validate_name(job.pool); !name) return invalid("pool: " + name.error().message);
  }
  if (job.priority > Job::kPriorityLimit) return invalid("priority must be between 0 and 1000");
  static constexpr std::string_view kPlacements[] = {"", "random", "least_busy", "sticky"};
  if (std::ranges::count(kPlacements, job.placement) == 0)
    return invalid(R"(placement must be "random", "least_busy" or "sticky")");
  const StringMap preferred = job.prefer_tags.value_or(StringMap());
  for (const auto& [key, value] : preferred) {
    if (value.find(':') != value.npos)
      return invalid("prefer_tags cannot have a count; put it in tags");
  }
  return validate_node_choice(job);
}

Result<void> validate_parents(const Job& job) {
  const std::vector<std::string>& parents = job.parents;
  if (job.parent_job == job.name ||
      std::find(parents.begin(), parents.end(), job.name) != parents.end())
    return invalid("the job can not have itself as parent");
  if (!job.parent_job.empty() && !parents.empty())
    return invalid("parent_job and parents cannot both be set");
  if (parents.size() > Job::kParentsLimit)
    return invalid("a job can have at most " + std::to_string(Job::kParentsLimit) + " parents");
  if (std::set<std::string>(parents.begin(), parents.end()).size() != parents.size())
    return invalid("parents lists the same job more than once");
  static constexpr std::string_view kNeeded[] = {"", "all", "any"};
  if (std::find(std::begin(kNeeded), std::end(kNeeded), job.parents_needed) == std::end(kNeeded))
    return invalid("parents_needed must be \"all\" or \"any\"");
  return {};
}

// `kind` of its schedule; absent: it has none.
Result<void> validate_calendars(const Job& job, std::optional<cron::Schedule::Kind> kind) {
  std::set<std::string> names(job.only_on.begin(), job.only_on.end());
  names.insert(job.not_on.begin(), job.not_on.end());
  DK_TRY(cron::parse_on_closed(job.on_closed));
  if (names.empty() && job.moves_closed_times())
    return invalid("on_closed requires a calendar in only_on or not_on");
  if (names.empty()) return {};
  if (names.size() != job.only_on.size() + job.not_on.size())
    return invalid("a calendar can be listed only once in only_on and not_on");
  if (names.size() > Job::kCalendarsLimit)
    return invalid("a job can use at most " + std::to_string(Job::kCalendarsLimit) + " calendars");
  // @every has no days to leave out: its next activation hangs on the last one.
  if (kind != cron::Schedule::Kind::Fields)
    return invalid("only_on and not_on require a cron expression as the schedule");
  return {};
}

Result<void> validate_concurrency(const Job& job) {
  static constexpr std::string_view kPolicies[] = {"", "allow", "forbid", "queue", "replace"};
  const std::string& policy = job.concurrency;
  if (std::find(std::begin(kPolicies), std::end(kPolicies), policy) == std::end(kPolicies))
    return invalid("invalid concurrency policy value, use \"allow\" or \"forbid\"");
  const std::string& scope = job.concurrency_scope;
  if (!scope.empty() && scope != "cluster" && scope != "node")
    return invalid("concurrency_scope must be \"cluster\" or \"node\"");
  if (!job.concurrency_key.empty()) {
    if (auto key = validate_name(job.concurrency_key); !key)
      return invalid("concurrency_key: " + key.error().message);
  }
  // `replace` would end the runs of other jobs, `allow` keeps nobody out.
  const bool counts_others = scope == "node" || !job.concurrency_key.empty();
  if (counts_others && policy != "forbid" && policy != "queue") {
    return invalid(
        "concurrency_key and concurrency_scope \"node\" require concurrency \"forbid\" or "
        "\"queue\"");
  }
  return {};
}

}  // namespace

Result<void> validate_name(const std::string& name) {
  if (name.empty()) return invalid("name cannot be empty");
  std::string_view rest = name;
  while (!rest.empty()) {
    const std::string_view character = next_character(&rest);
    const bool ascii_ok = character.size() == 1 && ((character[0] >= '0' && character[0] <= '9') ||
                                                    character[0] == '_' || character[0] == '-');
    if (!ascii_ok && !is_lower_case_letter(character)) {
      return invalid("name contains illegal character '" + std::string(character) + "'");
    }
  }
  if (name.size() > kNameLimitBytes) {
    return invalid("name is too long (" + std::to_string(name.size()) + " bytes, limit " +
                   std::to_string(kNameLimitBytes) + ")");
  }
  return {};
}

std::string_view to_string(MissedPolicy policy) {
  switch (policy) {
    case MissedPolicy::Latest: return "latest";
    case MissedPolicy::Skip: return "skip";
    case MissedPolicy::All: return "all";
  }
  return "latest";
}

Result<TagFilter> parse_tag_filter(const std::string& value) {
  const auto colon = value.find(':');
  if (colon == std::string::npos) return TagFilter{value, std::nullopt};
  TagFilter filter{value.substr(0, colon), std::nullopt};
  const std::string_view rest = std::string_view(value).substr(colon + 1);
  if (rest.find(':') != rest.npos) return filter;  // Three parts: the count is not looked at.
  std::uint32_t count = 0;
  const auto [end, error] = std::from_chars(rest.data(), rest.data() + rest.size(), count);
  if (error != std::errc() || end != rest.data() + rest.size()) {
    return invalid("improper cardinality specified: " + value);
  }
  filter.count = count;
  return filter;
}

Result<TimeZone> zone_of(const Job& job, const TimeZone& server_zone) {
  const std::string& name = job.timezone.empty() ? job.cluster_timezone : job.timezone;
  return name.empty() ? server_zone : TimeZone::load(name);
}

bool accepts_any_http_status(const Job& job) {
  if (job.executor != "http" || job.secrets.config.contains("expectCode")) return false;
  if (!job.executor_config) return true;
  const auto expected = job.executor_config->find("expectCode");
  return expected == job.executor_config->end() || expected->second.empty();
}

namespace {

// `kind` is that of the job's schedule, if the schedule is known to be valid.
Result<void> validate_job(const Job& job, const TimeZone& server_zone,
                          std::optional<cron::Schedule::Kind> kind) {
  if (auto name = validate_name(job.name); !name) return name;
  if (auto unmasked = check_not_masked(job); !unmasked) return unmasked;
  if (auto parents = validate_parents(job); !parents) return parents;
  const auto policy = cron::parse_dst_policy(job.dst_policy);
  if (auto options = validate_timer_options(job); !options) return options;
  const auto zone = zone_of(job, server_zone);
  if (!kind && (job.has_schedule() || !job.is_child())) {
    auto schedule = parse_expressions(
        job, {.zone = zone.value_or(server_zone), .is_zone_named = !job.timezone.empty()});
    if (!schedule) return invalid("can't parse job schedule: " + schedule.error().message);
    kind = schedule->kind();
  }
  if (auto concurrency = validate_concurrency(job); !concurrency) return concurrency;
  if (!zone) return invalid(zone.error().message);
  if (!policy) return fail(policy.error());
  if (!job.starts_at.is_zero() && !job.expires_at.is_zero() && job.expires_at < job.starts_at) {
    return invalid("expires_at is before starts_at");
  }
  if (job.missed_runs && job.missed_runs->window < Duration(0)) {
    return invalid("missed_runs: the window must not be negative");
  }
  if (job.keep_executions > kKeepExecutionsLimit) {
    return invalid("keep_executions must not exceed " + std::to_string(kKeepExecutionsLimit));
  }
  if (job.description.size() > Job::kDescriptionLimitBytes)
    return invalid("description must not exceed 4096 bytes");
  if (!job.must_succeed.empty() && job.must_succeed != "each" && job.must_succeed != "latest")
    return invalid(R"(must_succeed must be "each" or "latest")");
  if (!job.must_succeed.empty() && job.is_child())
    return invalid("must_succeed requires a schedule; set it on the root of the pipeline");
  if (job.max_run_time < Duration(0)) return invalid("max_run_time must not be negative");
  if (auto placement = validate_placement(job); !placement) return placement;
  if (auto news = validate_news(job); !news) return news;
  if (job.outputs) DK_TRY(validate_outputs(*job.outputs));
  if (auto calendars = validate_calendars(job, kind); !calendars) return calendars;
  if (job.jitter < Duration(0) || job.jitter > Job::kJitterLimit)
    return invalid("jitter must be between 0s and 24h");
  static constexpr std::string_view kEnds[] = {"", "success", "failure", "always", "finally"};
  if (std::find(std::begin(kEnds), std::end(kEnds), job.on_parent) == std::end(kEnds))
    return invalid("on_parent must be \"success\", \"failure\", \"always\" or \"finally\"");
  if (job.max_active_runs > kActiveRunsLimit)
    return invalid("max_active_runs must be between 0 and " + std::to_string(kActiveRunsLimit));
  if (job.max_active_runs > 0 && job.is_child())
    return invalid("max_active_runs belongs on the first job of a pipeline, which has no parent");
  if (job.retry_pauses) {
    if (auto pauses = validate(*job.retry_pauses); !pauses) return pauses;
  }
  const bool runs_by_itself = job.is_child() || kind != cron::Schedule::Kind::Manually;
  DK_TRY(validate_needs(job, runs_by_itself && !job.is_child()));
  if (auto inputs = validate(job.inputs, runs_by_itself); !inputs) return inputs;
  if (!job.finish_by.empty()) {
    DK_TRY(FinishBy::parse(job.finish_by));
    if (!runs_by_itself)
      return invalid("finish_by counts from a scheduled time; for @manually, use too_long_after");
  }
  if (auto secrets = validate_secrets(job); !secrets) return secrets;
  if (auto ends = validate_retry_on(job.retry_on); !ends) return ends;
  if (!job.retry_node.empty() && job.retry_node != "same" && job.retry_node != "other")
    return invalid("retry_node must be \"same\" or \"other\"");
  if (auto options = validate_failure_options(job); !options) return options;
  return validate_tags(job);
}

// SharedJob::revised() must compare every field that is read here.
Result<cron::Schedule> parse_with(const Job& job, cron::Options options) {
  options.days = job.days;
  options.is_zone_named = !job.timezone.empty();
  auto policy = cron::parse_dst_policy(dst_policy_of(job));
  if (!policy) return fail(policy.error());
  options.dst_policy = *policy;
  DK_ASSIGN(options.on_closed, cron::parse_on_closed(job.on_closed));
  options.delay = jitter_delay(job.name, job.jitter);
  return parse_expressions(job, options);
}

}  // namespace

Result<void> validate(const Job& job, const TimeZone& server_zone) {
  return validate_job(job, server_zone, std::nullopt);
}

Result<void> validate(const SharedJob& job, const TimeZone& server_zone) {
  const auto schedule = job.schedule(server_zone);
  return schedule ? validate_job(*job, server_zone, schedule->kind()) : validate(*job, server_zone);
}

std::string schedule_text(const Job& job) {
  std::string text = job.schedule;
  for (const std::string& entry : job.schedules)
    text.append(text.empty() ? "" : "; ").append(entry);
  return text;
}

bool is_one_time_schedule(std::string_view schedule) {
  return schedule.starts_with("@at ") || schedule.starts_with("@after ");
}

bool is_fixed_time(std::string_view entry) {
  return entry.find("@at ") != entry.npos;
}

bool has_only_fixed_times(const Job& job) {
  return !job.schedules.empty() && std::ranges::all_of(job.schedules, is_fixed_time);
}

Result<cron::Schedule> parse_expressions(const Job& job, const cron::Options& options) {
  return job.schedules.empty() ? cron::Schedule::parse(job.schedule, job.name, options)
                               : cron::Schedule::parse_union(job.schedules, job.name, options);
}

Result<cron::Schedule> parse_schedule(const Job& job, const TimeZone& server_zone) {
  const auto zone = zone_of(job, server_zone);
  if (!zone) return fail(zone.error());
  return parse_with(job, {.zone = *zone});
}

Result<cron::Schedule> parse_or_estimate_schedule(const Job& job, const TimeZone& server_zone) {
  if (auto exact = parse_schedule(job, server_zone)) return exact;
  const auto at_offset = [&job](int quarters) {
    return parse_with(job,
                      {.zone = TimeZone::fixed(minutes(15 * quarters)), .is_zone_forced = true});
  };
  for (int quarters = 0; quarters <= 14 * 4 && !job.next.is_zero(); ++quarters) {
    for (const int sign : {-1, 1}) {
      auto schedule = at_offset(sign * quarters);
      if (!schedule || schedule->kind() != cron::Schedule::Kind::Fields ||
          schedule->next_after(job.next - nanoseconds(1)) == job.next)
        return schedule;
    }
  }
  return at_offset(0);
}

Duration jitter_delay(std::string_view job_name, Duration jitter) {
  const auto window = static_cast<std::uint64_t>(std::max<std::int64_t>(jitter / seconds(1), 0));
  return window > 0 ? Duration(seconds(checksum64(job_name) % (window + 1))) : Duration(0);
}

Instant next_activation(const Job& job, const cron::Schedule& schedule, Instant now) {
  if (job.disabled || job.is_child()) return Instant();
  const Instant instant = schedule.instant();
  const Instant from = std::max(now, job.starts_at - nanoseconds(1));
  switch (schedule.kind()) {
    case cron::Schedule::Kind::Manually: return Instant();
    case cron::Schedule::Kind::At: return instant > now ? instant : Instant();
    case cron::Schedule::Kind::After:
      // Exactly once: an outcome at or behind T means used up (spec engine 4.4).
      if (job.last_instant >= instant || now - instant > schedule.grace()) return Instant();
      return instant;
    case cron::Schedule::Kind::Every: {
      // The phase hangs on the last activation, so that edits and restarts do not shift it.
      if (job.last_instant.is_zero() || job.last_instant > now) {
        if (job.starts_at <= now) return schedule.next_after(now);
        // The first one is starts_at itself, or the whole second behind it.
        return schedule.next_after(job.starts_at - schedule.interval() + seconds(1) -
                                   nanoseconds(1));
      }
      const auto interval = schedule.interval().count();
      const auto steps = (from - job.last_instant).count() / interval + 1;
      return job.last_instant + Duration(interval * steps);
    }
    case cron::Schedule::Kind::Fields: break;
  }
  // If the last outcome is still ahead, the clock was wrong, or the caller asks about the past.
  return schedule.next_after(job.last_instant <= now ? std::max(from, job.decided_until) : from);
}

}  // namespace dkron::model
