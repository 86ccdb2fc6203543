// `dkron recover diff`, `merge`, `rejoin` and `forget`: what to do about a fenced server.
#include <unistd.h>
#include <algorithm>

#include <array>
#include <boost/json.hpp>

#include "coordination/recover/fence.h"
#include "coordination/recover/outdated_mark.h"
#include "lib/base/try.h"
#include "tools/cli/cluster/recover_support.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/table.h"

namespace dkron::cli {
namespace {

constexpr Option kFencedServer{
    "server", Type::String, "",
    "Name of the fenced server.\n"
    "Defaults to the server at --api-addr if it is fenced, else the one with the latest data."};
constexpr Option kStoppedDirectory{"data-dir", Type::String, "",
                                   "Reset a stopped server that has this data directory"};
constexpr Option kRejoinYes{"yes", Type::Bool, "", "Do not ask for confirmation on a terminal"};
constexpr std::array kDiffOptions{kApiAddr, kFormat, kFencedServer};
constexpr std::array kMergeOptions{kApiAddr, kFencedServer};
constexpr std::array kRejoinOptions{kApiAddr, kStoppedDirectory, kRejoinYes};
// Both sides send all of their jobs.
constexpr Duration kCompareTimeout = minutes(2);

std::string difference_text(const json::object& job, const std::string& server) {
  const std::string kind = text_of(job, "difference");
  if (kind == "only_on_fenced") return "only on " + server;
  if (kind == "only_on_cluster") return "only in the cluster";
  std::string fields;
  for (const json::value& field : array_in(job, "fields")) {
    if (field.is_string()) fields += (fields.empty() ? "" : ", ") + std::string(field.get_string());
  }
  return "differs in " + fields;
}

std::string diff_text(const json::object& diff) {
  const std::string server = text_of(diff, "server");
  std::vector<std::vector<std::string>> rows;
  for (const json::value& job : array_in(diff, "jobs")) {
    if (job.is_object())
      rows.push_back(
          {text_of(job.get_object(), "name"), difference_text(job.get_object(), server)});
  }
  const std::string rejoin = "`dkron recover rejoin " + server + "`";
  if (rows.empty())
    return "The fenced server " + server + " and the cluster have the same jobs. Run " + rejoin +
           ".";
  std::string text = format_table({"JOB", "DIFFERENCE"}, rows);
  if (const std::string total = text_of(diff, "total"); total != std::to_string(rows.size()))
    text += "Only " + std::to_string(rows.size()) + " of " + total + " differences are shown.\n";
  if (std::ranges::any_of(rows, [&](const auto& row) { return row[1] == "only on " + server; }))
    text +=
        "\nA job that is only on " + server + " may have been deleted from the cluster on purpose.";
  return text +
         "\nCopy the jobs that you need with "
         "`dkron recover merge JOB...`, and then run " +
         rejoin + ".";
}

Result<int> run_diff(const Flags& flags) {
  DK_ASSIGN(const auto as_json, wants_json(flags, kDiffOptions));
  const auto body = client_of(flags).call(
      "GET", "/v1/recovery/diff?server=" + net::encode_query(flags.get("server", kDiffOptions)), {},
      kCompareTimeout);
  const auto diff = body.and_then(object_from);
  if (!diff) return failed(diff.error());
  print_line(as_json ? formatted(flags, *body) : diff_text(*diff));
  return 0;
}

Result<int> run_merge(const Flags& flags) {
  const std::vector<std::string>& jobs = flags.positional;
  if (jobs.empty()) return usage_error("expected the names of the jobs; see `dkron recover diff`");
  json::object request{{"jobs", json::array(jobs.begin(), jobs.end())}};
  if (flags.has("server")) request["server"] = flags.get("server", kMergeOptions);
  const auto merged =
      client_of(flags)
          .call("POST", "/v1/recovery/merge", json::serialize(request), kCompareTimeout)
          .and_then(object_from);
  if (!merged) return failed(merged.error());
  for (const std::string& job : jobs)
    print_line("Copied job " + job + " from " + text_of(*merged, "server") + " to the cluster.");
  return 0;
}

bool is_rejoin_confirmed(const std::string& server, const Flags& flags) {
  if (config::read_bool(flags.get("yes", kRejoinOptions)) || ::isatty(STDIN_FILENO) == 0)
    return true;
  return says_yes(
      "Move the data of " + server +
      " to a backup directory? Jobs that you have not merged will not be in the cluster.");
}

Result<int> rejoin_stopped(const Flags& flags) {
  if (!flags.positional.empty()) return usage_error("give either SERVER or --data-dir, not both");
  DK_ASSIGN(const auto data, data_directory(flags));
  const auto fence = recover::read_fence(data);
  if (fence && !*fence && !recover::is_marked_outdated(data) && !recover::is_decided(data)) {
    return fail(ErrorCode::Conflict, data.string() +
                                         " is not the data directory of a fenced server or of a "
                                         "refused recovery. Nothing was changed");
  }
  DK_TRY(become_owner(data));
  const auto lock = lock_file(data / "LOCK");
  if (!lock) {
    return failed(
        {lock.error().code, "use --api-addr, or stop the server first: " + lock.error().message});
  }
  if (recover::is_decided(data)) {
    return fail(ErrorCode::Conflict,
                "an earlier change was interrupted. Start the server to complete it");
  }
  if (!is_rejoin_confirmed("this server", flags)) return 1;
  const auto backup = recover::reset(data, {}, fence && *fence ? (*fence)->epoch : 0);
  if (!backup) return failed(backup.error());
  print_line("This server was reset. The previous data is kept in " + backup->string() +
             "\nStart the server now.");
  return 0;
}

Result<int> run_rejoin(const Flags& flags) {
  if (flags.has("data-dir")) return rejoin_stopped(flags);
  const ApiClient client = client_of(flags);
  if (flags.positional.empty() && client.base_urls().size() > 1)
    return usage_error("with several addresses, name the server that is to rejoin");
  const auto status = client.call("GET", "/v1/recovery").and_then(object_from);
  if (!status) return failed(status.error());
  const std::string node = text_of(*status, "node");
  if (flags.positional.empty() && !is_true(*status, "fenced"))
    return usage_error(node + " is not fenced. Name the fenced server; `dkron status` lists them");
  const std::string server = flags.positional.empty() ? node : flags.positional.front();
  if (!is_rejoin_confirmed(server, flags)) return 1;
  const auto accepted =
      client.call("POST", "/v1/recovery/rejoin", json::serialize(json::object{{"server", server}}));
  if (!accepted) return failed(accepted.error());
  print_line("Moving the data of " + server + " to recovery.backup-<time>/ in its data directory.");
  if (server != node || !is_true(*status, "fenced")) {
    print_line(server + " is rejoining the cluster. Follow its progress with `dkron status`.");
    return 0;
  }
  const auto leader = wait_for_leader(client.pinned_to(client.base_url()));
  if (!leader) return failed(leader.error());
  print_line(server + " has rejoined the cluster as a voter. The leader is " + *leader + ".");
  return 0;
}

Result<int> run_forget(const Flags& flags) {
  if (flags.positional.empty()) return usage_error("expected the name of a fenced server");
  const std::string& server = flags.positional.front();
  const auto done =
      client_of(flags).call("DELETE", "/v1/recovery/fenced/" + net::encode_segment(server));
  if (!done) return failed(done.error());
  print_line("Removed the warning about " + server +
             ". It returns if that server is still running, or starts again.");
  return 0;
}

}  // namespace

std::vector<Command> fenced_server_commands() {
  Command diff;
  diff.name = "diff";
  diff.summary = "List the jobs that differ between a fenced server and the cluster";
  diff.description =
      "Compares the job definitions of a fenced server with those of the cluster that was\n"
      "recovered without it. --api-addr may name a server of either side. With --format json,\n"
      "the output includes both definitions.";
  diff.options = kDiffOptions;
  diff.run = run_diff;
  Command merge;
  merge.name = "merge";
  merge.summary = "Copy jobs from a fenced server to the cluster";
  merge.description =
      "Creates or replaces the named jobs in the cluster with the definitions that a fenced\n"
      "server has, all of them or none. Executions are not copied. --api-addr may name a server\n"
      "of either side.";
  merge.arguments = "JOB...";
  merge.options = kMergeOptions;
  merge.run = run_merge;
  Command rejoin;
  rejoin.name = "rejoin";
  rejoin.summary = "Back up a fenced server's data and join it to the cluster";
  rejoin.description =
      "Moves the data of a fenced server to recovery.backup-<time>/ in its data directory. The\n"
      "server then joins the recovered cluster and copies the state from the leader, without a\n"
      "restart. Without SERVER, it is the server at --api-addr.";
  rejoin.arguments = "[SERVER]";
  rejoin.options = kRejoinOptions;
  rejoin.rules = {{"data-dir", FlagRule::Kind::Excludes, "api-addr"}};
  rejoin.run = run_rejoin;
  Command forget;
  forget.name = "forget";
  forget.summary = "Remove the warning about a fenced server that is permanently gone";
  forget.arguments = "SERVER";
  forget.options = kPlainOptions;
  forget.run = run_forget;
  return {std::move(diff), std::move(forget), std::move(merge), std::move(rejoin)};
}

}  // namespace dkron::cli
