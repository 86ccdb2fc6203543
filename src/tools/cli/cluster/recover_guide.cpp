// `dkron recover` on a terminal: inspect, plan and apply, with questions.
#include <unistd.h>

#include <algorithm>
#include <iostream>

#include "lib/base/file.h"
#include "lib/base/text/ascii.h"
#include "lib/base/try.h"
#include "tools/cli/cluster/recover_support.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr const char* kPlanFile = "recovery-plan.json";  // In the data directory.

// "" at the end of the input, too.
std::string ask(const std::string& question) {
  std::cout << question << " " << std::flush;
  std::string answer;
  std::getline(std::cin, answer);
  while (!answer.empty() && (answer.back() == ' ' || answer.back() == '\r')) answer.pop_back();
  return answer;
}

std::vector<recover::Inspection> collect(recover::Inspection own, const Flags& flags) {
  std::vector<recover::Inspection> reports{std::move(own)};
  print_line(
      "\nWhich other servers of this cluster still have their data? For each one, enter one of:\n"
      "  - a file with its output of `dkron recover inspect --format json`\n"
      "  - its data directory, if that is accessible from this machine\n"
      "  - the address of its HTTP API, if it is running");
  for (;;) {
    const std::string where = ask("Next server (press Enter if there are no more):");
    if (where.empty() || where == "n" || where == "no") return reports;
    auto report = read_report(where, flags);
    if (!report) {
      print_line("  " + report.error().message);
      continue;
    }
    const bool is_known = std::ranges::any_of(
        reports, [&report](const auto& other) { return other.node_name == report->node_name; });
    if (is_known) {
      print_line("  " + report->node_name + " is already included");
      continue;
    }
    print_line("  " + report->node_name + ": " + verdict(*report));
    reports.push_back(std::move(*report));
  }
}

Result<recover::Plan> choose(const std::vector<recover::Inspection>& reports,
                             const std::string& file, const recover::DataDirectories& directories,
                             const Flags& flags) {
  recover::PlanOptions options;
  options.ignore_backup = flags.is_on("ignore-backup");
  DK_ASSIGN(options.stopped_at, read_stop_time(flags));
  auto plan = recover::make_plan(reports, options, system_clock().wall());
  if (!plan) return plan;
  print_line("\n" + with_shown_times(describe(*plan, file, directories)));
  if (auto lost = check_lost(*plan, plan->overruled_epoch, flags); !lost) return fail(lost.error());
  while (options.stopped_at.is_zero() &&
         std::ranges::any_of(plan->outlook.due_jobs, &runner::DueJob::may_have_run)) {
    options.stopped_at = ask_stop_time();
    if (options.stopped_at.is_zero()) break;
    auto narrower = recover::make_plan(reports, options, system_clock().wall());
    if (narrower) {
      plan = std::move(narrower);
      print_line("\n" + with_shown_times(describe(*plan, file, directories)));
    } else {
      print_line("  " + narrower.error().message);
      options.stopped_at = {};
    }
  }
  if (plan->forced.empty() ||
      !says_yes("Discard the entries that are not known to be committed?")) {
    return plan;
  }
  options.drop_uncertain = true;
  plan = recover::make_plan(reports, options, system_clock().wall());
  if (plan) print_line("\n" + with_shown_times(describe(*plan, file, directories)));
  return plan;
}

Result<Reply> carry_out(const recover::Plan& plan, const Path& data,
                        recover::ApplyOptions options) {
  options.is_trial = true;
  const auto tried = recover::apply(plan, data, options, system_clock());
  if (!tried) return failed(tried.error());
  print_line(describe(*tried, plan));
  if (!says_yes("Apply the plan to this server now (step 1)?")) return Reply{.status = 1};
  options.is_trial = false;
  const auto applied = recover::apply(plan, data, options, system_clock());
  if (!applied) return failed(applied.error());
  return Reply{.data = applied_json(*applied), .text = "\n" + describe(*applied, plan)};
}

}  // namespace

Result<Instant> read_stop_time(const Flags& flags) {
  if (!flags.has("stopped-at")) return Instant();
  auto time = read_time_argument(flags.get("stopped-at", recover_options()));
  if (!time) time.error().message.insert(0, "--stopped-at: ");
  return time;
}

Instant ask_stop_time() {
  print_line(
      "Work that was due after the lost servers had stopped cannot have run. If you are sure of\n"
      "that time, enter it, such as 2027-01-04T09:30:00Z or -15m.");
  for (;;) {
    const std::string answer = ask("When did they stop? (press Enter if you do not know):");
    if (answer.empty()) return {};
    const auto time = read_time_argument(answer);
    if (time) return *time;
    print_line("  " + time.error().message);
  }
}

bool says_yes(const std::string& question) {
  while (std::cin) {
    const std::string answer = ascii_lower(ask(question + " [yes/no]"));
    if (answer == "y" || answer == "yes") return true;
    if (answer == "n" || answer == "no") return false;
  }
  return false;
}

Result<Reply> guide_recovery(const Flags& flags) {
  if (::isatty(STDIN_FILENO) == 0) {
    return usage_error(
        "interactive recovery requires a terminal: use --api-addr with --yes for running servers, "
        "or the inspect, plan and apply subcommands");
  }
  const auto directory = data_directory(flags);
  if (!directory) return fail(directory.error());
  const Path& data = *directory;
  auto own = report_on(data, flags);
  if (!own) return failed({own.error().code, own.error().message + " (see --data-dir)"});
  print_line("Server data in " + data.string() + ":\n\n" + with_shown_times(describe(*own)));
  if (!is_usable(*own)) return Reply{.status = 1};
  // If root created this file, the server could not open it.
  const bool has_lock = ::access((data / "LOCK").c_str(), F_OK) == 0;
  if (const auto lock = has_lock ? lock_file(data / "LOCK", Duration(0)) : UniqueFd(); !lock)
    return failed({lock.error().code, "stop the server first: " + lock.error().message +
                                          ". To recover running servers, use --api-addr"});
  recover::ApplyOptions options;
  options.by = recover::operator_name();
  options.is_paused = paused_flag(flags);
  const std::string file = (data / kPlanFile).string();
  std::error_code ignored;
  const recover::DataDirectories directories{
      {own->node_name, std::filesystem::absolute(data, ignored).string()}};
  const auto plan = choose(collect(*own, flags), file, directories, flags);
  if (!plan) return failed(plan.error());
  if (auto owned = become_owner(data); !owned) return fail(owned.error());
  if (auto written = write_file_durably(file, recover::to_json(*plan) + "\n"); !written) {
    return fail(written.error());
  }
  print_line("Saved the plan to " + file +
             (plan->others.empty() ? "." : ". Copy it to each of the other survivors."));
  if (plan->chosen.node != own->node_name) {
    print_line("Apply it first on " + plan->chosen.node + ", the server that the plan chose:\n  " +
               "dkron recover apply --plan FILE" +
               (!options.is_paused   ? ""
                : *options.is_paused ? " --paused"
                                     : " --paused=false"));
    return Reply{.data = json::object{{"applied", false}, {"plan_file", file}}};
  }
  return carry_out(*plan, data, options);
}

}  // namespace dkron::cli
