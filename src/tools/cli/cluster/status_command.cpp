// `dkron status` and `dkron members`: the state of the cluster, over the REST API.
#include <fmt/format.h>

#include <array>
#include <boost/json.hpp>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/text/lists.h"
#include "lib/base/text/numbers.h"
#include "lib/base/text/saved_text.h"
#include "lib/base/try.h"
#include "lib/codec/json_fields.h"
#include "tools/cli/api_addresses.h"
#include "tools/cli/api_command.h"
#include "tools/cli/cluster/attention_text.h"
#include "tools/cli/commands.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/output/columns.h"
#include "tools/cli/regions/region_text.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr int kExitDegraded = 1;
constexpr int kExitUnavailable = 2;

constexpr auto kIfDifferent = Column::Shown::IfDifferent;
constexpr Column kServerColumns[] = {{"SERVER", "name"},
                                     {"STATUS", "status"},
                                     {"VOTER", "voter"},
                                     {"LAG", "lag_entries", text_or_dash},
                                     {"VERSION", "version", text_or_dash},
                                     {"SITE", "datacenter", text_or_dash, kIfDifferent},
                                     {"PRIORITY", "leader_priority", text_or_dash, kIfDifferent},
                                     {"WITNESS", "witness", text_or_dash, kIfDifferent}};
constexpr Table kServerTable{"ClusterHealth", kServerColumns, "name", "servers"};

std::string status_sites(const json::array& sites) {
  if (sites.size() < 2) return "";
  std::vector<std::string> spare;
  std::vector<std::string> needed;
  for (const json::value& value : sites) {
    if (const json::object* site = value.if_object())
      (is_true(*site, "can_be_lost") ? spare : needed).push_back(text_of(*site, "name"));
  }
  std::string text = spare.empty() ? "none" : joined(spare, " or ");
  if (!spare.empty() && !needed.empty()) text += ", but not " + joined(needed, " or ");
  return "Can lose site:      " + escape_control_characters(text) + "\n";
}

std::string status_findings(const json::object& health, const std::string& server_url) {
  if (const json::object* attention = codec::find_object(&health, "attention"))
    return attention_text(*attention, server_url);
  std::string text = attention_entries_text(array_in(health, "findings"), "");
  if (health.contains("attention_error"))
    text += "Warning: the jobs could not be checked: " + text_of(health, "attention_error") + "\n";
  return text;
}

std::string status_periods(const json::array& periods, const std::string& label) {
  std::string text;
  for (const json::value& value : periods) {
    if (const json::object* period = value.if_object()) {
      text += text_of(*period, "checked") == "false" ? "Unchecked:          " : label;
      text += time_of(*period, "from") + " to " + time_of(*period, "until") + "\n";
    }
  }
  return text;
}

std::string status_backup(const json::object& backup) {
  const std::string label = "Restorable:         ";
  const std::string ranges = status_periods(array_in(backup, "ranges"), label);
  return "Continuous backup:  " + escape_control_characters(text_of(backup, "location")) + "\n" +
         "Timeline:           " + escape_control_characters(text_or_dash(backup, "timeline")) +
         "\n" + (ranges.empty() ? label + "nothing yet\n" : ranges) +
         status_periods(array_in(backup, "gaps"), "Gap:                ");
}

std::string status_drill(const json::object& health) {
  const auto age_of = [](const json::object& drill) {
    return relative_time(instant_of(drill, "finished_at"), system_clock().wall());
  };
  std::string text = "Drill:              ";
  const json::object* last = codec::find_object(&health, "last_drill");
  if (last != nullptr && last->contains("failure")) text += "FAILED " + age_of(*last) + "; ";
  const json::object* passed = codec::find_object(&health, "last_passed_drill");
  if (passed == nullptr) return text + "no restore proven yet\n";
  const milliseconds length(leading_number<std::int64_t>(text_of(*passed, "duration_ms")));
  return text + "restore proven " + age_of(*passed) + ", in " + readable_duration(length) + "\n";
}

