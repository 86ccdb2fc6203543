// `dkron job export`, `rollback` and `schema`: stored definitions, and their format.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <set>
#include <utility>

#include "domain/model/credentials/masks.h"
#include "lib/base/clock.h"
#include "lib/base/try.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_store.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/output/printing.h"
#include "tools/cli/time_text.h"
#include "tools/jobfile/canonical.h"
#include "tools/jobfile/destinations.h"
#include "tools/jobfile/diff.h"

namespace dkron::cli {
namespace {

constexpr std::array kJobExportOptions{
    kApiAddr, kJobFileFormat,
    Option{"destinations", Type::Bool, "", "Include the destinations, without their URLs and keys"},
    Option{"pools", Type::Bool, "", "Include the pools, whose limits an apply then also sets"},
    Option{"set", Type::String, "", "Export only the jobs that were applied under this set"}};
constexpr std::array kJobSchemaOptions{kDocumentFormat};
constexpr std::array kJobRollbackOptions{
    kApiAddr, Option{"to", Type::String, "", "The revision to return to, from the job's history"},
    Option{"dry-run", Type::Bool, "", "Show what would change, and change nothing"}};

// The jobs can be applied to the same cluster without what the caller may not read.
template <class T>
Result<std::optional<T>> unless_denied(Result<jobfile::Stored<T>> stored, std::string_view noun,
                                       const std::string& name) {
  if (!stored || !stored->is_denied) return require_stored(std::move(stored), noun, name);
  print_warnings({jobfile::describe_denial(noun, name) + ", so it is left out"});
  return std::nullopt;
}

std::set<std::string> list_exported_names(const JobStore& store, const std::string& kind) {
  const auto all = store.list_names("/v1/" + kind);
  if (all) return {all->begin(), all->end()};
  print_warnings({"unused " + kind + " are left out: " + all.error().message});
  return {};
}

Result<std::vector<model::Job>> select_exported_jobs(const Flags& flags, JobStore& store) {
  const std::string set = flags.get("set", kJobExportOptions);
  if (flags.has("set") && (set.empty() || !flags.positional.empty()))
    return usage_error("give either job names, or --set with the name of a set");
  if (flags.positional.empty()) {
    auto members = store.list_set(set);
    if (members && members->empty() && !set.empty())
      return fail(ErrorCode::NotFound,
                  "the set " + set + " has no job that you can read; check its name");
    return members;
  }
  std::vector<model::Job> jobs;
  for (const std::string& name : std::set(flags.positional.begin(), flags.positional.end())) {
    DK_ASSIGN(auto job, require_stored(store.find_job(name), "job", name));
    jobs.push_back(std::move(job));
  }
  return jobs;
}

Result<void> add_exported_destinations(JobStore& store, const std::vector<model::Job>& jobs,
                                       bool wants_all, std::vector<jobfile::FileEntry>* entries) {
  std::set<std::string> names;
  if (wants_all) names = list_exported_names(store, "destinations");
  for (const model::Job& job : jobs) names.insert(job.notify.begin(), job.notify.end());
  for (const std::string& name : names) {
    DK_ASSIGN(const auto stored, store.find_destination(name));
    if (stored.value) {
      entries->push_back({jobfile::canonical_destination(*stored.value)});
    } else {
      // Unlike a pool, a destination can be deleted while jobs still name it.
      print_warnings({(stored.is_denied ? jobfile::describe_denial("destination", name)
                                        : "destination " + name + " does not exist") +
                      ", so it is left out"});
    }
  }
  return {};
}

Result<Reply> export_jobs(const Flags& flags) {
  const Instant now = system_clock().wall();
  JobStore store(client_of(flags), now);
  DK_ASSIGN(auto jobs, select_exported_jobs(flags, store));
  std::set<std::string> calendars;
  std::set<std::string> pools;
  const bool wants_all = flags.positional.empty() && !flags.has("set");
  // A pool is usually someone else's limit, which job files should not reset.
  const bool wants_pools = flags.is_on("pools");
  if (wants_all) calendars = list_exported_names(store, "calendars");
  if (wants_all && wants_pools) pools = list_exported_names(store, "pools");
  for (const model::Job& job : jobs) {
    calendars.insert(job.only_on.begin(), job.only_on.end());
    calendars.insert(job.not_on.begin(), job.not_on.end());
    if (wants_pools && !job.pool.empty()) pools.insert(job.pool);
  }
  std::vector<jobfile::FileEntry> entries;
  for (const std::string& name : pools) {
    DK_ASSIGN(const auto pool, unless_denied(store.find_pool(name), "pool", name));
    if (pool) entries.push_back({jobfile::canonical_pool(*pool)});
  }
  if (flags.is_on("destinations"))
    DK_TRY(add_exported_destinations(store, jobs, wants_all, &entries));
  for (const std::string& name : calendars) {
    DK_ASSIGN(const auto calendar, unless_denied(store.find_calendar(name), "calendar", name));
    if (calendar) entries.push_back({jobfile::canonical_calendar(name, *calendar, now)});
  }
  const auto masked = std::ranges::count_if(
      jobs, [](const model::Job& job) { return !model::check_not_masked(job); });
  if (masked > 0) {
    print_warnings(
        {fmt::format("jobs with masked credentials cannot be applied ({} in this "
                     "export); export them with a token that may write them",
                     masked)});
  }
  for (model::Job& job : jobs) {
    jobfile::assign_set("", &job);
    // What the failure limit did is state, not part of the definition.
    if (!job.disabled_reason.empty()) job.disabled = false;
    entries.push_back({jobfile::canonical_job(job)});
  }
  return print_job_file(jobfile::write_job_file(std::move(entries), wants_json_file(flags)));
}

Result<model::Job> find_revision(const JobStore& store, const std::string& name,
                                 const std::string& number) {
  DK_ASSIGN(const auto revisions, store.list_revisions(name));
  std::vector<std::string> numbers;
  for (const JobStore::Revision& revision : revisions) {
    if (revision.number == number) return revision.job;
    numbers.push_back(revision.number);
  }
  return usage_error(fmt::format("--to must be one of the revisions of job {}, newest first: {}",
                                 name, fmt::join(numbers, ", ")));
}

Result<Reply> roll_back_job(const Flags& flags) {
  const std::string& name = flags.positional.front();
  const Instant now = system_clock().wall();
  JobStore store(client_of(flags), now);
  const std::string number = flags.get("to", kJobRollbackOptions);
  DK_ASSIGN(const auto earlier, find_revision(store, name, number));
  DK_ASSIGN(const auto plan, jobfile::make_rollback_plan(earlier, "revision " + number, now,
                                                         executors_for_checks(), store));
  print_notes("error: ", plan.errors);
  if (!plan.errors.empty())
    return fail(ErrorCode::Conflict, "the revision cannot be restored; nothing was changed");
  const jobfile::JobStep& step = plan.jobs.front();
  print(jobfile::describe_step(
      step, {executors_for_checks(), store.guess_server_zone(), now, zoned_time}));
  if (step.action == jobfile::Action::Keep) {
    print_line(fmt::format("job {} is already as in revision {}", name, number));
  } else if (!config::read_bool(flags.get("dry-run", kJobRollbackOptions))) {
    DK_ASSIGN(const auto warning, store.carry_out(step));
    print_line(fmt::format("job {} rolled back to revision {}", name, number));
    print_item_warning(warning);
  } else {
    DK_TRY(store.try_out(step));
  }
  if (step.after->disabled != earlier.disabled) {
    print_line(step.after->disabled ? "  note: it stays disabled; use `dkron job enable`"
                                    : "  note: it stays enabled; use `dkron job disable`");
  }
  json::object change =
      change_of("job", name, step.action == jobfile::Action::Keep ? "unchanged" : "updated");
  change["dry_run"] = flags.is_on("dry-run");
  return Reply{.data = std::move(change)};
}

Result<Reply> print_job_schema(const Flags& flags) {
  return print_job_file(formatted(flags, std::string(jobfile::job_file_schema())));
}

}  // namespace

std::vector<Command> job_export_commands() {
  return {
      {.name = "export",
       .summary = "Print jobs, calendars, pools and destinations as a job file",
       .description = "Prints the named jobs and the calendars that they use, without results or\n"
                      "default values. Without NAME or --set, prints all jobs and calendars.",
       .operands = Operands("[NAME...]").refusing_empty(kEmptyJobName),
       .options = kJobExportOptions,
       .run = export_jobs,
       .output = file_output(),
       .target_flags = {"set"}},
      {.name = "rollback",
       .summary = "Restore an earlier definition of a job",
       .description =
           "Saves an earlier definition of a job as its newest revision. The job stays enabled or\n"
           "disabled, and stays in its set. Without --to, the error lists the revisions.",
       .operands = one_job_name(),
       .options = kJobRollbackOptions,
       .run = roll_back_job,
       .commands = {},
       .target_flags = {"to"}},
      {.name = "schema",
       .summary = "Print the JSON Schema of job files",
       .description = "",
       .operands = "",
       .options = kJobSchemaOptions,
       .run = print_job_schema,
       .output = file_output(),
       .reads_config = false}};
}

}  // namespace dkron::cli
