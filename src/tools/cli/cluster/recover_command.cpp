// `dkron recover ...`: from what is left behind an outage to a cluster that leads again
// (spec recovery 9).
#include <algorithm>
#include <cstdio>

#include "coordination/recover/backup/backup_source.h"
#include "coordination/recover/ingest.h"
#include "coordination/recover/report.h"
#include "lib/base/try.h"
#include "tools/cli/backup/snapshot_secrets.h"
#include "tools/cli/cluster/recover_support.h"
#include "tools/cli/commands.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr Option kEntries{"entries", Type::String, "",
                          "Describe the log entries in this range, given as FIRST..LAST"};
constexpr Option kInspectedBackup{
    "backup", Type::String, "",
    "Directory or S3 prefix of the continuous backup. Defaults to the one that the server used."};
constexpr std::array kInspectOptions{kDataDir, kApiAddr, kEntries, kInspectedBackup,
                                     kSecretsKeyFile};

Result<std::pair<std::uint64_t, std::uint64_t>> parse_range(const std::string& text) {
  const auto dots = text.find("..");
  const auto number = [](const std::string& digits) -> std::uint64_t {
    const bool is_number = !digits.empty() && digits.size() < 20 &&
                           digits.find_first_not_of("0123456789") == std::string::npos;
    return is_number ? std::stoull(digits) : 0;
  };
  const std::uint64_t first = number(text.substr(0, dots));
  const std::uint64_t last = dots == text.npos ? first : number(text.substr(dots + 2));
  if (first == 0 || last < first)
    return usage_error("--entries must be a range of log indexes, such as 10..20");
  return std::pair(first, last);
}

Result<Reply> show_entries(const Flags& flags) {
  auto range = parse_range(flags.get("entries", kInspectOptions));
  if (!range) return fail(range.error());
  const auto data = data_directory(flags);
  if (!data) return fail(data.error());
  auto entries = recover::tell_entries(*data, range->first, range->second);
  if (!entries) return failed(entries.error());
  Reply reply{.body = recover::to_json(*entries)};
  for (const recover::ToldEntry& entry : *entries) {
    const std::string place =
        "index " + std::to_string(entry.index) + ", term " + std::to_string(entry.term) + ": ";
    if (entry.commands.empty()) reply.text += place + "(internal Raft entry)\n";
    for (const std::string& command : entry.commands) reply.text += place + command + "\n";
  }
  return reply;
}

Result<recover::Inspection> inspect_directory(const Flags& flags) {
  DK_ASSIGN(const Path data, data_directory(flags));
  for (const Path& file : recover::find_misplaced_peers_files(data)) {
    std::fprintf(stderr, "warning: the server ignores %s; to recover with it, move it into %s\n",
                 file.c_str(), (data / "raft").c_str());
  }
  if (!flags.has("backup")) return report_on(data, flags);
  const std::string location = flags.get("backup", kInspectOptions);
  if (location.empty()) return usage_error("--backup must name a directory or an S3 prefix");
  recover::BackupSource backup(recover::absolute_location(location));
  return report_on(data, flags, &backup);
}

Result<Reply> inspect(const Flags& flags) {
  if (flags.has("entries")) return show_entries(flags);
  auto found = flags.has("api-addr") ? read_report(flags.get("api-addr", kInspectOptions), flags)
                                     : inspect_directory(flags);
  if (!found) return failed(found.error());
  DK_ASSIGN(const auto keys, read_key_file(flags));
  if (keys) found->secret_keys = keys->ids();
  return Reply{.body = recover::to_json(*found),
               .text = with_shown_times(describe(*found)),
               .status = found->damage.empty() && found->state_problem.empty() ? 0 : 1};
}

}  // namespace

Command recover_command() {
  Command look;
  look.name = "inspect";
  look.summary = "Inspect the data of a server";
  look.description =
      "Shows a server's identity, its Raft log and snapshots with their checksums, its Raft\n"
      "configuration, and the entries that it knows to be committed. The command changes\n"
      "nothing, and works while the server is running. With --format json, it prints the report\n"
      "that `dkron recover plan` reads.";
  look.options = kInspectOptions;
  look.run = inspect;
  look.takes_api_variable = true;
  look.rules = {{"data-dir", FlagRule::Kind::Excludes, "api-addr"},
                {"backup", FlagRule::Kind::Excludes, "api-addr"},
                {"backup", FlagRule::Kind::Excludes, "entries"},
                {"entries", FlagRule::Kind::Excludes, "api-addr"}};
  Command plan;
  plan.name = "plan";
  plan.summary = "Check whether quorum is lost, and make a recovery plan";
  plan.description =
      "Compares the surviving servers and writes a recovery plan. Each REPORT is a file with\n"
      "the output of `dkron recover inspect --format json`, a data directory, or the address of\n"
      "a server's HTTP API. The default is the addresses in DKRON_API_ADDR or the context.\n"
      "The command does not change any server.";
  plan.operands = "REPORT...";
  plan.options = plan_options();
  plan.run = plan_recovery;
  Command apply;
  apply.name = "apply";
  apply.summary = "Apply a recovery plan to this server";
  apply.description =
      "Applies a recovery plan to this server, which must be stopped. The server that the plan\n"
      "chose keeps its data and becomes a single-server cluster. Any other survivor is reset,\n"
      "and copies the state from it. The replaced files are kept in recovery.backup-<time>/.";
  apply.options = apply_options();
  apply.takes_context = false;
  apply.run = apply_recovery;
  Command group;
  group.name = "recover";
  group.summary = "Recover a cluster that has lost quorum";
  group.description =
      "Recovers a cluster that has permanently lost quorum.\n"
      "\n"
      "With --api-addr, it recovers the survivors while they run. It shows a plan and asks for\n"
      "confirmation. The most up-to-date survivor then becomes the leader, and the others follow\n"
      "it. The recovery is final: lost servers that come back with their old data are fenced.\n"
      "\n"
      "With --data-dir, or without --api-addr, DKRON_API_ADDR and a context, it recovers a "
      "stopped\n"
      "server interactively. Run it on that server, as root or as the user that runs the service.";
  group.commands = fenced_server_commands();
  group.commands.insert(group.commands.end(), {apply, look, plan});
  std::ranges::sort(group.commands, {}, &Command::name);
  group.options = recover_options();
  group.run = [](const Flags& flags) {
    return flags.has("api-addr") ? recover_online(flags) : guide_recovery(flags);
  };
  group.rules = {{"data-dir", FlagRule::Kind::Excludes, "api-addr"},
                 {"dry-run", FlagRule::Kind::Requires, "api-addr"},
                 {"yes", FlagRule::Kind::Requires, "api-addr"}};
  group.is_ours = true;
  group.takes_api_variable = true;
  return group;
}

}  // namespace dkron::cli
