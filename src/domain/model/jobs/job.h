// Job: what users define and what the server computes about it (spec rest-api 3.1, engine 1.1).
//
// A plain value. `Job` is the user's part plus the computed part; JSON lives in job_json.h, the
// rows on disk in rows.h; nobody else converts. validate() is the one gate for definitions from
// outside.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "domain/model/jobs/inputs.h"
#include "domain/model/jobs/retry.h"
#include "lib/base/time.h"
#include "lib/base/time_zone.h"
#include "lib/cron/days.h"
#include "lib/cron/schedule.h"

namespace dkron::model {

using StringMap = std::map<std::string, std::string>;

inline constexpr std::size_t kNameLimitBytes = 255;
// Of the encoded definition.
inline constexpr std::size_t kJobLimitBytes = std::size_t{256} * 1024;
inline constexpr std::uint32_t kKeepExecutionsLimit = 10'000;

enum class MissedPolicy { Latest, Skip, All };
std::string_view to_string(MissedPolicy policy);

// What happens to instants that were due while nothing could be launched.
struct MissedRuns {
  static constexpr Duration kDefaultWindow = seconds(60);
  MissedPolicy policy = MissedPolicy::Latest;
  Duration window = kDefaultWindow;  // Instants older than this are only recorded.
};

// The secrets that a job refers to. The values of both maps are names of secrets.
struct JobSecrets {
  StringMap env;     // By environment variable.
  StringMap config;  // By key of executor_config.
  bool empty() const { return env.empty() && config.empty(); }
  friend bool operator==(const JobSecrets&, const JobSecrets&) = default;
};

// Each scheduled time waits until the latest time of `job` within this period has succeeded.
struct Need {
  std::string job{};
  Duration within{0};
  Duration max_wait{0};  // 0: that of the job.
  friend bool operator==(const Need&, const Need&) = default;
};

struct Job {
  // Written by users.
  std::string name;
  std::string displayname;
  std::string timezone;
  std::string schedule;
  std::string owner;
  std::string owner_email;
  bool disabled = false;
  std::optional<StringMap> tags;
  std::optional<StringMap> metadata;
  std::uint32_t retries = 0;
  std::string parent_job;
  std::map<std::string, StringMap> processors;
  std::string concurrency = "allow";
  std::string concurrency_scope;  // Where it counts: "" (the cluster), "node".
  std::string concurrency_key;    // Runs of jobs with the same one exclude each other; "": none.
  std::string executor;
  std::optional<StringMap> executor_config;
  bool ephemeral = false;
  Instant expires_at;  // Zero: never.
  Instant starts_at;   // Zero: at once.
  std::string dst_policy;
  std::optional<MissedRuns> missed_runs;
  std::uint32_t keep_executions = 0;        // 0: the server's default.
  std::optional<RetryPauses> retry_pauses;  // Absent: the server's.
  std::vector<std::string> retry_on;        // See model/retry.h.
  std::string retry_node;  // Where: "" or "same" while that node is there, "other" if there is one.
  Duration max_run_time{0};            // From its launch; then it is canceled. 0: without limit.
  std::vector<std::string> notify_on;  // What of its runs is told; see model/news.h.
  Duration late_after{0};              // Behind its due time a launch is told as late.
  Duration too_long_after{0};          // From its launch; then it is told, and goes on.
  // Activations of fields (not of @every and the like) come later by a part of it that hangs on the
  // job's name alone, so that many jobs of one schedule do not start at once.
  static constexpr Duration kJitterLimit = hours(24);
  Duration jitter{0};
  std::string
      on_parent;  // With which end of its parent it runs: "" or "success", "failure", "always".
  // In place of parent_job: it runs behind each run of one of them ("any"), or once for each run
  // that all of theirs go back to ("" or "all").
  static constexpr std::size_t kParentsLimit = 64;
  std::vector<std::string> parents;
  std::string parents_needed;

  // Calendars: it comes due on a day of one of `only_on` (when there are any) and of none of
  // `not_on`.
  static constexpr std::size_t kCalendarsLimit = 16;
  std::vector<std::string> only_on;
  std::vector<std::string> not_on;

