// `dkron simulate`: what would run in a range of time, without running anything.
#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <optional>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/base/text/go_text.h"
#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"
#include "tools/cli/conventions/misspellings.h"
#include "tools/cli/default_addresses.h"
#include "tools/cli/jobs/simulate_capacity.h"
#include "tools/cli/jobs/simulate_input.h"
#include "tools/cli/jobs/simulate_output.h"
#include "tools/cli/progress_bar.h"
#include "tools/cli/time_text.h"
#include "tools/simulate/checks.h"
#include "tools/simulate/simulation.h"

namespace dkron::cli {
namespace {

constexpr const char* kEveryJob = "*";

constexpr std::array kSimulateOptions{
    Option{"api-addr", Type::String, "",
           "Simulate the jobs of this cluster, with their observed durations\n"
           "(environment: DKRON_API_ADDR)"},
    Option{"file", Type::Strings, "",
           "File or directory with jobs and calendars, or - for standard input\n"
           "(repeatable)"},
    Option{"from", Type::String, "now",
           "Start of the range: an RFC 3339 time, a date, now, or +DURATION from now"},
    Option{"to", Type::String, "",
           "End of the range, not included: a time, a date, or +DURATION from --from"},
    Option{"duration", Type::Strings, "",
           "How long each run of a job takes, as JOB=20m. *=20m sets it for all other\n"
           "jobs (repeatable; default: the observed median, or 1s)"},
    Option{"outage", Type::Strings, "",
           "A period without a leader, as TIME/DURATION, such as 2027-03-01T02:00:00Z/2h\n"
           "(repeatable)"},
    Option{"pool", Type::Strings, "",
           "A pool and any of its limits, such as\n"
           "db,max-running=2,max-starts-per-second=5,max-wait=10m (repeatable)"},
    Option{"node", Type::Strings, "",
           "A node with its limit and tags, such as web1,max-running-jobs=4,zone=a\n"
           "(repeatable; replaces the nodes of the cluster)"},
    Option{"fail-on", Type::Strings, "",
           "Exit with status 1 on any of: overlap, missed, cancelled, dropped, dst, never,\n"
           "idle, owed, deadline, peak=N (repeatable, or separated by commas)"},
    Option{"ledger", Type::Strings, "",
           "Show the outcome of each scheduled time of this job, or of all with *\n(repeatable)"},
    Option{"server-timezone", Type::String, "Local",
           "Time zone of the servers, for dates and for jobs without a timezone"}};

using GivenDurations = std::map<std::string, Duration>;

std::unexpected<Error> bad_flag_value(const std::string& flag, const std::string& value,
                                      const std::string& advice) {
  return usage_error("invalid value " + go::quote(value) + " for --" + flag + ": " + advice);
}

Result<void> read_simulated_times(const Flags& flags, simulate::Scenario* scenario) {
  if (!flags.has("to")) return usage_error("--to is required, for example --to +30d");
  const std::string zone_name = flags.get("server-timezone", kSimulateOptions);
  const auto zone = TimeZone::load(zone_name);
  if (!zone) return bad_flag_value("server-timezone", zone_name, zone.error().message);
  scenario->server_zone = *zone;
  const Instant now = system_clock().wall().floor_seconds();
  scenario->from = now;
  for (const auto& [flag, target] : {std::pair("from", &scenario->from), {"to", &scenario->to}}) {
    const std::string text = flags.get(flag, kSimulateOptions);
    const auto time = parse_time_argument(text, now, scenario->from, *zone);
    if (!time)
      return bad_flag_value(flag, text, "write 2027-03-01T02:00:00Z, 2027-03-01, now or +30d");
    *target = *time;
  }
  for (const std::string& text : list_values(flags, "outage")) {
    const std::size_t slash = text.find('/');
    const auto start = parse_time_argument(text.substr(0, slash), now, scenario->from, *zone);
    const auto length = parse_duration(slash == text.npos ? "" : text.substr(slash + 1));
    if (!start || !length)
      return bad_flag_value("outage", text, "write TIME/DURATION, as in 2027-03-01T02:00:00Z/2h");
    scenario->outages.push_back({*start, *start + *length});
  }
  return {};
}

Result<GivenDurations> read_given_durations(const Flags& flags) {
  GivenDurations durations;
  for (const std::string& text : list_values(flags, "duration")) {
    const std::size_t equals = text.find('=');
    const auto duration = parse_duration(equals == text.npos ? "" : text.substr(equals + 1));
    if (!duration) return bad_flag_value("duration", text, "write JOB=DURATION, as in backup=20m");
    if (*duration < simulate::kShortestRun || *duration > simulate::kLongestRun)
      return bad_flag_value("duration", text, "a run takes between 1ms and 366d");
    if (!durations.emplace(text.substr(0, equals), *duration).second)
      return bad_flag_value("duration", text, "that job already has a duration");
  }
  return durations;
}

Result<std::vector<simulate::Check>> read_checks(const Flags& flags) {
  std::vector<simulate::Check> checks;
  for (const std::string& text : list_values(flags, "fail-on")) {
    const auto check = simulate::Check::parse(text);
    if (!check) return usage_error("--fail-on: " + check.error().message);
    checks.push_back(*check);
  }
  return checks;
}

Result<void> check_simulated_job(const simulate::Scenario& scenario, const std::string& flag,
                                 const std::string& name) {
  const auto has_name = [&name](const simulate::SimulatedJob& one) { return one.job.name == name; };
  if (name == kEveryJob || std::ranges::any_of(scenario.jobs, has_name)) return {};
  std::vector<std::string> names;
  names.reserve(scenario.jobs.size());
  for (const simulate::SimulatedJob& one : scenario.jobs) names.push_back(one.job.name);
  return usage_error(with_suggestion("--" + flag + ": there is no job " + go::quote(name),
                                     nearest_names(name, names)));
}

Result<void> choose_ledgers(const Flags& flags, simulate::Scenario* scenario) {
  for (const std::string& name : list_values(flags, "ledger")) {
    if (auto known = check_simulated_job(*scenario, "ledger", name); !known) return known;
    for (simulate::SimulatedJob& one : scenario->jobs)
      one.keeps_ledger = one.keeps_ledger || name == kEveryJob || name == one.job.name;
  }
  return {};
}

// `cluster` is null for job files. The `unused` jobs have never run, so it is not asked about them.
Result<void> choose_durations(const GivenDurations& given, const ApiClient* cluster,
                              const std::set<std::string>& unused, SimulationResult* result) {
  std::vector<simulate::SimulatedJob>& jobs = result->scenario.jobs;
  for (const auto& [name, duration] : given) {
    if (auto known = check_simulated_job(result->scenario, "duration", name); !known) return known;
  }
  ProgressBar progress("Reading durations");
  for (simulate::SimulatedJob& one : jobs) {
    std::string_view& source = result->duration_sources.emplace_back("default");
    if (const auto found = given.find(given.contains(one.job.name) ? one.job.name : kEveryJob);
        found != given.end()) {
      one.duration = found->second;
      source = "given";
    } else if (cluster != nullptr && !unused.contains(one.job.name)) {
      const auto observed = observe_duration(*cluster, one.job.name);
      if (!observed) return fail(observed.error());
      one.duration = observed->value_or(one.duration);
      if (*observed) source = "observed";
      progress.update(static_cast<double>(result->duration_sources.size()) /
                      static_cast<double>(jobs.size()));
    }
  }
  return {};
}

Result<void> read_scenario(const Flags& flags, SimulationResult* result) {
  simulate::Scenario& scenario = result->scenario;
  if (auto read = read_simulated_times(flags, &scenario); !read) return read;
  const auto durations = read_given_durations(flags);
  if (!durations) return fail(durations.error());
  std::optional<ApiClient> cluster;
  if (!flags.has("file")) {
    if (!flags.has("api-addr") && api_address_variable().empty() && !uses_context(flags))
      return usage_error("name job files with -f, or a cluster with --api-addr");
    cluster = client_of(flags);
    cluster->keep_connections();
  }
  std::set<std::string> unused;
  auto added = cluster ? add_jobs_of_cluster(*cluster, &scenario, &unused)
                       : add_jobs_of_files(flags.given.at("file"), &scenario);
  if (!added) return added;
  if (scenario.jobs.empty()) return fail(ErrorCode::NotFound, "there are no jobs to simulate");
  added = add_pools_and_nodes(flags, cluster ? &*cluster : nullptr, &scenario);
  if (!added) return added;
  if (auto chosen = choose_ledgers(flags, &scenario); !chosen) return chosen;
  return choose_durations(*durations, cluster ? &*cluster : nullptr, unused, result);
}

Result<simulate::Report> simulate_with_progress(const simulate::Scenario& scenario) {
  // The warnings of a virtual leader would read as if they were about a real one.
  log::set_level(log::Level::Error);
  ProgressBar progress("Simulating");
  return simulate::simulate(scenario, [&progress](double done) { progress.update(done); });
}

Result<Reply> run_simulation(const Flags& flags) {
  const auto checks = read_checks(flags);
  if (!checks) return fail(checks.error());
  SimulationResult result;
  if (auto read = read_scenario(flags, &result); !read) return fail(read.error());
  auto report = simulate_with_progress(result.scenario);
  if (!report) return fail(report.error());
  result.report = std::move(*report);
  for (const simulate::Check& check : *checks) {
    if (auto failure = check.find_failure(result.scenario, result.report))
      result.failed_checks.push_back(std::move(*failure));
  }
  Reply reply{.status = result.failed_checks.empty() ? 0 : 1};
  if (shows_text(flags)) {
    reply.text = simulation_text(result);
  } else {
    reply.body = simulation_json(result);
  }
  for (const std::string& failure : result.failed_checks)
    reply.notes.push_back("Check failed: " + with_shown_times(failure));
  return reply;
}

}  // namespace

Command simulate_command() {
  Command command{
      "simulate",
      "Show what would run in a range of time, without running anything",
      "Runs the scheduler and the state machine on a virtual clock, for the jobs in files (-f) or\n"
      "in a cluster (--api-addr). Reports the runs of each job, the peak concurrency, runs "
      "skipped\n"
      "by overlap, the effects of daylight saving time, and jobs that never fire. Nothing is\n"
      "executed or changed.\n\n"
      "Exit status: 0 on success, 1 if a condition of --fail-on holds, 2 on an error.",
      "",
      kSimulateOptions,
      run_simulation,
      {}};
  command.is_ours = true;
  command.error_status = 2;
  command.rules = {{"file", FlagRule::Kind::Excludes, "api-addr"}};
  command.argument_advice = "Name each file or directory with -f";
  command.target_flags = {"from", "to"};
  command.short_flags = {{"-f", "--file"}};
  return command;
}

}  // namespace dkron::cli