std::string status_report(const json::object& health, const std::string& server_url) {
  std::string text = "Status:             " + text_of(health, "status") + "\n";
  const json::object* attention = codec::find_object(&health, "attention");
  if (attention != nullptr) text += "Attention:          " + text_of(*attention, "headline") + "\n";
  text += "Leader:             " + escape_control_characters(text_or_dash(health, "leader")) + "\n";
  text += "Failure tolerance:  " + text_of(health, "failure_tolerance") + "\n";
  text += status_sites(array_in(health, "sites"));
  text += "Last snapshot:      " + time_of(health, "last_snapshot_at") + " (on " +
          escape_control_characters(text_of(health, "answered_by")) + ")\n";
  if (const json::object* backup = codec::find_object(&health, "backup"))
    text += status_backup(*backup);
  text += status_drill(health);
  if (const json::object* outage = codec::find_object(attention, "last_outage")) {
    text += "Last outage:        " + outage_text(*outage) + "\n";
    // A job that has succeeded since needs no attention, but may still have times to make up for.
    if (!attention->contains("owed") &&
        system_clock().wall() - instant_of(*outage, "until") < hours(24))
      text += "                    `dkron catch-up` lists any times that are still missed\n";
  }
  if (const json::array& servers = array_in(health, "servers"); !servers.empty())
    text += "\n" + table_text(kServerTable, servers);
  if (const json::object* federation = codec::find_object(&health, "federation"))
    text += "\n" + table_text(kRegionTable, array_in(*federation, "regions")) +
            switch_note(*federation);
  const std::string notes = status_findings(health, server_url);
  return notes.empty() ? text : text + "\n" + notes;
}

constexpr std::array kStatusOptions{
    kApiAddr, Option{"fail-on", Type::String, "",
                     "With the value owed, also exit with status 1 if any work is owed"}};

Reply failing_on_owed(Reply reply, const json::object* attention) {
  const json::object* owed = codec::find_object(attention, "owed");
  if (owed == nullptr) reply.notes.emplace_back("Error: the server cannot tell yet what is owed");
  if (owed == nullptr || text_of(*owed, "times") != "0" || is_true(*owed, "has_hidden_root"))
    reply.status = kExitDegraded;
  return reply;
}

// Every token that may read a job sees the critical findings. All but one mean there is no leader.
int own_exit_status(const json::object& attention) {
  int status = 0;
  for (const json::value& value : array_in(attention, "entries")) {
    const json::object* entry = value.if_object();
    if (entry == nullptr || text_of(*entry, "severity") != "critical") continue;
    if (text_of(*entry, "code") != "cannot_commit") return kExitUnavailable;
    status = kExitDegraded;
  }
  return status;
}

// A team's token may read its jobs, but not the health of the cluster.
Result<Reply> fetch_own_status(const ApiClient& client, bool fails_on_owed) {
  const std::string path = fails_on_owed ? "/v1/attention?consistent=true" : "/v1/attention";
  DK_ASSIGN(const auto attention, object_from(client.call("GET", path)));
  Reply reply{.data = json::object{{"attention", attention}},
              .text = text_of(attention, "headline") + "\n" +
                      attention_text(attention, without_credentials(client.base_url())),
              .status = own_exit_status(attention),
              .notes = {"note: this token may not read the health of the cluster"}};
  if (reply.status != 0 || !fails_on_owed) return reply;
  return failing_on_owed(std::move(reply), &attention);
}

Result<Reply> fetch_cluster_status(const Flags& flags) {
  if (flags.has("fail-on") && flags.get("fail-on", kStatusOptions) != "owed")
    return invalid("--fail-on must be owed");
  const ApiClient client = client_of(flags);
  // A server that is behind or cut off may not know the latest failures, but can describe itself.
  const std::string path = "/v1/cluster/health?with_attention=true";
  bool is_current = flags.has("fail-on");
  DK_ASSIGN(auto response, client.ask("GET", is_current ? path + "&consistent=true" : path));
  if (is_current && is_server_away(response)) {
    is_current = false;
    DK_ASSIGN(response, client.ask("GET", path));
  }
  if (response.status == 403) {
    // A token that may not read any job either gets the refusal of the first request.
    auto own = fetch_own_status(client, flags.has("fail-on"));
    if (own || flags.has("fail-on")) return own;
  }
  if (!ApiClient::is_success(response)) return ApiClient::failure(response, ErrorCode::Io);
  const std::string& body = response.body;
  DK_ASSIGN(const auto value, parse(body));
  const json::object* health = value.if_object();
  if (health == nullptr || !health->contains("status"))
    return fail(ErrorCode::Corrupt, "the server's response has no status");
  Reply reply{.body = body, .text = status_report(*health, without_credentials(client.base_url()))};
  const std::string status = text_of(*health, "status");
  if (status != "healthy") reply.status = status == "degraded" ? kExitDegraded : kExitUnavailable;
  if (reply.status != 0 || !flags.has("fail-on")) return reply;
  return failing_on_owed(std::move(reply),
                         is_current ? codec::find_object(health, "attention") : nullptr);
}

