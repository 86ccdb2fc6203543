// `dkron recover diff`, `merge`, `rejoin` and `forget`: what to do about a fenced server.
#include <unistd.h>
#include <algorithm>

#include <array>
#include <boost/json.hpp>

#include "coordination/recover/fence.h"
#include "coordination/recover/outdated_mark.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "tools/cli/cluster/recover_support.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/output/columns.h"

namespace dkron::cli {
namespace {

constexpr Option kFencedServer{
    "server", Type::String, "",
    "Name of the fenced server.\n"
    "Defaults to the server at --api-addr if it is fenced, else the one with the latest data."};
constexpr Option kStoppedDirectory{"data-dir", Type::String, "",
                                   "Reset a stopped server that has this data directory"};
constexpr Option kRejoinYes{"yes", Type::Bool, "", "Do not ask for confirmation on a terminal"};
constexpr std::array kDiffOptions{kApiAddr, kFencedServer};
constexpr std::array kMergeOptions{kApiAddr, kFencedServer};
constexpr std::array kRejoinOptions{kApiAddr, kStoppedDirectory, kRejoinYes};
// Both sides send all of their objects.
constexpr Duration kCompareTimeout = minutes(2);

constexpr Column kDiffColumns[] = {{"NAME", "name"}, {"DIFFERENCE", "difference"}};
constexpr Table kDiffTable{kOwnRows, kDiffColumns, "name"};

std::string difference_text(const json::object& object, const std::string& server) {
  const auto summary = [&object](const char* side) {
    const std::string text = object.contains("kind") ? text_of(object, side) : "";
    return text.empty() ? text : " (" + text + ")";
  };
  const std::string kind = text_of(object, "difference");
  if (kind == "only_on_fenced") return "only on " + server + summary("fenced");
  if (kind == "only_on_cluster") return "only in the cluster" + summary("cluster");
  if (object.contains("kind"))
    return "differs between " + server + summary("fenced") + " and the cluster" +
           summary("cluster");
  return "differs in " + joined(array_in(object, "fields"), ", ", [](const json::value& field) {
           return field.is_string() ? std::string(field.get_string()) : "";
         });
}

// Names the objects as `merge` expects them.
json::array diff_rows(const json::object& diff, bool only_of_fenced) {
  json::array rows;
  for (const char* list : {"jobs", "objects"}) {
    for (const json::value& value : array_in(diff, list)) {
      const json::object* object = value.if_object();
      if (object == nullptr || (only_of_fenced && !object->contains("fenced"))) continue;
      const std::string kind = text_of(*object, "kind");
      rows.push_back({{"name", (kind.empty() ? "" : kind + "/") + text_of(*object, "name")},
                      {"difference", difference_text(*object, text_of(diff, "server"))}});
    }
  }
  return rows;
}

// What the rows leave out.
std::string diff_gaps(const json::object& diff) {
  std::string text;
  for (const auto& [list, total] :
       {std::pair("jobs", "total"), std::pair("objects", "objects_total")}) {
    const std::string shown = std::to_string(array_in(diff, list).size());
    if (shown != text_of(diff, total))
      text += "Only " + shown + " of " + text_of(diff, total) + " " + list + " are shown.\n";
  }
  return text;
}

// What follows the table.
std::string diff_text(const json::object& diff, const json::array& rows) {
  const std::string server = text_of(diff, "server");
  const std::string rejoin = "`dkron recover rejoin " + server + "`";
  if (rows.empty()) {
    return "The fenced server " + server +
           " and the cluster have the same jobs and other objects. Run " + rejoin + ".\n";
  }
  return diff_gaps(diff) +
         "\nWhat only one side has may have been deleted or revoked on the other side on purpose.\n"
         "Copy what you need with `dkron recover merge NAME...`, and then run " +
         rejoin + ".";
}

Result<std::string> request_diff(const ApiClient& client, const std::string& server) {
  return client.call("GET", "/v1/recovery/diff?server=" + net::encode_query(server), {},
                     kCompareTimeout);
}

std::string discarded_text(const ApiClient& client, const std::string& server) {
  const auto diff = request_diff(client, server).and_then(object_from);
  if (!diff) return "Cannot list what a rejoin discards: " + diff.error().message;
  const json::array rows = diff_rows(*diff, true);
  std::string text =
      "A rejoin discards the audit records and unreported executions that only " + server + " has";
  text += rows.empty() ? ".\n" : ", and its copy of:\n" + table_text(kDiffTable, rows);
  if (diff_rows(*diff, false).size() > rows.size())
    text += "What only the cluster has stays, even if " + server +
            " deleted it. See `dkron recover diff`.\n";
  return text + diff_gaps(*diff);
}

Result<Reply> run_diff(const Flags& flags) {
  const auto body = request_diff(client_of(flags), flags.get("server", kDiffOptions));
  const auto diff = body.and_then(object_from);
  if (!diff) return failed(diff.error());
  const json::array rows = diff_rows(*diff, false);
  return Reply{
      .body = *body, .text = diff_text(*diff, rows), .rows = rows, .omits_table = rows.empty()};
}

Result<Reply> run_merge(const Flags& flags) {
  const std::vector<std::string>& names = flags.positional;
  const auto is_job = [](const std::string& name) { return !name.contains('/'); };
  json::array jobs, objects;
  for (const std::string& name : names) (is_job(name) ? jobs : objects).emplace_back(name);
  json::object request{{"jobs", jobs}};
  if (!objects.empty()) request["objects"] = objects;
  if (flags.has("server")) request["server"] = flags.get("server", kMergeOptions);
  const auto merged =
      client_of(flags)
          .call("POST", "/v1/recovery/merge", json::serialize(request), kCompareTimeout)
          .and_then(object_from);
  if (!merged) return failed(merged.error());
  for (const std::string& name : names)
    print_line((is_job(name) ? "Copied job " : "Copied ") + name + " from " +
               text_of(*merged, "server") + " to the cluster.");
  return Reply{.data = *merged};
}

bool is_rejoin_confirmed(const std::string& server, const Flags& flags) {
  if (config::read_bool(flags.get("yes", kRejoinOptions)) || ::isatty(STDIN_FILENO) == 0)
    return true;
  return says_yes("Move the data of " + server +
                  " to a backup directory? What you have not merged will not be in the cluster.");
}

Result<Reply> rejoin_stopped(const Flags& flags) {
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
  const auto report = report_on(data, flags);
  const std::string held = report ? describe_objects(report->outlook) : "";
  print_line(
      "A rejoin discards the data of this server" + (held.empty() ? "" : " (" + held + ")") +
      ",\nincluding the runs and token revocations that it has not reported. A fenced server "
      "sends them\nwhile it runs, and `dkron recover diff` then lists what only it has.");
  if (!is_rejoin_confirmed("this server", flags)) return Reply{.status = 1};
  const auto backup = recover::reset(data, {}, fence && *fence ? (*fence)->epoch : 0);
  if (!backup) return failed(backup.error());
  return Reply{.data = json::object{{"data_dir", data.string()}, {"backup", backup->string()}},
               .text = "This server was reset. The previous data is kept in " + backup->string() +
                       "\nStart the server now."};
}

// A misspelled name must not leave the command half done. A fenced server has no such list.
Result<void> check_rejoining(const std::vector<std::string>& servers, const json::object& status) {
  const json::array listed = array_in(status, "fenced_servers");
  for (const std::string& server : servers) {
    if (std::ranges::count(servers, server) > 1) return usage_error(server + " is named twice");
    const auto is_it = [&server](const json::value& entry) {
      return entry.is_object() && text_of(entry.get_object(), "name") == server;
    };
    if (servers.size() > 1 && !is_true(status, "fenced") && std::ranges::none_of(listed, is_it))
      return fail(ErrorCode::NotFound,
                  server + " is not listed as fenced in `dkron status`. Nothing was changed");
  }
  return {};
}

// `is_addressed`: it is the server at --api-addr.
Result<void> rejoin_server(const ApiClient& client, const std::string& server, bool is_addressed) {
  const auto accepted =
      client.call("POST", "/v1/recovery/rejoin", json::serialize(json::object{{"server", server}}));
  if (!accepted) return failed(accepted.error());
  print_line("Moving the data of " + server + " to recovery.backup-<time>/ in its data directory.");
  if (!is_addressed) {
    print_line(server + " is rejoining the cluster. Follow its progress with `dkron status`.");
    return {};
  }
  const auto leader = wait_for_leader(client.pinned_to(client.base_url()));
  if (!leader) return failed(leader.error());
  print_line(server + " has rejoined the cluster as a voter. The leader is " + *leader + ".");
  return {};
}

Result<Reply> run_rejoin(const Flags& flags) {
  if (flags.has("data-dir")) return rejoin_stopped(flags);
  const ApiClient client = client_of(flags);
  if (flags.positional.empty() && client.base_urls().size() > 1)
    return usage_error("with several addresses, name the server that is to rejoin");
  const auto status = client.call("GET", "/v1/recovery").and_then(object_from);
  if (!status) return failed(status.error());
  const std::string node = text_of(*status, "node");
  if (flags.positional.empty() && !is_true(*status, "fenced"))
    return usage_error(node + " is not fenced. Name the fenced server; `dkron status` lists them");
  std::vector<std::string> servers =
      flags.positional.empty() ? std::vector{node} : flags.positional;
  DK_TRY(check_rejoining(servers, *status));
  // The server at --api-addr passes on the other requests, so it rejoins last.
  std::ranges::stable_partition(servers, [&node](const auto& server) { return server != node; });
  for (const std::string& server : servers) print_line(discarded_text(client, server));
  if (!is_rejoin_confirmed(joined(servers), flags)) return Reply{.status = 1};
  json::array changes;
  int exit_status = 0;
  for (const std::string& server : servers) {
    const auto done = rejoin_server(client, server, server == node && is_true(*status, "fenced"));
    changes.push_back(change_of("server", server, done ? "rejoining" : "failed"));
    if (done) continue;
    if (servers.size() == 1) return fail(done.error());
    print_notes("error: ", {server + ": " + done.error().message});
    exit_status = 1;
  }
  return Reply{.data = std::move(changes), .status = exit_status};
}

Result<Reply> run_forget(const Flags& flags) {
  const std::string& server = flags.positional.front();
  const auto done =
      client_of(flags).call("DELETE", "/v1/recovery/fenced/" + net::encode_segment(server));
  if (!done) return failed(done.error());
  return Reply{.data = change_of("server", server, "forgotten"),
               .text = "Removed the warning about " + server +
                       ". It returns if that server is still running, or starts again."};
}

}  // namespace

std::vector<Command> fenced_server_commands() {
  Command diff;
  diff.name = "diff";
  diff.summary = "List what differs between a fenced server and the cluster";
  diff.description =
      "Compares the jobs, calendars, pools, destinations, policies, tokens, secrets, holds,\n"
      "drains and pauses of a fenced server with those of the cluster that was recovered without\n"
      "it. --api-addr may name a server of either side. With --format json, the output includes\n"
      "both definitions of each job.";
  diff.options = kDiffOptions;
  diff.run = run_diff;
  diff.output = list_of(kDiffTable);
  Command merge;
  merge.name = "merge";
  merge.summary = "Copy jobs and other objects from a fenced server to the cluster";
  merge.description =
      "Creates or replaces objects in the cluster with those of a fenced server. NAME is a job, "
      "or\n"
      "KIND/NAME as `dkron recover diff` lists it. The jobs are copied last, all of them or none.\n"
      "Executions are not copied. Only for jobs may --api-addr name a fenced server.";
  merge.operands = {"NAME...", "expected the names that `dkron recover diff` lists"};
  merge.options = kMergeOptions;
  merge.run = run_merge;
  Command rejoin;
  rejoin.name = "rejoin";
  rejoin.summary = "Back up a fenced server's data and join it to the cluster";
  rejoin.description =
      "Moves the data of a fenced server to recovery.backup-<time>/ in its data directory. The\n"
      "server then joins the recovered cluster and copies the state from the leader, without a\n"
      "restart. Without SERVER, it is the server at --api-addr. The command first lists what\n"
      "the rejoin discards. If one of several servers fails, it continues and exits with 1.";
  rejoin.operands = Operands("[SERVER...]").refusing_empty("a server name must not be empty");
  rejoin.options = kRejoinOptions;
  rejoin.rules = {{"data-dir", FlagRule::Kind::Excludes, "api-addr"}};
  rejoin.run = run_rejoin;
  Command forget;
  forget.name = "forget";
  forget.summary = "Remove the warning about a fenced server or a region that is gone";
  forget.operands = {"SERVER|REGION", "expected the name of a fenced server"};
  forget.options = kPlainOptions;
  forget.run = run_forget;
  return {std::move(diff), std::move(forget), std::move(merge), std::move(rejoin)};
}

}  // namespace dkron::cli
