#include "tools/cli/cluster/recover_support.h"

#include <grp.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

#include "coordination/recover/formats.h"
#include "coordination/recover/full_report.h"
#include "coordination/recover/report.h"
#include "lib/base/try.h"
#include "lib/net/port.h"
#include "lib/net/worker_pool.h"
#include "tools/cli/rpc_call.h"
#include "tools/cli/setup/node_keys.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr std::array kRecoverOptions{kDataDir};
constexpr Duration kDialLimit = seconds(2);

using Rows = std::vector<std::pair<std::string, std::string>>;

std::string entry_text(std::uint64_t term, std::uint64_t index) {
  return "term " + std::to_string(term) + ", index " + std::to_string(index);
}

bool answers(const std::string& address) {
  net::Loop loop;
  net::WorkerPool workers(1);
  bool is_there = false;
  net::dial(loop, workers, {address, kDialLimit, nullptr, {}}, [&](const Result<UniqueFd>& fd) {
    is_there = fd.has_value();
    loop.stop();
  });
  loop.run();
  return is_there;
}

// A server that has come back without its data is lost all the same.
bool is_harmless(const std::string& address, std::uint64_t overruled_epoch, const Flags& flags) {
  const auto options = node_call_options(flags);
  if (!options) return false;
  net::Loop loop;
  const auto client = rpc::Client::make(loop, *options);
  bool is_expected = false;
  client->standing(address, {}, [&](const Result<rpc::Standing>& standing) {
    is_expected = standing && !standing->is_waiting &&
                  (standing->cluster_id == 0 ||
                   (overruled_epoch != 0 && standing->recovery_epoch == overruled_epoch));
    loop.stop();
  });
  loop.run();
  return is_expected;
}

void add_log(const recover::Inspection& found, Rows* rows) {
  rows->emplace_back("Last entry", entry_text(found.last_term, found.last_index));
  rows->emplace_back("Log", found.first_index == 0
                                ? "empty (all entries are in the snapshot)"
                                : "starts at index " + std::to_string(found.first_index));
  rows->emplace_back("Committed", "at least up to index " + std::to_string(found.certain_index));
  rows->emplace_back("Current term", std::to_string(found.term));
  if (found.snapshots.empty()) rows->emplace_back("Snapshot", "none");
  for (const recover::SnapshotVerdict& snapshot : found.snapshots) {
    rows->emplace_back("Snapshot", entry_text(snapshot.term, snapshot.index) + ", " +
                                       format_rfc3339(snapshot.taken_at.floor_seconds()) + ": " +
                                       (snapshot.problem.empty() ? "intact" : snapshot.problem));
  }
  rows->emplace_back("State", "applied up to index " + std::to_string(found.applied_index) + " (" +
                                  count_text(found.jobs, "job") + "): " +
                                  (found.state_problem.empty() ? "intact" : found.state_problem));
  if (!found.outlook.objects.empty()) rows->emplace_back("Holds", describe_objects(found.outlook));
  if (const recover::BackupReport& backup = found.continuous_backup; !backup.location.empty()) {
    rows->emplace_back("Backup",
                       describe(backup) + (backup.problem.empty() ? "" : "; " + backup.problem));
  }
  const std::string secrets =
      found.secret_keys ? state::describe_undecryptable(found.outlook.secrets, *found.secret_keys)
                        : "";
  if (!secrets.empty()) rows->emplace_back("Cannot decrypt", secrets);
  for (const raft::Server& server : found.configuration) {
    rows->emplace_back("Server", server.node_name + " at " + server.address +
                                     (server.is_voter ? "" : " (non-voter)"));
  }
}

Result<Path> with_known_formats(const Path& data) {
  if (auto known = recover::check_formats(data); !known) return fail(known.error());
  return data;
}

}  // namespace

Result<Path> data_directory(const Flags& flags) {
  if (flags.has("data-dir")) return with_known_formats(flags.get("data-dir", kRecoverOptions));
  const auto loaded = load_server_settings(flags);
  if (!loaded)
    return fail(loaded.error().code,
                loaded.error().message + " (to skip the configuration, use --data-dir)");
  return with_known_formats(loaded->config.data_dir);
}

Result<recover::Inspection> report_on(const Path& data, const Flags& flags,
                                      recover::BackupSource* backup) {
  DK_ASSIGN(auto report, recover::report_on_directory(data, system_clock().wall(), backup));
  if (flags.has("secrets-key-file")) return report;
  if (const auto keys = find_own_keys(data, flags)) report.secret_keys = keys->ids();
  return report;
}

