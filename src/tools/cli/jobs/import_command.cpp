// `dkron import`: copies the jobs of a Dkron 4 cluster, checks them, or moves them while they run.
// The logic is in src/tools/migrate.
#include <algorithm>
#include <csignal>
#include <cstdio>
#include <thread>

#include "lib/base/error_detail.h"
#include "lib/base/try.h"
#include "tools/cli/commands.h"
#include "tools/cli/jobs/import_source.h"
#include "tools/cli/jobs/job_upload.h"
#include "tools/cli/time_text.h"
#include "tools/migrate/check.h"
#include "tools/migrate/handover.h"
#include "tools/migrate/history.h"
#include "tools/migrate/marks.h"

namespace dkron::cli {
namespace {

constexpr Option kDisabled{"disabled", Type::Bool, "",
                           "Disable the jobs of a file or a data directory. Those of a running\n"
                           "cluster are always disabled without --cutover"};
constexpr Option kImportCheck{"check", Type::Bool, "",
                              "Report whether each job will run here, and change nothing"};
constexpr Option kCutover{"cutover", Type::Bool, "",
                          "Move the jobs while they run: disable them there, and enable them here"};
constexpr Option kRollback{"rollback", Type::Bool, "", "Reverse a cutover, finished or not"};
constexpr Option kSourceOnly{"source-only", Type::Bool, "",
                             "Roll back without the new cluster, if that is lost"};
constexpr Option kImportTimeout{"timeout", Type::String, "10m",
                                "How long --cutover and --rollback wait for a running job"};
constexpr std::array kImportOptions{kApiAddr,  kDisabled,   kImportCheck,  kCutover,
                                    kRollback, kSourceOnly, kImportTimeout};
constexpr Duration kImportTimeoutLimit = hours(24);
constexpr Duration kClockSkewLimit = seconds(30);
constexpr const char* kKeyAdvice =
    "note: use a different encrypt key than the Dkron 4 cluster, or moving a node can merge the "
    "two gossip pools\n";

volatile std::sig_atomic_t is_import_interrupted = 0;

void print_about_job(const std::string& job, const std::string& text) {
  print_line("job " + job + ": " + with_shown_times(text));
  std::fflush(stdout);
}

// False if the history of some job could not be imported.
bool import_histories(ImportSource& source, const migrate::JobList& list,
                      const std::set<std::string>& stored, migrate::RestCluster& target) {
  std::size_t imported = 0;
  bool is_complete = true;
  for (const model::Job& job : list.jobs) {
    if (!stored.contains(job.name) || !migrate::has_history(job)) continue;
    const auto sent =
        source.cluster
            ? migrate::copy_history(job, *source.cluster, migrate::Counting::Raise, target)
            : migrate::send_history(job, std::move(source.executions[job.name]),
                                    migrate::Counting::Raise, target);
    if (sent) {
      ++imported;
      continue;
    }
    print_about_job(job.name, "warning: its history was not imported: " + sent.error().message);
    is_complete = false;
    if (sent.error().code == ErrorCode::Unavailable) break;
  }
  if (imported > 0) print_line("Imported the history of " + count_text(imported, "job"));
  return is_complete;
}

Result<Reply> copy_jobs(const Flags& flags, ImportSource& source, const migrate::JobList& list,
                        migrate::RestCluster& target) {
  const auto runs_here = [&target](const model::Job& job) {
    const auto here = target.find_job(job.name);
    return here && *here && !(*here)->disabled;
  };
  // A file or a data directory may be all that is left, so it is refused only if it would do harm.
  const auto has_moved = [&](const model::Job& job) {
    return migrate::mark_of(job).stage != migrate::Stage::None &&
           (source.cluster || runs_here(job));
  };
  if (std::ranges::any_of(list.jobs, has_moved)) {
    return fail(ErrorCode::Conflict,
                "jobs of this source have been cut over, and importing them would stop them here; "
                "use --cutover or --rollback");
  }
  for (const model::Job& job : list.jobs) {
    if (!source.cluster || flags.is_on(kDisabled.name) || !runs_here(job)) continue;
    return fail(ErrorCode::Conflict, "job " + job.name +
                                         " is enabled here, and importing it would stop it; use "
                                         "--cutover, or --disabled if it should stop");
  }
  JobUpload::Edits edits{
      .drop_history = true,
      .disable = flags.is_on(kDisabled.name) || source.cluster.has_value(),
      .advise = migrate::with_advice};
  for (const model::Job& job : list.jobs) {
    if (list.changed.contains(job.name))
      edits.replacements[job.name] = migrate::definition_json(job);
  }
  JobUpload upload(client_of(flags), std::move(edits));
  if (const auto added = upload.add_file(source.label, source.jobs); !added)
    return fail(ErrorCode::Corrupt, source.label + ": " + added.error().message);
  DK_ASSIGN(int status, upload.send_all());
  for (const auto& [job, notes] : list.notes) {
    for (const std::string& note : notes) print_about_job(job, "warning: " + note);
  }
  if (!import_histories(source, list, upload.stored_names(), target)) status = 1;
  if (source.cluster && !upload.is_empty())
    print_line("The jobs are disabled here and still run on the source; move them with --cutover.");
  if (!upload.is_empty()) std::fputs(kKeyAdvice, stderr);
  return Reply{.data = json::object{{"imported", json::value_from(upload.stored_names())},
                                    {"complete", status == 0}},
               .status = status};
}

void print_finding(const migrate::Finding& finding) {
  const char* if_it_runs = finding.notes.empty() ? "will run" : "will run, with differences";
  print_about_job(finding.job, finding.runs ? if_it_runs : "will not run");
  for (const std::string& note : finding.notes) print_line("  " + with_shown_times(note));
}

Result<Reply> check_jobs(const migrate::Forest& forest, migrate::RestCluster& target) {
  auto trees = migrate::check_trees(forest, target);
  if (!trees) return fail(trees.error());
  for (const migrate::Problem& problem : forest.problems)
    trees->push_back({{problem.job, false, {problem.why}}});
  std::size_t running = 0;
  std::size_t failing = 0;
  json::array jobs;
  for (const auto& findings : *trees) {
    for (const migrate::Finding& finding : findings) {
      print_finding(finding);
      ++(finding.runs ? running : failing);
      jobs.push_back({{"job", finding.job},
                      {"runs", finding.runs},
                      {"notes", json::value_from(finding.notes)}});
    }
  }
  print_line(count_text(running, "job") + " will run, " + std::to_string(failing) + " will not");
  return Reply{.data = std::move(jobs), .status = failing == 0 ? 0 : 1};
}

// Removes the trees that must stay on the source, and returns their number.
Result<std::size_t> hold_back_failing(migrate::Forest* forest, migrate::RestCluster& target) {
  const auto findings = migrate::check_trees(*forest, target);
  if (!findings) return fail(findings.error());
  std::size_t held = forest->problems.size();
  for (const migrate::Problem& problem : forest->problems)
    print_about_job(problem.job, "stays on the source: " + problem.why);
  for (std::size_t i = 0; i < forest->trees.size(); ++i) {
    migrate::Tree& tree = forest->trees[i];
    if (migrate::mark_of(tree.front()).stage != migrate::Stage::None) continue;
    for (const migrate::Finding& finding : (*findings)[i]) {
      if (!finding.notes.empty()) print_finding(finding);
    }
    if (migrate::may_move(tree, (*findings)[i])) continue;
    print_about_job(tree.front().name, "stays on the source with its dependent jobs");
    tree.clear();
    ++held;
  }
  std::erase_if(forest->trees, [](const migrate::Tree& tree) { return tree.empty(); });
  return held;
}

Result<void> check_clocks(migrate::RestCluster& source, migrate::RestCluster& target,
                          const migrate::Sleep& sleep) {
  for (migrate::RestCluster* cluster : {&source, &target}) {
    if (auto measured = cluster->measure_clock(sleep); !measured) return measured;
  }
  const Duration skew = std::chrono::abs(source.now() - target.now());
  if (skew <= kClockSkewLimit) return {};
  return fail(ErrorCode::Conflict, "the clocks of the two clusters differ by " +
                                       format_duration(std::chrono::round<seconds>(skew)) +
                                       ", and the limit is 30s; synchronize them first");
}

// The first signal stops at a point where every job is scheduled somewhere; a second one kills.
void defer_import_signals() {
  struct sigaction action {};
  action.sa_handler = [](int) { is_import_interrupted = 1; };
  action.sa_flags = static_cast<int>(SA_RESETHAND | SA_RESTART);
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) sigaction(number, &action, nullptr);
  std::signal(SIGPIPE, SIG_IGN);
}

// Reports the jobs that a rollback cannot reach, and returns their number.
std::size_t report_stranded(const migrate::Forest& forest) {
  std::size_t count = 0;
  for (const migrate::Problem& problem : forest.problems) {
    if (!problem.may_have_moved) continue;
    print_about_job(problem.job, "cannot be moved back: " + problem.why);
    ++count;
  }
  return count;
}

Result<std::size_t> prepare_cutover(migrate::Forest* forest, migrate::RestCluster& target) {
  DK_ASSIGN(const bool is_paused, target.is_scheduler_paused());
  if (is_paused)
    return fail(ErrorCode::Conflict, "the scheduler here is paused; run `dkron scheduler resume`");
  return hold_back_failing(forest, target);
}

Result<Reply> move_jobs(const Flags& flags, Duration timeout, migrate::Forest forest,
                        migrate::RestCluster& source, migrate::RestCluster& target) {
  const bool is_rollback = flags.is_on(kRollback.name);
  const bool has_target = !flags.is_on(kSourceOnly.name);
  if (has_target) DK_TRY(migrate::check_distinct(source, target));
  DK_ASSIGN(const std::size_t held,
            is_rollback ? report_stranded(forest) : prepare_cutover(&forest, target));
  const migrate::Sleep sleep = [](Duration length) { std::this_thread::sleep_for(length); };
  DK_TRY(has_target ? check_clocks(source, target, sleep) : source.measure_clock(sleep));
  const std::string target_id = has_target ? target.cluster_id() : "";
  if (has_target && target_id.empty())
    print_line("warning: cannot read /v1/leader, so it is not checked which cluster has each job");
  defer_import_signals();
  const migrate::Session session{
      source,          target,  sleep,    [] { return is_import_interrupted != 0; },
      print_about_job, timeout, target_id};
  const auto move = !is_rollback ? migrate::cut_over
                    : has_target ? migrate::roll_back
                                 : migrate::reclaim;
  const migrate::Summary summary = move(session, forest.trees);
  const std::size_t left = summary.unfinished + held;
  print_line(count_text(summary.moved, "tree") + (is_rollback ? " moved back, " : " moved, ") +
             std::to_string(summary.unchanged) + " with nothing to move, " + std::to_string(left) +
             " unfinished" +
             (held > 0 && !is_rollback ? "; fix or disable the jobs that will not run" : "") +
             (left > 0 ? "; run the command again to continue" : ""));
  if (!has_target && summary.moved > 0)
    print_line("Keep the other cluster stopped: if it returns, these jobs run in both.");
  return Reply{.data = json::object{{"moved", summary.moved},
                                    {"unchanged", summary.unchanged},
                                    {"unfinished", left}},
               .status = left == 0 ? 0 : 1};
}

Result<Reply> import_jobs(const Flags& flags) {
  const auto is_set = [&flags](const Option& option) { return flags.is_on(option.name); };
  if (std::ranges::count_if(std::array{kDisabled, kImportCheck, kCutover, kRollback}, is_set) > 1)
    return usage_error("use only one of --disabled, --check, --cutover and --rollback");
  if (is_set(kSourceOnly) && !is_set(kRollback))
    return usage_error("--source-only applies only to --rollback");
  const bool moves = is_set(kCutover) || is_set(kRollback);
  if (moves && !is_api_address(flags.positional.front()))
    return usage_error("--cutover and --rollback need the address of a running cluster");
  if (!moves && flags.has("timeout"))
    return usage_error("--timeout applies only to --cutover and --rollback");
  const auto timeout = parse_duration(flags.get("timeout", kImportOptions));
  if (!timeout || *timeout < Duration(0) || *timeout > kImportTimeoutLimit)
    return usage_error("--timeout must be a duration from 0s to 24h, such as 10m");

  auto source = open_import_source(flags.positional.front(), moves);
  if (!source) return fail(source.error());
  const auto list = migrate::read_job_list(source->jobs, source->label);
  if (!list) return fail(ErrorCode::Corrupt, source->label + ": " + list.error().message);
  migrate::RestCluster target = cluster_behind("this cluster", client_of(flags));
  if (is_set(kImportCheck)) return check_jobs(migrate::arrange_trees(*list), target);
  if (!moves) return copy_jobs(flags, *source, *list, target);
  return move_jobs(flags, *timeout, migrate::arrange_trees(*list), *source->cluster, target);
}

}  // namespace

