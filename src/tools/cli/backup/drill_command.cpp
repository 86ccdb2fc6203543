// `dkron drill`: its flags, the limits of its process, and its output.
#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <boost/json.hpp>
#include <cerrno>
#include <csignal>
#include <fstream>

#include "coordination/trust/credential_store.h"
#include "lib/base/log.h"
#include "lib/base/sanitizers.h"
#include "lib/base/text/numbers.h"
#include "lib/base/try.h"
#include "tools/cli/backup/drill.h"
#include "tools/cli/backup/snapshot_continuous.h"
#include "tools/cli/backup/snapshot_secrets.h"
#include "tools/cli/commands.h"
#include "tools/cli/settings.h"
#include "tools/cli/setup/kit_file.h"
#include "tools/cli/setup/node_files.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr std::array kDrillOptions{
    Option{"background", Type::Bool, "",
           "Use the lowest CPU and disk priority, and end with the parent process"},
    Option{"credentials-dir", Type::String, "", "Use the keys in this credentials-dir of a server"},
    Option{"memory-limit-mib", Type::Int, "0", "Fail rather than use more memory. 0: no limit."},
    Option{"recovery-kit", Type::String, "",
           "Use only this recovery kit, and check that it is current"},
    kSecretsKeyFile,
    kTimeline};
constexpr std::array kDrillSettings{Option{"data-dir", Type::String, "", ""},
                                    Option{"snapshot-dir", Type::String, "", ""}, kSecretsKeyFile};

Result<void> limit_drill_process(const Flags& flags) {
  const auto mib = whole_number<std::uint32_t>(flags.get("memory-limit-mib", kDrillOptions));
  if (!mib || (*mib != 0 && *mib < 512))
    return usage_error("--memory-limit-mib must be 0, or from 512 to 4294967295");
  rlimit limit{};
  ::getrlimit(RLIMIT_DATA, &limit);
  // A sanitizer reserves terabytes, which would count against the limit.
  if (*mib != 0 && !kHasAddressSanitizer && !kHasThreadSanitizer)
    limit.rlim_cur = std::min(limit.rlim_cur, rlim_t{*mib} << 20U);
  if (::setrlimit(RLIMIT_DATA, &limit) != 0) return fail_errno("cannot limit the memory", errno);
  if (!flags.is_on("background")) return {};
  // A sandbox may forbid any of these, which is no reason to leave a backup unproven.
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::setpriority(PRIO_PROCESS, 0, 19);
  // See ioprio_set(2). Some versions of <linux/ioprio.h> are not valid C++.
  constexpr int kWhoProcess = 1;
  constexpr int kLowestBestEffort = 2 << 13 | 7;
  ::syscall(SYS_ioprio_set, kWhoProcess, 0, kLowestBestEffort);
  std::ofstream("/proc/self/oom_score_adj") << 1'000;
  return {};
}

Result<std::string> find_drill_location(const Flags& flags) {
  if (!flags.positional.empty()) return flags.positional[0];
  DK_ASSIGN(const auto sources, local_node_settings(flags));
  DK_ASSIGN(const auto values, config::load_values(sources, kDrillSettings));
  if (!values.at("snapshot-dir").empty()) return values.at("snapshot-dir");
  if (!values.at("data-dir").empty()) return (Path(values.at("data-dir")) / "snapshots").string();
  return usage_error(
      "expected a directory, an s3:// prefix or a snapshot file, or a server's --config");
}

Result<DrillKeys> read_drill_keys(Flags flags) {
  DrillKeys keys;
  if (flags.has("recovery-kit")) {
    DK_ASSIGN(const auto kit, read_kit_file(flags.get("recovery-kit", kDrillOptions)));
    DK_ASSIGN(keys.secrets, secrets::Keyring::parse(trust::secrets_keys_text(kit.keys())));
    keys.kit = kit.keys();
    return keys;
  }
  Path directory = flags.get("credentials-dir", kDrillOptions);
  // A location that is named may be the backup of another cluster than this machine's.
  if (directory.empty() && !flags.has("secrets-key-file") &&
      (flags.positional.empty() || has_config_file(flags))) {
    DK_ASSIGN(const auto sources, local_node_settings(flags));
    DK_ASSIGN(const auto values, config::load_values(sources, kDrillSettings));
    directory = credentials_directory(sources);
    flags.given["secrets-key-file"] = {values.at("secrets-key-file")};
  }
  DK_ASSIGN(const auto file_keys, read_key_file(flags));
  keys.secrets = file_keys.value_or(secrets::Keyring());
  if (directory.empty()) return keys;
  DK_ASSIGN(const auto credentials,
            trust::CredentialStore(directory, flags.get("secrets-key-file", kDrillOptions)).load());
  keys.server = credentials.state.keys();
  DK_ASSIGN(const auto managed, secrets::Keyring::parse(trust::secrets_keys_text(*keys.server)));
  keys.secrets = managed.followed_by(keys.secrets);
  return keys;
}

