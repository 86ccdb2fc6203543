// `dkron recover plan` and `dkron recover apply`.
#include <cstdio>

#include "coordination/recover/apart.h"
#include "coordination/recover/fence.h"
#include "coordination/recover/report.h"
#include "lib/base/file.h"
#include "tools/cli/api_addresses.h"
#include "tools/cli/cluster/recover_support.h"
#include "tools/cli/default_addresses.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr Option kOut{"out", Type::String, "recovery-plan.json", "File to write the plan to"};
constexpr Option kUpTo{"up-to", Type::Int, "", "Discard log entries after this index"};
constexpr Option kDropUncertain{"drop-uncertain", Type::Bool, "",
                                "Discard log entries that are not known to be committed"};
constexpr Option kForcePlan{"force", Type::Bool, "",
                            "Make a plan even if enough servers survive to form a quorum"};
constexpr Option kPlan{"plan", Type::String, "recovery-plan.json", "File to read the plan from"};
constexpr Option kAddress{"address", Type::String, "",
                          "New RPC address (host:port) of this server, if it has changed"};
constexpr Option kDryRun{"dry-run", Type::Bool, "",
                         "Apply the plan in a temporary directory and show the result"};

constexpr std::array kPlanOptions{kOut,          kUpTo,      kDropUncertain,
                                  kIgnoreBackup, kStoppedAt, kForcePlan};
constexpr Option kDespite{"force", Type::Bool, "",
                          "Apply the plan even if a lost server is reachable"};
constexpr std::array kApplyOptions{kPlan, kDataDir, kAddress, kDryRun, kDespite, kRecoverPaused};

Result<recover::PlanOptions> read_plan_options(const Flags& flags) {
  recover::PlanOptions options;
  options.drop_uncertain = config::read_bool(flags.get("drop-uncertain", kPlanOptions));
  options.despite_quorum = config::read_bool(flags.get("force", kPlanOptions));
  options.ignore_backup = flags.is_on("ignore-backup");
  DK_ASSIGN(options.stopped_at, read_stop_time(flags));
  if (flags.has("up-to")) {
    const std::int64_t index = config::read_int(flags.get("up-to", kPlanOptions));
    if (index < 1) return usage_error("--up-to must be a log index of 1 or higher");
    options.up_to = static_cast<std::uint64_t>(index);
  }
  return options;
}

}  // namespace

std::span<const Option> plan_options() {
  return kPlanOptions;
}
std::span<const Option> apply_options() {
  return kApplyOptions;
}

Result<Reply> plan_recovery(const Flags& flags) {
  std::vector<std::string> sources = flags.positional;
  if (sources.empty()) {
    const auto selected = selected_api_address(flags);
    if (!selected) return fail(selected.error());
    if (!selected->empty()) sources = split_api_addresses(*selected);
  }
  if (sources.empty()) {
    return usage_error("expected one report for each surviving server");
  }
  auto options = read_plan_options(flags);
  if (!options) return fail(options.error());
  std::vector<recover::Inspection> reports;
  recover::DataDirectories directories;
  for (const std::string& where : sources) {
    auto report = read_report(where, flags);
    if (!report) return failed(report.error());
    std::error_code error;
    if (std::filesystem::is_directory(where, error))
      directories[report->node_name] = std::filesystem::absolute(where, error).string();
    reports.push_back(std::move(*report));
  }
  const std::string histories = shows_text(flags) ? recover::describe_histories(reports) : "";
  if (!histories.empty()) print_line(with_shown_times(histories));
  const auto plan = recover::make_plan(reports, *options, system_clock().wall());
  // Each of them may be able to lead by itself: then the choice is all that is left to do.
  if (!plan && !histories.empty() && plan.error().code == ErrorCode::Conflict) return Reply{};
  if (!plan) return failed(plan.error());
  if (const auto lost = check_lost(*plan, plan->overruled_epoch, flags); !lost)
    std::fprintf(stderr, "warning: %s\n", lost.error().message.c_str());
  const std::string file = flags.get("out", kPlanOptions);
  const std::string text = recover::to_json(*plan);
  Reply reply{.body = text, .text = with_shown_times(describe(*plan, file, directories))};
  if (auto written = write_file_durably(file, text + "\n"); !written) reply.error = written.error();
  return reply;
}

Result<Reply> apply_recovery(const Flags& flags) {
  const std::string file = flags.get("plan", kApplyOptions);
  auto text = read_file(file, recover::kReportLimitBytes);
  if (!text) return fail(text.error());
  const auto plan = recover::parse_plan(*text);
  if (!plan) return failed({plan.error().code, file + ": " + plan.error().message});
  recover::ApplyOptions options;
  options.by = recover::operator_name();
  options.address = flags.get("address", kApplyOptions);
  options.is_trial = config::read_bool(flags.get("dry-run", kApplyOptions));
  options.is_paused = paused_flag(flags);
  const auto directory = data_directory(flags);
  if (!directory) return fail(directory.error());
  const Path& data = *directory;
  if (!config::read_bool(flags.get("force", kApplyOptions))) {
    const auto fence = recover::read_fence(data);
    const std::uint64_t overruled_epoch = fence && *fence ? (*fence)->epoch : 0;
    if (auto lost = check_lost(*plan, overruled_epoch, flags); !lost) return fail(lost.error());
  }
  if (auto owned = become_owner(data); !owned) return fail(owned.error());
  const auto applied = recover::apply(*plan, data, options, system_clock());
  if (!applied) return failed(applied.error());
  return Reply{.data = applied_json(*applied),
               .text = describe(*applied, *plan) +
                       (options.is_trial ? "This was a dry run. Nothing was changed.\n" : "")};
}

}  // namespace dkron::cli