Result<Reply> run_status(const Flags& flags) {
  auto reply = fetch_cluster_status(flags);
  if (reply) return reply;
  // Returning the error would exit with 1, which means "degraded".
  return Reply{.status = kExitUnavailable, .notes = {"Error: " + reply.error().message}};
}

std::string member_address_cell(const json::object& member) {
  const std::string host = text_of(member, "Addr");
  if (host.empty()) return "-";
  const bool is_ipv6 = host.contains(':');
  return (is_ipv6 ? "[" + host + "]" : host) + ":" + text_of(member, "Port");
}

std::string member_type_cell(const json::object& member) {
  const json::object* tags = codec::find_object(&member, "Tags");
  if (tags == nullptr || !is_true(*tags, "server")) return "agent";
  return tags->contains("dkron:witness") ? "witness" : "server";
}

std::string job_limit_cell(const json::object& node, std::string_view field) {
  const auto limit = codec::find_count(node, field).value_or(0);
  return limit == 0 ? "-" : std::to_string(limit);
}

std::string load_cell(const json::object& node, std::string_view field) {
  const auto load = codec::find_number(&node, field);
  return load ? fmt::format("{:.2f}", *load) : "-";
}

std::string mebibytes_cell(const json::object& node, std::string_view field) {
  const auto bytes = codec::find_count(node, field);
  return bytes ? std::to_string(*bytes >> 20) + "MiB" : "-";
}

constexpr Column kMemberColumns[] = {{"NAME", "Name"},
                                     {"ADDRESS", "Addr Port", member_address_cell},
                                     {"STATUS", "statusText"},
                                     {"TYPE", "Tags/server Tags/dkron:witness", member_type_cell},
                                     {"VERSION", "Tags/version", text_or_dash},
                                     {"DRAINED", "drained", yes_or_no},
                                     {"RUNNING", "@NodeLoad/running_jobs", text_or_dash},
                                     {"LIMIT", "@NodeLoad/max_running_jobs", job_limit_cell},
                                     {"LOAD", "@NodeLoad/load", load_cell},
                                     {"FREE MEMORY", "@NodeLoad/free_memory_bytes", mebibytes_cell},
                                     {"REGION", "Tags/region", text_or_dash, kIfDifferent},
                                     {"SITE", "Tags/dc", text_or_dash, kIfDifferent}};
constexpr Table kMemberTable{"Member", kMemberColumns, "Name"};

Result<Reply> run_members(const Flags& flags) {
  DK_ASSIGN(Reply reply, fetch_list(flags, "/v1/members"));
  reply.table = &kMemberTable;  // It may stand in for `node list`.
  if (!shows_text(flags)) return reply;
  // A token may lack the permission.
  std::map<std::string, json::object> loads;
  for (const json::value& node :
       array_from(client_of(flags).call("GET", "/v1/nodes/load")).value_or(json::array())) {
    if (node.is_object()) loads[text_of(node.as_object(), "name")] = node.as_object();
  }
  for (json::value& value : reply.data.get_array()) {
    if (json::object* member = value.if_object())
      member->emplace("@NodeLoad", loads[text_of(*member, "Name")]);
  }
  return reply;
}

}  // namespace

Command status_command() {
  Command command;
  command.name = "status";
  command.summary = "Show the health of the cluster";
  command.description =
      "Shows the leader, the servers, how many more of them can fail, and what needs attention,\n"
      "the worst first. Exits with 0 if the cluster is healthy, 1 if it is degraded, and 2 if it\n"
      "has no leader or the API is unreachable. Warnings and failed runs do not change the exit\n"
      "status, but an enabled job that no live node can run makes the cluster degraded.\n"
      "A token that may read only some jobs sees what needs attention among them. It gets 1\n"
      "only if the leader cannot commit.";
  command.options = kStatusOptions;
  command.run = run_status;
  command.output = summary_with(kServerTable, kRegionTable);
  command.is_ours = true;
  return command;
}

Command members_command() {
  Command command;
  command.name = "members";
  command.summary = "List the servers and agents of the cluster";
  command.options = kPlainOptions;
  command.run = run_members;
  command.output = list_of(kMemberTable);
  command.is_ours = true;
  return command;
}

}  // namespace dkron::cli