Result<recover::Inspection> read_report(const std::string& where, const Flags& flags) {
  std::error_code error;
  if (std::filesystem::is_directory(where, error))
    return with_known_formats(where).and_then([&](const Path& d) { return report_on(d, flags); });
  Result<std::string> text;
  if (std::filesystem::exists(where, error)) {
    text = read_file(where, recover::kReportLimitBytes);
  } else if (where.find('/') == 0 || where.find('.') == 0) {
    return fail(ErrorCode::NotFound, where + ": no such file or directory");
  } else {
    const ApiClient client = client_for(where, flags);
    if (client.base_urls().size() > 1)
      return usage_error("a report describes one server: give a single address, not a list");
    text = client.call("GET", "/v1/recovery/report", {}, minutes(2));
  }
  if (!text)
    return fail(text.error().code, where + ": " + text.error().message, text.error().detail);
  auto report = recover::parse_report(*text);
  if (!report) return fail(report.error().code, where + ": " + report.error().message);
  return report;
}

std::unexpected<Error> failed(Error error) {
  if (error.code == ErrorCode::InvalidArgument) error.code = ErrorCode::Internal;
  return std::unexpected<Error>(std::move(error));
}

Result<void> check_lost(const recover::Plan& plan, std::uint64_t overruled_epoch,
                        const Flags& flags) {
  for (const raft::Server& server : plan.lost) {
    if (!answers(server.address) || is_harmless(server.address, overruled_epoch, flags)) continue;
    return fail(ErrorCode::Conflict,
                server.node_name + " is not lost: " + server.address +
                    " is reachable. Recovering now could cause a split brain, in which two "
                    "clusters run every job. Stop that server permanently, or include its report "
                    "in the plan. To skip this check, use `dkron recover apply --force`");
  }
  return {};
}

Result<void> become_owner(const Path& data) {
  struct stat status {};
  if (::geteuid() != 0 || ::stat(data.c_str(), &status) != 0 || status.st_uid == 0) return {};
  const bool is_done =
      ::setgroups(0, nullptr) == 0 && ::setgid(status.st_gid) == 0 && ::setuid(status.st_uid) == 0;
  return is_done ? Result<void>()
                 : fail_errno("cannot switch to the user that owns " + data.string(), errno);
}

std::string describe(const recover::Inspection& found) {
  Rows rows = {{"Node", found.node_name},
               {"Cluster", std::to_string(found.cluster_id)},
               {"Recovery epoch", std::to_string(found.recovery_epoch)}};
  if (found.damage.empty() && found.last_index > 0) add_log(found, &rows);
  rows.emplace_back("Verdict", verdict(found));
  std::string text;
  for (const auto& [name, value] : rows) {
    text += name + ":" + std::string(15 - name.size(), ' ') + value + "\n";
  }
  if (found.uncertain.empty()) return text;
  return text + "Not known to be committed:\n" + recover::lines_of(found.uncertain);
}

json::object applied_json(const recover::Applied& applied) {
  return {{"applied", !applied.backup.empty()},
          {"leads", applied.leads},
          {"backup", applied.backup.string()}};
}

std::string describe(const recover::Applied& applied, const recover::Plan& plan) {
  const bool is_trial = applied.backup.empty();
  std::string text;
  if (applied.leads) {
    text = (is_trial ? "This server would be recovered with " : "Recovered this server with ") +
           count_text(applied.jobs, "job") + ", " +
           count_text(applied.open_runs, "unfinished run") + " and all entries up to index " +
           std::to_string(applied.state->kept_index) + ".\n";
    if (applied.state->is_paused)
      text += "The scheduler is paused until `dkron scheduler resume`.\n";
  } else {
    text = is_trial ? "This server would be reset.\n" : "This server was reset.\n";
    text += "After a reset, it resyncs from " + plan.chosen.node + " when it starts.\n";
  }
  if (is_trial) return text;
  if (!applied.start_by.is_zero()) {
    text += "If it starts after " + exact_time(applied.start_by) +
            ", runs that the plan promised may be missed.\n";
  }
  return text + "The previous data is kept in " + applied.backup.string() +
         "\nStart the server now.\n";
}

}  // namespace dkron::cli