std::string drill_step_text(const DrillStep& step) {
  return step.result ? *step.result : step.result.error().message;
}

json::object drill_json(const std::string& location, const DrillReport& report, Duration length) {
  json::array steps;
  for (const DrillStep& step : report.steps) {
    steps.push_back({{"name", step.name},
                     {"passed", step.result.has_value()},
                     {"duration_ms", step.length / milliseconds(1)},
                     {"result", drill_step_text(step)}});
  }
  json::object object{{"location", location},
                      {"passed", report.failure.empty()},
                      {"duration_ms", length / milliseconds(1)},
                      {"steps", std::move(steps)}};
  if (!report.failure.empty()) object["failure"] = report.failure;
  if (report.state) {
    object["state_time"] = format_rfc3339(report.state->time);
    object["index"] = report.state->index;
    object["jobs"] = report.state->jobs;
  }
  return object;
}

Result<Reply> run_drill_command(const Flags& flags) {
  const bool as_json = !shows_text(flags);
  DK_TRY(limit_drill_process(flags));
  DK_ASSIGN(const std::string location, find_drill_location(flags));
  // The scheduler's messages about virtual runs would read like those about real ones.
  log::set_level(log::Level::Fatal);
  if (!as_json) print_line("Drilling " + location + ". Nothing is changed, and no job runs.");
  const Duration began = system_clock().steady();
  const DrillReport report = run_drill(
      {location, flags.get("timeline", kDrillOptions), std::bind_front(read_drill_keys, flags)},
      [as_json](const DrillStep& step) {
        if (as_json) return;
        print_line(fmt::format("{:<8}  {:<6}  {:>6}  {}", step.name, step.result ? "ok" : "FAILED",
                               readable_duration(step.length),
                               with_shown_times(drill_step_text(step))));
        std::fflush(stdout);
      });
  const Duration length = system_clock().steady() - began;
  Reply reply{.data = drill_json(location, report, length)};
  if (!report.failure.empty()) {
    reply.error = Error{ErrorCode::Corrupt, "the drill failed: " + report.failure};
    return reply;
  }
  const Duration age = std::max(system_clock().wall() - report.state->time, Duration(0));
  reply.text = fmt::format("Restore proven in {}. The state is {} old.", readable_duration(length),
                           readable_duration(age));
  return reply;
}

}  // namespace

Command drill_command() {
  Command command;
  command.name = "drill";
  command.summary = "Prove that a backup can be restored";
  command.description =
      "Builds the latest state of a backup in TMPDIR, checks it, decrypts its secrets, restores "
      "it,\n"
      "and runs its scheduler for a day on a virtual clock. It opens no port, runs no job, sends "
      "no\n"
      "notification and does not write to the backup. Exits with status 1 on any failure.\n\n"
      "LOCATION is a directory, s3://BUCKET/PREFIX or a snapshot file. On a server, it defaults "
      "to\n"
      "snapshot-dir, and the keys then default to that server's.";
  command.operands = Operands("[LOCATION]").refusing_empty("the location must not be empty");
  command.options = kDrillOptions;
  command.rules = {{"recovery-kit", FlagRule::Kind::Excludes, "secrets-key-file"},
                   {"recovery-kit", FlagRule::Kind::Excludes, "credentials-dir"}};
  command.target_flags = {"recovery-kit", "timeline"};
  command.is_ours = true;
  command.run = run_drill_command;
  return command;
}

}  // namespace dkron::cli
