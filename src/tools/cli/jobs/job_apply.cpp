// `dkron job apply`, `diff` and `validate`: all three make the same plan from job files.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>
#include <boost/json.hpp>

#include <algorithm>
#include <array>
#include <cstdio>
#include <set>

#include "lib/base/clock.h"
#include "lib/base/error_detail.h"
#include "lib/base/try.h"
#include "tools/cli/cluster/recover_support.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_store.h"
#include "tools/cli/output/changes.h"
#include "tools/cli/time_text.h"
#include "tools/jobfile/diff.h"

namespace dkron::cli {
namespace {

using jobfile::Action;

// For more jobs than this, one list is faster than a request for each.
constexpr std::size_t kJobsReadSingly = 200;
constexpr int kDiffErrorStatus = 2;

constexpr Option kJobFileOption{
    "file", Type::String, "",
    "A job file, a directory of them, or - for standard input. Can be repeated"};
constexpr Option kJobSetOption{"set", Type::String, "",
                               "Name of the set that the jobs belong to, for --prune"};
constexpr Option kPruneOption{"prune", Type::Bool, "",
                              "Delete the jobs of the set that are not in the files"};
constexpr Option kAllowEmptyOption{"allow-empty", Type::Bool, "",
                                   "Let --prune delete the whole set if the files define no job"};
constexpr std::array kJobDiffOptions{kApiAddr, kJobFileOption, kJobSetOption, kPruneOption,
                                     kAllowEmptyOption};
constexpr std::array kJobApplyOptions{
    kApiAddr,
    kJobFileOption,
    kJobSetOption,
    kPruneOption,
    kAllowEmptyOption,
    Option{"dry-run", Type::Bool, "", "Show what would change or be refused, and change nothing"},
    Option{"yes", Type::Bool, "", "Prune without asking"}};
constexpr std::array kJobValidateOptions{
    kJobFileOption, Option{"strict", Type::Bool, "", "Also fail if there is a warning"}};

Result<jobfile::Definitions> read_job_arguments(const Flags& flags, Instant now) {
  std::vector<std::string> paths;
  if (flags.has("file")) paths = flags.given.find("file")->second;
  paths.insert(paths.end(), flags.positional.begin(), flags.positional.end());
  auto definitions = jobfile::read_definitions(paths, now, [] { return read_input("-"); });
  print_warnings(definitions.warnings);
  print_notes("error: ", definitions.errors);
  return definitions;
}

// Otherwise a change that this server has missed would count as no difference, and stay.
Result<void> await_current_state(const JobStore& store, const jobfile::Definitions& definitions,
                                 bool writes) {
  if (!definitions.errors.empty()) return {};
  auto current = store.catch_up(definitions.jobs.empty() ? "" : definitions.jobs.front().job.name);
  if (current || writes) return current;
  print_warnings({"this comparison may be outdated: " + current.error().message});
  return {};
}

// Only the server remembers a one-off job that has run and been deleted.
void skip_finished_jobs(const JobStore& store, jobfile::Plan* plan) {
  std::erase_if(plan->jobs, [&](const jobfile::JobStep& step) {
    if (step.action != Action::Create) return false;
    if (!step.after->ephemeral && step.after->delete_after == Duration(0)) return false;
    const auto tried = store.try_out(step);
    if (tried || tried.error().detail != ErrorDetail::AlreadySucceeded) return false;
    plan->skipped.push_back({step.name, step.file, "it has already run"});
    return true;
  });
}

Result<jobfile::Plan> plan_from_flags(const Flags& flags, JobStore& store, Instant now,
                                      bool writes) {
  const jobfile::PlanOptions options{flags.get("set", kJobDiffOptions), flags.is_on("prune"), now,
                                     flags.is_on("allow-empty"), true};
  if (flags.has("set") && !model::validate_name(options.set))
    return usage_error("--set must be a name of up to 255 lowercase letters, digits, _ and -");
  const auto definitions = read_job_arguments(flags, now);
  if (!definitions) return fail(definitions.error());
  DK_TRY(await_current_state(store, *definitions, writes));
  // The list only saves requests. If it fails, the request for a single job reports why.
  if (definitions->jobs.size() > kJobsReadSingly) static_cast<void>(store.list_set(""));
  // A job that could not be read would seem to be missing, so such files are not compared.
  auto plan = definitions->errors.empty()
                  ? jobfile::make_plan(*definitions, options, executors_for_checks(), store)
                  : jobfile::make_offline_plan(*definitions, now, executors_for_checks());
  if (!plan) return plan;
  print_warnings(plan->file_warnings);
  print_notes("error: ", plan->errors);
  const std::size_t errors = definitions->errors.size() + plan->errors.size();
  if (errors == 0 && !writes) skip_finished_jobs(store, &*plan);
  if (errors == 0) return plan;
  return fail(ErrorCode::Conflict,
              "found " + count_text(errors, "error") + "; nothing was changed");
}

void print_skipped(const jobfile::Plan& plan, json::array* changes) {
  for (const jobfile::SkippedJob& job : plan.skipped) {
    print_line(fmt::format("job {} ({}) skipped: {}", job.name, job.file, job.why));
    if (changes != nullptr) changes->push_back(change_of("job", job.name, "skipped"));
  }
}

// Removes the steps for what the caller may not read, because they may not be changes at all.
std::vector<std::string> take_unreadable_steps(jobfile::Plan* plan) {
  std::vector<std::string> notes;
  const auto take = [&notes](std::string_view noun, auto& steps) {
    for (const auto& step : steps) {
      if (step.is_unreadable)
        notes.push_back(step.file + ": " + jobfile::describe_denial(noun, step.name));
    }
    std::erase_if(steps, [](const auto& step) { return step.is_unreadable; });
  };
  take("pool", plan->pools);
  take("calendar", plan->calendars);
  for (const jobfile::DestinationStep& step : plan->destinations) {
    if (!step.why_not_compared.empty()) notes.push_back(step.file + ": " + step.why_not_compared);
  }
  std::erase_if(plan->destinations,
                [](const auto& step) { return !step.why_not_compared.empty(); });
  return notes;
}

json::array job_plan_json(const jobfile::Plan& plan, const JobStore& store, Instant now) {
  const jobfile::DiffContext context{executors_for_checks(), store.guess_server_zone(), now};
  json::array changes;
  const auto add = [&changes](const char* kind, const auto& step, const std::string& text) {
    if (text.empty()) return;
    const char* action = step.action == Action::Create   ? "create"
                         : step.action == Action::Update ? "update"
                         : step.action == Action::Delete ? "delete"
                                                         : "reschedule";
    changes.push_back(json::object{{"kind", kind},
                                   {"name", step.name},
                                   {"action", action},
                                   {"file", step.file},
                                   {"text", text}});
  };
  for (const jobfile::PoolStep& step : plan.pools) add("pool", step, jobfile::describe_step(step));
  for (const jobfile::DestinationStep& step : plan.destinations)
    add("destination", step, jobfile::describe_step(step));
  for (const jobfile::CalendarStep& step : plan.calendars)
    add("calendar", step, jobfile::describe_step(step));
  for (const jobfile::JobStep& step : plan.jobs)
    add("job", step, jobfile::describe_step(step, context));
  return changes;
}

// The status is 1 if anything would change. Text is printed at once, as the server is asked next.
Reply show_job_plan(const Flags& flags, const jobfile::Plan& plan, const JobStore& store,
                    Instant now) {
  print_warnings(plan.warnings);
  print_warnings(plan.converted_warnings, "notice: ");
  if (!shows_text(flags)) {
    const json::array data = job_plan_json(plan, store, now);
    return {.data = data, .status = data.empty() ? 0 : 1};
  }
  const std::string changes = jobfile::describe_plan(
      plan, {executors_for_checks(), store.guess_server_zone(), now, zoned_time});
  print(changes);
  print_skipped(plan, nullptr);
  const std::size_t deletions = plan.count(Action::Delete);
  print_line(fmt::format("{} to create, {} to update, {}{} unchanged", plan.count(Action::Create),
                         plan.count(Action::Update),
                         deletions == 0 ? "" : fmt::format("{} to delete, ", deletions),
                         plan.count(Action::Keep)));
  return {.status = changes.empty() ? 0 : 1};
}

bool is_prune_confirmed(const jobfile::Plan& plan, const JobStore& store) {
  std::set<std::string> names;
  std::vector<std::string> warnings;
  for (const jobfile::JobStep& step : plan.jobs) {
    if (step.action != Action::Delete) continue;
    names.insert(step.name);
    // The deletion itself reports a refusal.
    for (const std::string& warning : store.try_out(step).value_or(std::vector<std::string>()))
      warnings.push_back("job " + step.name + ": " + warning);
  }
  if (names.empty()) return true;
  print_line(fmt::format("These jobs are in the set, but not in the files:\n  {}",
                         fmt::join(names, "\n  ")));
  std::fflush(stdout);
  print_warnings(warnings);
  return says_yes("Delete them and their executions?");
}

template <class Step>
std::string step_label(std::string_view noun, const Step& step) {
  return fmt::format("{} {}{}", noun, step.name, step.file.empty() ? "" : " (" + step.file + ")");
}

// Prints what the server says about each step, except the warnings that are `known`. Returns the
// number of steps that it would refuse.
template <class Step>
Result<std::size_t> try_steps(const JobStore& store, std::string_view noun,
                              const std::vector<Step>& steps,
                              const std::vector<std::string>& known) {
  std::size_t refused = 0;
  for (const Step& step : steps) {
    if (step.action == Action::Keep) continue;
    const auto warnings = store.try_out(step);
    if (!warnings && warnings.error().code != ErrorCode::Io) return fail(warnings.error());
    const std::string label = step_label(noun, step) + ": ";
    if (!warnings) {
      print_notes("error: ", {label + warnings.error().message});
      ++refused;
      continue;
    }
    for (const std::string& warning : *warnings) {
      const std::string end = fmt::format(" {}: {}", step.name, warning);
      if (std::ranges::none_of(known, [&end](const auto& text) { return text.ends_with(end); }))
        print_warnings({label + warning});
    }
  }
  return refused;
}

Result<std::size_t> count_refusals(const jobfile::Plan& plan, const JobStore& store) {
  DK_ASSIGN(const std::size_t pools, try_steps(store, "pool", plan.pools, {}));
  DK_ASSIGN(const std::size_t destinations, try_steps(store, "destination", plan.destinations, {}));
  DK_ASSIGN(const std::size_t calendars, try_steps(store, "calendar", plan.calendars, {}));
  DK_ASSIGN(const std::size_t jobs, try_steps(store, "job", plan.jobs, plan.warnings));
  return pools + destinations + calendars + jobs;
}

Result<void> try_job_plan(const jobfile::Plan& plan, const JobStore& store) {
  std::fflush(stdout);
  DK_ASSIGN(const std::size_t refused, count_refusals(plan, store));
  if (refused == 0) return {};
  return fail(ErrorCode::Conflict, "the server would refuse " + count_text(refused, "change"));
}

// A prune must not erase owed work, and must not stop halfway either.
Result<void> check_prune(const jobfile::Plan& plan, const JobStore& store) {
  std::size_t refused = 0;
  for (const jobfile::JobStep& step : plan.jobs) {
    if (step.action != Action::Delete) continue;
    const auto tried = store.try_out(step);
    if (tried) continue;
    print_notes("error: ", {tried.error().message});
    ++refused;
  }
  if (refused == 0) return {};
  return fail(ErrorCode::Conflict,
              count_text(refused, "job") + " cannot be pruned; nothing was changed");
}

// `outputs` are further arguments for JobStore::carry_out().
template <class Step, class... Outputs>
Result<void> apply_step(const JobStore& store, std::string_view noun, const Step& step,
                        json::array* changes, Outputs*... outputs) {
  static constexpr std::string_view kOutcomes[] = {"created", "updated", "unchanged", "deleted"};
  const std::string label = step_label(noun, step);
  const auto warning =
      step.action == Action::Keep ? std::string() : store.carry_out(step, outputs...);
  if (!warning && warning.error().detail == ErrorDetail::AlreadySucceeded) {
    print_line(label + " skipped: it has already run");
    changes->push_back(change_of(noun, step.name, "skipped"));
    return {};
  }
  if (!warning) {
    std::fflush(stdout);
    const char* others =
        changes->empty() ? "No other change was sent"
                         : "The changes listed so far were made; the remaining ones were not sent";
    return fail(ErrorCode::Io,
                fmt::format("{}: {}\nStopped. {}", label, warning.error().message, others),
                warning.error().detail);
  }
  const std::string_view outcome = kOutcomes[static_cast<std::size_t>(step.action)];
  print_line(fmt::format("{} {}", label, outcome));
  changes->push_back(change_of(noun, step.name, outcome));
  print_item_warning(*warning);
  return {};
}

Result<void> apply_destination_step(const JobStore& store, const jobfile::DestinationStep& step,
                                    bool as_text, json::array* applied) {
  std::string key;
  DK_TRY(apply_step(store, "destination", step, applied, &key));
  // The file may have undone what an operator changed, such as by disabling the destination.
  const std::string changes = jobfile::describe_step(step);
  if (step.action == Action::Update) print(changes.substr(changes.find('\n') + 1));
  if (key.empty()) return {};
  // With JSON output, text goes to standard error, where a log would keep a second copy.
  if (as_text) print_line("  signing secret, which cannot be shown again: " + key);
  applied->back().as_object()["generated_key"] = key;
  return {};
}

Result<void> apply_steps(const jobfile::Plan& plan, const JobStore& store, bool as_text,
                         json::array* applied) {
  for (const jobfile::PoolStep& step : plan.pools) {
    DK_TRY(apply_step(store, "pool", step, applied));
    // The file may have undone a limit that an operator set during an incident.
    const std::string changes = jobfile::describe_step(step);
    if (step.action == Action::Update) print(changes.substr(changes.find('\n') + 1));
  }
  for (const jobfile::DestinationStep& step : plan.destinations)
    DK_TRY(apply_destination_step(store, step, as_text, applied));
  for (const jobfile::CalendarStep& step : plan.calendars)
    DK_TRY(apply_step(store, "calendar", step, applied));
  for (const jobfile::JobStep& step : plan.jobs) {
    DK_TRY(apply_step(store, "job", step, applied));
    if (step.stays_disabled) {
      print_line(fmt::format(
          "  note: it stays disabled{}; use `dkron job enable`, or set disabled to false",
          step.before->disabled_reason.empty() ? ", because that was done outside the files"
                                               : " because of its failures"));
    }
    if (step.before && step.after && step.before->disabled != step.after->disabled) {
      print_line(step.after->disabled
                     ? "  note: it was enabled, and is now disabled"
                     : "  note: it was disabled, and is now enabled; to keep it disabled, set "
                       "disabled to true in the file");
    }
  }
  return {};
}

Result<Reply> apply_job_plan(const jobfile::Plan& plan, const JobStore& store, bool as_text) {
  json::array applied;
  if (const auto done = apply_steps(plan, store, as_text, &applied); !done)
    return fail_after(std::move(applied), done.error());
  const auto finished =
      static_cast<std::size_t>(std::ranges::count_if(applied, [](const json::value& one) {
        return text_of(one.as_object(), "result") == "skipped";
      }));
  print_skipped(plan, &applied);
  if (applied.size() == 1) return Reply{.data = std::move(applied)};
  const std::size_t deletions = plan.count(Action::Delete);
  print_line(fmt::format("{} created, {} updated, {}{} unchanged",
                         plan.count(Action::Create) - finished, plan.count(Action::Update),
                         deletions == 0 ? "" : fmt::format("{} deleted, ", deletions),
                         plan.count(Action::Keep)));
  return Reply{.data = std::move(applied)};
}

Result<Reply> apply_job_files(const Flags& flags) {
  const bool is_dry_run = flags.is_on("dry-run");
  const bool must_ask = flags.is_on("prune") && !flags.is_on("yes") && !is_dry_run;
  if (must_ask && ::isatty(STDIN_FILENO) == 0)
    return usage_error("--prune needs a terminal to confirm on, or --yes; nothing was changed");
  const Instant now = system_clock().wall();
  JobStore store(client_of(flags), now);
  const auto plan = plan_from_flags(flags, store, now, !is_dry_run);
  if (!plan) return fail(plan.error());
  print_warnings(plan->notices(), "notice: ");
  if (is_dry_run) {
    jobfile::Plan compared = *plan;
    print_notes("warning: not compared: ", take_unreadable_steps(&compared));
    Reply reply{.data = show_job_plan(flags, compared, store, now).data};
    if (const auto tried = try_job_plan(*plan, store); !tried) reply.error = tried.error();
    return reply;
  }
  DK_TRY(check_prune(*plan, store));
  if (must_ask && !is_prune_confirmed(*plan, store))
    return fail(ErrorCode::Canceled, "not confirmed; nothing was changed");
  auto reply = apply_job_plan(*plan, store, shows_text(flags));
  print_warnings(store.further_notices(), "notice: ");
  return reply;
}

Result<Reply> diff_job_files(const Flags& flags) {
  const Instant now = system_clock().wall();
  JobStore store(client_of(flags), now);
  DK_ASSIGN(jobfile::Plan plan, plan_from_flags(flags, store, now, false));
  const std::vector<std::string> unreadable = take_unreadable_steps(&plan);
  Reply reply = show_job_plan(flags, plan, store, now);
  print_notes("error: not compared: ", unreadable);
  if (!unreadable.empty()) reply.status = kDiffErrorStatus;
  return reply;
}

json::array notes_of(const std::vector<std::string>& first,
                     const std::vector<std::string>& second) {
  json::array notes(first.begin(), first.end());
  notes.insert(notes.end(), second.begin(), second.end());
  return notes;
}

Result<Reply> validate_job_files(const Flags& flags) {
  const Instant now = system_clock().wall();
  const auto definitions = read_job_arguments(flags, now);
  if (!definitions) return fail(definitions.error());
  const jobfile::Plan plan = jobfile::make_offline_plan(*definitions, now, executors_for_checks());
  std::vector<std::string> notices = plan.notices();
  notices.insert(notices.end(), plan.converted_warnings.begin(), plan.converted_warnings.end());
  print_warnings(plan.warnings);
  print_warnings(notices, "notice: ");
  print_notes("error: ", plan.errors);
  const std::size_t errors = definitions->errors.size() + plan.errors.size();
  const std::size_t warnings = definitions->warnings.size() + plan.warnings.size();
  json::object report{{"jobs", definitions->jobs.size()},
                      {"calendars", definitions->calendars.size()},
                      {"pools", definitions->pools.size()},
                      {"notices", notes_of(notices, {})},
                      {"errors", notes_of(definitions->errors, plan.errors)},
                      {"warnings", notes_of(definitions->warnings, plan.warnings)}};
  std::string others;
  if (!definitions->pools.empty()) others += ", " + count_text(definitions->pools.size(), "pool");
  if (const std::size_t count = definitions->destinations.size(); count > 0) {
    others += ", " + count_text(count, "destination");
    report["destinations"] = count;
  }
  return Reply{.data = report,
               .text = fmt::format("{}, {}{}: {}, {}", count_text(definitions->jobs.size(), "job"),
                                   count_text(definitions->calendars.size(), "calendar"), others,
                                   count_text(errors, "error"), count_text(warnings, "warning")),
               .status = errors > 0 || (warnings > 0 && flags.is_on("strict")) ? 1 : 0};
}

}  // namespace

std::vector<Command> job_apply_commands() {
  const FlagRule prune_needs_set{"prune", FlagRule::Kind::Requires, "set"};
  const FlagRule empty_needs_prune{"allow-empty", FlagRule::Kind::Requires, "prune"};
  const Operands files =
      Operands("[FILE...]", "expected a JSON or YAML file, a directory, or - for standard input")
          .unless({"file"});
  std::vector<Command> commands{
      {.name = "apply",
       .summary = "Create or update jobs, calendars, pools and destinations from files",
       .description =
           "Creates or updates the jobs, calendars, pools and destinations in JSON or YAML files.\n"
           "Each FILE, like each -f, is a file, a directory, or - for standard input. All files "
           "are\n"
           "checked first, and nothing is changed if one has an error. Omitted fields return to\n"
           "their defaults, except nodes, pipefail, and a disable that was made outside the files.",
       .operands = files,
       .options = kJobApplyOptions,
       .run = apply_job_files,
       .commands = {},
       .rules = {prune_needs_set, empty_needs_prune},
       .target_flags = {"set"}},
      {.name = "diff",
       .summary = "Show what applying job files would change",
       .description =
           "Shows the fields that `dkron job apply` would change, and how the next runs would\n"
           "move. The exit status is 0 if nothing differs, 1 if something does, and 2 on an error.",
       .operands = files,
       .options = kJobDiffOptions,
       .run = diff_job_files,
       .commands = {},
       .rules = {prune_needs_set, empty_needs_prune},
       .target_flags = {"set"},
       .error_status = kDiffErrorStatus},
      {.name = "validate",
       .summary = "Check job files without a server",
       .description = "",
       .operands = files,
       .options = kJobValidateOptions,
       .run = validate_job_files,
       .commands = {},
       .reads_config = false}};
  for (Command& command : commands) command.short_flags = {{"-f", "--file"}};
  return commands;
}

}  // namespace dkron::cli