Command import_command() {
  Command command;
  command.name = "import";
  command.summary = "Import the jobs of a Dkron 4 cluster";
  command.description =
      "Imports the jobs of a Dkron 4 cluster. SOURCE is the address of its HTTP API or web UI, a\n"
      "file that holds its response to GET /v1/jobs, or the data directory of a stopped server.\n"
      "For a data directory, the command prints the last log index. If the servers differ, import\n"
      "from the one with the highest index. DKRON_SOURCE_TOKEN holds a token for Dkron Pro.\n\n"
      "Jobs keep their executions, counters, status, last times and the phase of @every. Jobs\n"
      "with the same name are replaced, so you can repeat the import.\n\n"
      "--cutover moves each job and its dependent jobs between two scheduled times, so that none\n"
      "is lost and none runs twice. Run it again to continue after an interruption. The guarantee\n"
      "does not hold if either cluster stalls or changes its leader meanwhile, or if something\n"
      "else saves jobs on the source. If the command is killed, run it again within a minute.\n"
      "--rollback restarts the interval of @every, and does not copy edits or history back.\n"
      "If the new cluster is lost, add --source-only to enable the moved jobs on the source.\n\n"
      "Give the new cluster a different encrypt key than the Dkron 4 cluster. Otherwise a node\n"
      "that you move can merge the two gossip pools.";
  command.operands = {"SOURCE",
                      "expected exactly one source: the address of a cluster's HTTP API, a file or "
                      "a data directory"};
  command.options = kImportOptions;
  command.run = import_jobs;
  command.is_ours = true;
  return command;
}

}  // namespace dkron::cli
