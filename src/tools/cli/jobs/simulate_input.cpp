#include "tools/cli/jobs/simulate_input.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdio>
#include <utility>
#include <vector>

#include "domain/model/calendars/calendar.h"
#include "domain/model/jobs/job_json.h"
#include "lib/base/clock.h"
#include "lib/base/text/saved_text.h"
#include "tools/cli/api_command.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/jobfile/check.h"
#include "tools/jobfile/definitions.h"

namespace dkron::cli {
namespace {

constexpr int kObservedExecutions = 20;

Result<void> add_calendars_of_cluster(const ApiClient& client, simulate::Scenario* scenario) {
  const auto calendars = fetch_objects(client, "/v1/calendars");
  if (!calendars) return fail(calendars.error());
  for (const json::value& value : *calendars) {
    const std::string name = text_of(value.as_object(), "name");
    auto calendar =
        model::parse_calendar(json::serialize(value), scenario->from, scenario->server_zone);
    if (!calendar)
      return fail(ErrorCode::Corrupt, "calendar " + name + ": " + calendar.error().message);
    scenario->calendars[name] = std::move(calendar->days);
  }
  return {};
}

// The API does not name the server's zone, but a job's next time can contradict the assumed one.
bool contradicts_zone(const model::Job& job, const TimeZone& server_zone) {
  if (!job.timezone.empty() || !job.cluster_timezone.empty() || job.next.is_zero()) return false;
  const auto schedule = model::parse_schedule(job, server_zone);
  return schedule && schedule->kind() == cron::Schedule::Kind::Fields &&
         schedule->next_after(job.next - nanoseconds(1)) != job.next;
}

}  // namespace

void warn_about_input(const std::string& text) {
  std::fprintf(stderr, "warning: %s\n", escape_control_characters(text).c_str());
}

Result<json::array> fetch_objects(const ApiClient& client, const std::string& path) {
  const auto list = client.get_list(path);
  if (!list) return fail(list.error());
  auto value = parse(list->body);
  if (!value) return fail(value.error());
  if (!value->is_array() || !std::ranges::all_of(value->as_array(), &json::value::is_object))
    return fail(ErrorCode::Corrupt, "the server's response is not a list of objects");
  return std::move(value->as_array());
}

Result<void> add_jobs_of_files(std::span<const std::string> paths, simulate::Scenario* scenario) {
  jobfile::Definitions definitions =
      jobfile::read_definitions(paths, scenario->from, [] { return read_input("-"); });
  std::ranges::for_each(definitions.warnings, warn_about_input);
  for (jobfile::JobDefinition& definition : definitions.jobs) {
    if (const auto valid = jobfile::check_job(definition.job, executors_for_checks()); !valid) {
      definitions.errors.push_back(definition.source.to_string() + ": job " + definition.job.name +
                                   ": " + valid.error().message);
    }
    scenario->jobs.push_back({std::move(definition.job)});
  }
  for (jobfile::CalendarDefinition& definition : definitions.calendars)
    scenario->calendars[definition.name] = std::move(definition.calendar.days);
  for (const jobfile::PoolDefinition& definition : definitions.pools)
    scenario->pools[definition.pool.name()] = definition.pool;
  if (definitions.errors.empty()) return {};
  std::string message =
      "the job files have " + count_text(definitions.errors.size(), "error") + ":";
  for (const std::string& error : definitions.errors) message.append("\n  ").append(error);
  return fail(ErrorCode::Corrupt, message);
}

// The times before the job's next one had their run before a change moved them. A simulation of
// the past starts afresh.
void leave_out_decided_times(const simulate::Scenario& scenario, model::Job* job) {
  const Instant now = system_clock().wall();
  if (job->next.is_zero() || scenario.from < now - minutes(1) ||
      contradicts_zone(*job, scenario.server_zone))
    return;
  const auto schedule = model::parse_schedule(*job, scenario.server_zone);
  if (schedule && (job->moves_closed_times() || schedule->next_after(now) < job->next))
    job->decided_until = job->next - nanoseconds(1);
}

Result<void> add_jobs_of_cluster(const ApiClient& client, simulate::Scenario* scenario,
                                 std::set<std::string>* unused) {
  const auto jobs = fetch_objects(client, "/v1/jobs");
  if (!jobs) return fail(jobs.error());
  bool uses_calendars = false;
  bool has_warned = false;
  for (const json::value& value : *jobs) {
    auto job = model::parse_job(json::serialize(value));
    if (!job) {
      return fail(ErrorCode::Corrupt,
                  "job " + text_of(value.as_object(), "name") + ": " + job.error().message);
    }
    job->next = instant_of(value.as_object(), "next");
    leave_out_decided_times(*scenario, &*job);
    job->held_since = instant_of(value.as_object(), "held_since");
    job->held_until = instant_of(value.as_object(), "held_until");
    uses_calendars = uses_calendars || !job->only_on.empty() || !job->not_on.empty();
    if (!has_warned && contradicts_zone(*job, scenario->server_zone)) {
      has_warned = true;
      warn_about_input("the next time of job " + job->name +
                       " shows that the servers are in another time zone; set --server-timezone");
    }
    if (text_of(value.as_object(), "success_count") == "0" &&
        text_of(value.as_object(), "error_count") == "0")
      unused->insert(job->name);
    scenario->jobs.push_back({std::move(*job)});
  }
  return uses_calendars ? add_calendars_of_cluster(client, scenario) : Result<void>();
}

Result<std::optional<Duration>> observe_duration(const ApiClient& client, const std::string& job) {
  const auto executions = fetch_objects(
      client, job_path(job) + "/executions?_sort=finished_at&_order=DESC&output_size_limit=0" +
                  "&_start=0&_end=" + std::to_string(kObservedExecutions));
  if (!executions) {
    return fail(ErrorCode::Io,
                "cannot read the executions of job " + job + ": " + executions.error().message +
                    ". With --duration for that job, they are not needed",
                executions.error().detail);
  }
  std::vector<Duration> durations;
  for (const json::value& value : *executions) {
    const json::object& execution = value.as_object();
    const Instant started_at = instant_of(execution, "started_at");
    const Instant finished_at = instant_of(execution, "finished_at");
    // An execution that never began has the same time in both fields.
    if (!started_at.is_zero() && finished_at > started_at && !is_true(execution, "lost"))
      durations.push_back(finished_at - started_at);
  }
  if (durations.empty()) return std::nullopt;
  std::ranges::sort(durations);
  const Duration median = std::chrono::round<milliseconds>(durations[durations.size() / 2]);
  return std::clamp(median, simulate::kShortestRun, simulate::kLongestRun);
}

}  // namespace dkron::cli
