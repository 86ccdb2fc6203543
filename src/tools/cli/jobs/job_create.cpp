// `dkron job create`: a new job from flags.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "domain/model/jobs/job_defaults.h"
#include "domain/model/jobs/job_json.h"
#include "domain/model/jobs/job_warnings.h"
#include "domain/model/jobs/next_runs.h"
#include "domain/model/unicode.h"
#include "extensions/executor/shell/shell_notices.h"
#include "lib/base/clock.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_store.h"
#include "tools/cli/time_text.h"
#include "tools/jobfile/canonical.h"
#include "tools/jobfile/check.h"
#include "tools/jobfile/convert/conversion.h"

namespace dkron::cli {
namespace {

constexpr std::size_t kCreatedRunsShown = 3;
constexpr std::array kJobCreateOptions{
    kApiAddr,
    Option{"format", Type::String, "", "Print the job file instead of a summary: yaml or json"},
    Option{"schedule", Type::String, "",
           "When to run, such as \"0 30 2 * * *\" (seconds first), \"@every 5m\" or @manually"},
    Option{"parent", Type::Strings, "",
           "Run after this job has succeeded, instead of on a schedule. Can be repeated"},
    Option{"timezone", Type::String, "", "Time zone of the schedule. Defaults to the cluster's"},
    Option{"description", Type::String, "", "What the job does, for lists and alerts"},
    Option{"url", Type::String, "", "Request this URL instead of running a command"},
    Option{"method", Type::String, "GET", "Method of the request"},
    Option{"header", Type::String, "",
           "Header of the request, as \"Name: value\". Can be repeated"},
    Option{"env", Type::String, "",
           "Environment variable of the command, as NAME=value. Can be repeated"},
    Option{"shell", Type::Bool, "", "Run the command, given as one argument, with /bin/sh"},
    Option{"tag", Type::String, "",
           "Run on one of the nodes with this tag, as key=value. Can be repeated"},
    Option{"pool", Type::String, "", "Pool that limits the job's runs"},
    Option{"concurrency", Type::String, "allow",
           "What happens if a run is due while the last one is in progress: allow, forbid,\n"
           "queue or replace"},
    Option{"timeout", Type::Duration, "", "Time limit for one attempt"},
    Option{"retries", Type::Uint16, "0", "Further attempts after a failure"},
    Option{"missed-window", Type::Duration, "",
           "How late a run may start, after an outage or a wait for a node. Defaults to\n"
           "half the time between runs, from 1m to 24h"},
    Option{"must-succeed", Type::String, "",
           "Which scheduled times are owed until they succeed: each or latest.\n"
           "Defaults to each if the job uses DKRON_SCHEDULED_AT"},
    Option{"owner-email", Type::String, "", "Who gets an email about failed and missed runs"},
    Option{"notify", Type::Strings, "",
           "Destination that gets the job's alerts, besides those that select it"},
    Option{"dry-run", Type::Bool, "", "Create nothing. With --format, no server is needed"}};

// JSON cannot hold other bytes, so the job would run a different command.
Result<void> check_create_encoding(const Flags& flags) {
  std::string all = joined(flags.positional);
  for (const auto& [name, values] : flags.given) all.append(" ").append(joined(values));
  if (model::to_valid_utf8(all) == all) return {};
  return usage_error("the arguments must be valid UTF-8");
}

Result<model::StringMap> read_created_action(const Flags& flags) {
  const auto words = std::span(flags.positional).subspan(1);
  if (flags.has("url") == !words.empty())
    return usage_error("give either a command after --, or --url");
  if (flags.has("url")) {
    const std::string url = flags.get("url", kJobCreateOptions);
    if (!url.starts_with("http://") && !url.starts_with("https://"))
      return usage_error("--url must start with http:// or https://");
    return model::StringMap{{"method", flags.get("method", kJobCreateOptions)}, {"url", url}};
  }
  const std::string& program = words.front();
  if (program.empty()) return usage_error("the command is empty");
  if (flags.is_on("shell")) {
    if (words.size() > 1) return usage_error("with --shell, quote the command as one argument");
    return model::StringMap{{"command", program}, {"shell", "true"}};
  }
  if (program.find_first_of(" \t\n|;=") != program.npos) {
    const std::string advice = go::quote(program) +
                               " counts as the name of a program; to run a shell's command line, "
                               "add --shell";
    if (!program.starts_with('/') && !program.starts_with("./")) return usage_error(advice);
    print_warnings({advice});
  }
  return model::StringMap{{"command", joined(words, " ", jobfile::shell_quote)}};
}

// Unlike list_values(), it keeps commas and blanks.
std::span<const std::string> whole_values(const Flags& flags, const std::string& name) {
  const auto given = flags.given.find(name);
  return given == flags.given.end() ? std::span<const std::string>() : given->second;
}

Result<void> add_created_variables(const Flags& flags, model::StringMap* config) {
  model::StringMap variables;
  for (const std::string& entry : whole_values(flags, "env")) {
    const std::size_t equals = entry.find('=');
    if (equals == 0 || equals == entry.npos) return usage_error("--env must be NAME=value");
    if (!variables.emplace(entry.substr(0, equals), entry.substr(equals + 1)).second)
      return usage_error("--env sets " + go::quote(entry.substr(0, equals)) + " twice");
  }
  if (!variables.empty()) (*config)["env"] = jobfile::env_setting(variables);
  return {};
}

Result<void> add_created_headers(const Flags& flags, model::StringMap* config) {
  json::array lines;
  for (const std::string& line : whole_values(flags, "header")) {
    const std::size_t colon = line.find(':');
    if (colon == 0 || colon == line.npos || line.find_first_of(" \t") < colon ||
        line.find_first_of("\r\n") != line.npos)
      return usage_error("--header must be one line, as in \"Accept: application/json\"");
    lines.emplace_back(line);
  }
  if (!lines.empty()) (*config)["headers"] = json::serialize(lines);
  return {};
}

Result<Duration> read_positive_duration(const Flags& flags, const std::string& name) {
  DK_ASSIGN(const Duration value, config::read_duration(flags.get(name, kJobCreateOptions)));
  if (value <= Duration(0)) return usage_error("--" + name + " must be longer than 0s");
  return value;
}

Result<void> add_created_timing(const Flags& flags, model::Job* job) {
  if (!flags.has("missed-window")) return {};
  DK_ASSIGN(const Duration window, read_positive_duration(flags, "missed-window"));
  job->missed_runs = model::MissedRuns{model::MissedPolicy::Latest, window};
  // A manual run has no time, so only this flag asks it to wait.
  if (job->schedule == "@manually") job->on_no_node = "wait";
  return {};
}

Result<model::Job> read_created_job(const Flags& flags) {
  const auto text = [&flags](const char* name) { return flags.get(name, kJobCreateOptions); };
  const std::vector<std::string> parents = list_values(flags, "parent");
  if (std::ranges::contains(parents, "")) return usage_error("--parent must be a job's name");
  if (text("schedule").empty() && parents.empty()) {
    return usage_error(
        "--schedule is required, such as @daily, \"@every 5m\" or @manually, unless you give "
        "--parent");
  }
  DK_TRY(check_create_encoding(flags));
  model::Job job;
  job.name = flags.positional.front();
  job.description = text("description");
  job.schedule = text("schedule");
  job.timezone = text("timezone");
  if (parents.size() == 1) job.parent_job = parents.front();
  if (parents.size() > 1) job.parents = parents;
  job.concurrency = text("concurrency");
  job.pool = text("pool");
  job.must_succeed = text("must-succeed");
  job.notify = list_values(flags, "notify");
  job.owner_email = text("owner-email");
  job.retries = static_cast<std::uint32_t>(config::read_int(text("retries")));
  job.executor = flags.has("url") ? "http" : "shell";
  DK_ASSIGN(job.executor_config, read_created_action(flags));
  DK_TRY(add_created_variables(flags, &*job.executor_config));
  DK_TRY(add_created_headers(flags, &*job.executor_config));
  if (flags.has("tag")) {
    DK_ASSIGN(job.tags, read_one_node_tags(flags));
  }
  for (const auto& [key, value] : job.tags.value_or(model::StringMap())) {
    if (!value.ends_with(":1"))
      return usage_error("--tag takes no count; to use several nodes, edit the job afterwards");
  }
  if (flags.has("timeout")) {
    DK_ASSIGN(const Duration timeout, read_positive_duration(flags, "timeout"));
    (*job.executor_config)["timeout"] = jobfile::short_duration(format_duration(timeout));
  }
  if (!job.is_child()) DK_TRY(add_created_timing(flags, &job));
  DK_TRY(jobfile::check_job(job, executors_for_checks()));
  return job;
}

std::string describe_created_nodes(const model::Job& job) {
  if (!model::has_tags(job)) return "any one node";
  return "one node with " + joined(*job.tags, ", ", [](const auto& tag) {
           return tag.first + "=" + tag.second.substr(0, tag.second.rfind(':'));
         });
}

std::string describe_recipients(const ApiClient& client, const model::Job& job) {
  const auto response =
      object_from(client.call("POST", "/v1/notifications/recipients", model::to_json(job)));
  if (!response) return "unknown: " + response.error().message;
  std::vector<std::string> names;
  for (const json::value& name : array_in(*response, "recipients")) {
    if (name.is_string()) names.emplace_back(name.get_string());
  }
  return names.empty() ? "nobody; add a destination with `dkron notify add NAME URL`"
                       : joined(names);
}

std::string window_text(Duration window) {
  return shown_duration(window, jobfile::short_duration(format_duration(window)));
}

// A step follows its root. Empty if the caller may not read that.
std::string describe_node_wait(JobStore& store, model::Job job) {
  const bool is_step = job.is_child();
  for (std::size_t depth = 0; job.is_child(); ++depth) {
    const auto parent = store.find_job(job.all_parents().front());
    if (!parent || !parent->value || depth == model::Job::kParentsLimit) return "";
    job = *parent->value;
  }
  if (job.node_window() > Duration(0))
    return "waits up to " + window_text(job.node_window()) + (is_step ? ", like " + job.name : "");
  return is_step ? "fails; to wait instead, set on_no_node to wait on job " + job.name : "";
}

void print_created_job(const ApiClient& client, JobStore& store, const model::Job& job,
                       Instant now) {
  const auto row = [](const char* label, const std::string& text) {
    print_line(fmt::format("  {:<13} {}", label, text));
  };
  row("Runs on:", describe_created_nodes(job));
  row("Succeeds on:", job.executor == "http" ? "status 2xx" : "exit code 0");
  const bool has_window = job.missed_runs || (!job.is_child() && job.schedule != "@manually");
  if (has_window)
    row("If missed:", "runs the latest time, up to " + window_text(job.missed().window) + " late");
  if (const std::string wait = describe_node_wait(store, job); !wait.empty())
    row("If no node:", wait);
  if (model::must_each_succeed(job)) {
    row("Must succeed:", "each time; a failed or missed one is owed until you finish it");
  } else if (has_window) {
    row("Must succeed:", "the latest time; a success makes up for earlier ones");
  }
  if (job.executor == "shell" && !job.executor_config->contains("timeout"))
    row("If it hangs:", "nothing stops it or tells you; set a timeout");
  row("Notifies:", describe_recipients(client, job));
  if (job.is_child()) return row("Runs after:", joined(job.all_parents(), " and "));
  const TimeZone server_zone = store.guess_server_zone();
  const auto schedule = model::parse_schedule(job, server_zone);
  const std::vector<Instant> runs = model::next_runs(job, server_zone, now, kCreatedRunsShown);
  const char* label = "Next runs:";
  if (runs.empty()) row(label, "none; start it with `dkron job run " + job.name + "`");
  for (const Instant run : runs) {
    row(std::exchange(label, ""),
        zoned_time(format_rfc3339(run, schedule->zone().to_civil(run).utc_offset_seconds)));
  }
}

// Gives the server's warnings.
Result<std::vector<std::string>> send_created_job(JobStore& store, model::Job job, bool is_dry_run,
                                                  Instant now) {
  if (store.has_former_defaults()) model::spell_out_defaults(&job);
  const Error exists{
      ErrorCode::Conflict,
      fmt::format("job {0} already exists; change it with `dkron job edit {0}`", job.name)};
  const jobfile::JobStep step{.action = jobfile::Action::Create,
                              .name = job.name,
                              .after = job,
                              .notices = {std::string(model::kOneNodeNotice)}};
  // The write is conditional too, but a dry run is not.
  DK_ASSIGN(const auto stored, store.find_job(job.name));
  if (stored.value) return fail(exists);
  if (is_dry_run) {
    print_warnings(jobfile::find_job_notices(job, now), "notice: ");
    return store.try_out(step);
  }
  const auto warning = store.carry_out(step);
  if (!warning) return fail(warning.error().code == ErrorCode::Conflict ? exists : warning.error());
  print_warnings(store.further_notices(), "notice: ");
  return warning->empty() ? std::vector<std::string>() : std::vector{*warning};
}

Result<Reply> create_job(const Flags& flags) {
  const Instant now = system_clock().wall();
  const bool is_dry_run = flags.is_on("dry-run");
  const bool as_json = wants_json_file(flags);
  DK_ASSIGN(model::Job job, read_created_job(flags));
  const bool is_offline = is_dry_run && flags.has("format");
  const std::string file = jobfile::write_job_file({{jobfile::canonical_job(job)}}, as_json);
  if (is_offline) {
    print_warnings(jobfile::find_job_warnings(job, executors_for_checks(), now));
    print_warnings(executor::find_shell_notices(job), "notice: ");
    return print_job_file(file);
  }
  JobStore store(client_of(flags), now);
  DK_ASSIGN(const auto warnings, send_created_job(store, job, is_dry_run, now));
  if (flags.has("format")) {
    DK_TRY(print_job_file(file));
  } else {
    // An interval counts from the moment at which the leader saved the job.
    if (const auto stored = store.find_job(job.name); stored && stored->value)
      job.next = stored->value->next;
    print_line("job " + job.name + (is_dry_run ? " would be created" : " created"));
    print_created_job(client_of(flags), store, job, now);
  }
  print_warnings(warnings);
  return Reply{};
}

}  // namespace

Command job_create_command() {
  return {.name = "create",
          .summary = "Create a job that runs a command or requests a URL",
          .description =
              "Creates a job that runs on one node. The arguments after -- reach the program\n"
              "unchanged. An existing job is never replaced.",
          .operands = {"NAME [-- COMMAND...]", "expected a job name"},
          .options = kJobCreateOptions,
          .run = create_job,
          .output = file_output(),
          .rules = {{"method", FlagRule::Kind::Requires, "url"},
                    {"header", FlagRule::Kind::Requires, "url"},
                    {"shell", FlagRule::Kind::Excludes, "url"},
                    {"env", FlagRule::Kind::Excludes, "url"},
                    {"parent", FlagRule::Kind::Excludes, "schedule"},
                    {"parent", FlagRule::Kind::Excludes, "missed-window"},
                    {"parent", FlagRule::Kind::Excludes, "must-succeed"}},
          .target_flags = {"schedule", "url"}};
}

}  // namespace dkron::cli