  DeclaredInputs inputs;
  JobSecrets secrets{};

  static constexpr std::uint32_t kFailuresLimit = 1'000'000;
  static constexpr Duration kExpectSuccessLimit = hours(24 * 366 * 5);
  static constexpr Duration kWaitForNodeLimit = hours(24 * 7);
  bool stop_on_failure = false;              // The same as disable_after_failures = 1.
  std::uint32_t disable_after_failures = 0;  // Consecutive failed runs; 0: never.
  Duration expect_success_within{0};         // 0: no expectation.
  Duration wait_for_node{0};                 // 0: a run without a node fails at once.

  static constexpr std::uint32_t kPriorityLimit = 1'000;
  std::string pool{};
  std::uint32_t priority = 0;  // Higher ones get a slot first.
  std::string placement{};     // "" or "random", "least_busy", "sticky".
  std::optional<StringMap> prefer_tags{};
  std::vector<std::string> schedules{};  // In place of `schedule`.
  Duration delete_after{0};              // 0: never.
  std::optional<StringMap> outputs{};  // JSON pointers into the output, by the name of their value.
  std::uint32_t notify_after_failures = 0;  // Consecutive failed runs; 0: the first.
  Duration too_short_under{0};              // 0: no expectation.
  std::uint32_t max_active_runs = 0;        // Unfinished pipeline runs; 0: no limit.
  std::string finish_by{};                  // See finish_by.h; "": no deadline.
  std::vector<Need> needs{};
  Duration max_wait{0};  // For `needs`; 0: the default.
  static constexpr std::size_t kDescriptionLimitBytes = 4096;
  std::string description{};
  std::string must_succeed{};  // "each", "latest", or "" for the default.
  static constexpr std::size_t kNotifyLimit = 16;
  std::vector<std::string> notify{};  // Names of destinations.
  std::string on_closed{};            // See cron::OnClosed.
  std::string on_no_node{};           // "fail", "wait", or "" for the default. See node_window().
  static constexpr std::uint32_t kNodesLimit = 100'000;
  std::string nodes{};  // A number, "all", or "" for what the tags say.

  // Stored with the settings, but not written by users. See job_defaults.h.
  // Saved by a confined caller. Its runs may not read the credentials of their node.
  bool is_confined = false;
  bool has_former_defaults = false;
  std::string cluster_timezone{};
  bool disabled_by_file = false;
  std::string dropped_setting{};  // What its runs leave out, if anything.
  Duration default_window{0};     // What missed() has without missed_runs. 0: it is computed then.

  // Given by the state machine.
  std::uint64_t uid = 0;
  std::uint64_t revision = 0;
  std::uint64_t schedule_revision = 0;

  // Computed.
  std::uint64_t version = 0;
  std::int32_t success_count = 0;
  std::int32_t error_count = 0;
  Instant last_success;
  Instant last_error;
  Instant last_missed;  // Newest instant that something was in the way of (no leader, no node ...).
  std::vector<std::string> dependent_jobs;
  std::string status;
  Instant next;
  Instant last_instant;
  Instant decided_until;  // See state/jobs/jitter.h. Zero: no change has moved `last_instant`.
  std::uint32_t open_groups = 0;
  std::uint32_t consecutive_failures = 0;  // Counted only while the job has a failure limit.
  std::string disabled_reason;             // Empty unless the failure limit disabled the job.
  bool is_success_overdue = false;
  std::string blocked_by{};  // The job that kept it from running in its latest pipeline run.
  // The ID of its pipeline run that needs attention, and the step that is the cause.
  std::string failed_pipeline_run{};
  std::string failed_pipeline_step{};
  std::string deadline_status{};  // "", "at_risk" or "missed".
  std::string held_by{};
  std::string held_reason{};
  Instant held_since{};                     // Zero: it has no hold.
  Instant held_until{};                     // Zero: until it is released.
  std::vector<std::string> sticky_nodes{};  // Where a job with sticky placement last ran.
  std::vector<std::string> needed_by{};
  std::uint32_t waiting_times = 0;  // Scheduled times that wait for `needs`.
  // What the calendars come to, when it was read from the store; null: every day.
  std::shared_ptr<const cron::Days> days;
  std::uint64_t calendars_revision = 0;

  std::vector<std::string> all_parents() const {
    return parent_job.empty() ? parents : std::vector<std::string>{parent_job};
  }
  bool has_schedule() const { return !schedule.empty() || !schedules.empty(); }
  bool has_same_schedule(const Job& other) const {
    return schedule == other.schedule && schedules == other.schedules;
  }
  // A child has no activations.
  bool is_child() const { return !parent_job.empty() || !parents.empty(); }
  MissedRuns missed() const;
  bool has_calendars() const { return !only_on.empty() || !not_on.empty(); }
  bool moves_closed_times() const { return !on_closed.empty() && on_closed != "skip"; }
  // For how long `on_no_node` lets its scheduled times, and the steps below it, wait for a node.
  Duration node_window() const;
  // For how long its own runs wait for a node. The failure is recorded while the window is open.
  static constexpr Duration kNodeWindowMargin = seconds(5);
  Duration node_wait() const { return std::max(wait_for_node, node_window() - kNodeWindowMargin); }
};

// Lower-case letters, digits, `_` and `-`: of a job, and of what else has a name in a path.
Result<void> validate_name(const std::string& name);

// The checks of spec rest-api 10 in their order, and ours (names over 255 bytes, expires_at before
// starts_at, dst_policy, missed_runs, tag counts). Executor settings are checked by the executors.
Result<void> validate(const Job& job, const TimeZone& server_zone);

// For display: `schedule`, or the entries of `schedules` with "; " between them.
std::string schedule_text(const Job& job);

// Whether the schedule is @at or @after, and so gives only one time.
bool is_one_time_schedule(std::string_view schedule);
// Whether an entry of `schedules` is @at.
bool is_fixed_time(std::string_view entry);
// Whether the job has `schedules`, and all of them are @at.
bool has_only_fixed_times(const Job& job);

// Whether it is an `http` job without expectCode.
bool accepts_any_http_status(const Job& job);

// The job's own time zone, else that of its cluster, else `server_zone`.
Result<TimeZone> zone_of(const Job& job, const TimeZone& server_zone);

// `schedule` or the union of `schedules`, with exactly these options.
Result<cron::Schedule> parse_expressions(const Job& job, const cron::Options& options);

// The schedule as it runs: hash expanded, the job's zone (else the server's) applied.
Result<cron::Schedule> parse_schedule(const Job& job, const TimeZone& server_zone);

// The same, but a time zone that this host lacks is replaced by the fixed UTC offset that fits the
// job's stored next activation. For recording missed times; never launch a run by an estimate.
Result<cron::Schedule> parse_or_estimate_schedule(const Job& job, const TimeZone& server_zone);

// By how much `jitter` delays the times of a cron expression.
Duration jitter_delay(std::string_view job_name, Duration jitter);

// The next activation after `now` that the scheduler will launch: zero for disabled jobs, children
// and schedules that never fire; not before starts_at. `last_instant` keeps the phase of @every and
// tells a used-up @after.
Instant next_activation(const Job& job, const cron::Schedule& schedule, Instant now);

// The tag counts of "value:count" (spec engine 5.3); an error for a malformed count.
struct TagFilter {
  std::string value;
  std::optional<std::uint32_t> count;
};
Result<TagFilter> parse_tag_filter(const std::string& value);
inline bool has_tags(const Job& job) {
  return job.tags && !job.tags->empty();
}
// The smallest count in the job's tags.
std::optional<std::uint32_t> count_in_tags(const Job& job);
// On how many of its matching nodes the job runs; nullopt for all of them.
std::optional<std::uint32_t> node_count(const Job& job);
inline bool has_node_count(const Job& job) {
  return node_count(job).has_value();
}
// Tags that select the job's nodes by themselves, and so include the count of `nodes`. The result
// refers to the job, to a constant or to `*copy`.
const std::optional<StringMap>& counted_tags(const Job& job, std::optional<StringMap>* copy);
// Checks `nodes`, and the settings that need a count.
Result<void> validate_node_choice(const Job& job);

}  // namespace dkron::model
