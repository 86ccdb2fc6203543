// `dkron notify add`, `update`, `remove-destination`, `get`, `destinations` and `incidents`.
#include <array>
#include <boost/json.hpp>

#include "lib/base/text/go_text.h"
#include "lib/base/try.h"
#include "lib/net/http/http.h"
#include "tools/cli/alerts/notify_commands.h"
#include "tools/cli/api_command.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/output/changes.h"
#include "tools/cli/output/columns.h"

namespace dkron::cli {
namespace {

constexpr std::array kDestinationOptions{
    kApiAddr,
    Option{"type", Type::String, "",
           "Its format: slack, discord, mattermost, teams, ntfy, pagerduty, alertmanager,\n"
           "email or webhook. By default it follows from the URL"},
    Option{"secret-file", Type::String, "",
           "File with PagerDuty's integration key, a bearer token, or a webhook's\n"
           "signing secret; - for standard input"},
    Option{"jobs", Type::String, "",
           "Pattern for the jobs that it gets, or with ! for those that it does not.\n"
           "Can be repeated. Defaults to all; '' for only the jobs that name it"},
    Option{"events", Type::Strings, "",
           "What it gets: owed, deadline, job, cluster, success, failure, late, too_long\n"
           "or too_short. Defaults to the first four"},
    Option{"min-severity", Type::String, "",
           "Least severity that it gets: info, warning (the default), error or critical"},
    Option{"remind-after", Type::Duration, "", "Repeat an open incident this often; 0 for never"},
    Option{"template-file", Type::String, "", "File with a template for the body of a webhook"},
    Option{"disabled", Type::Bool, "", "Send it nothing"},
    Option{"no-test", Type::Bool, "", "Send no test message to a new address"}};

std::string destination_state_cell(const json::object& destination, std::string_view field) {
  return is_true(destination, field) ? "disabled" : "enabled";
}

constexpr Column kDestinationColumns[] = {
    {"NAME", "name"},           {"FORMAT", "format"},
    {"TARGET", "target"},       {"STATE", "disabled", destination_state_cell},
    {"OPEN", "open_incidents"}, {"SENDS", "sends"}};
constexpr Table kDestinationTable{"Destination", kDestinationColumns, "name"};

constexpr Column kIncidentColumns[] = {{"KEY", "key"},
                                       {"DESTINATION", "destination"},
                                       {"SEVERITY", "severity"},
                                       {"SINCE", "since", time_of},
                                       {"TITLE", "title"}};
constexpr Table kIncidentTable{"Incident", kIncidentColumns, "key"};

Result<void> read_address_flags(const Flags& flags, json::object* fields) {
  const std::string url = flags.positional.size() > 1 ? flags.positional[1] : "";
  const std::string key_file = flags.get("secret-file", kDestinationOptions);
  if (url == "-" && key_file == "-") return usage_error("only one of the URL and the key can be -");
  if (!url.empty()) {
    DK_ASSIGN(const std::string text, url == "-" ? read_input(url) : url);
    (*fields)["url"] = go::trim_space(text);
  }
  if (!key_file.empty()) {
    DK_ASSIGN(const std::string text, read_input(key_file));
    if (go::trim_space(text).empty()) return invalid("the key is empty");
    (*fields)["key"] = go::trim_space(text);
  }
  return {};
}

Result<void> read_destination_flags(const Flags& flags, json::object* fields) {
  const auto text = [&flags](const char* name) { return flags.get(name, kDestinationOptions); };
  DK_TRY(read_address_flags(flags, fields));
  if (flags.has("type")) (*fields)["format"] = text("type");
  if (flags.has("jobs")) {
    std::vector<std::string> patterns = flags.given.at("jobs");
    std::erase(patterns, "");
    (*fields)["jobs"] = json::value_from(patterns);
  }
  if (flags.has("events")) {
    std::vector<std::string> events = list_values(flags, "events");
    std::erase(events, "");
    (*fields)["events"] = json::value_from(events);
  }
  if (flags.has("min-severity")) (*fields)["min_severity"] = text("min-severity");
  if (flags.has("disabled")) (*fields)["disabled"] = flags.is_on("disabled");
  if (flags.has("remind-after")) {
    DK_ASSIGN(const Duration gap, config::read_duration(text("remind-after")));
    (*fields)["remind_after"] = format_duration(gap);
  }
  if (flags.has("template-file")) {
    DK_ASSIGN(const auto body,
              text("template-file").empty() ? std::string() : read_input(text("template-file")));
    (*fields)["template"] = body;
  }
  return {};
}

// Empty if the message was delivered.
std::string find_test_failure(const ApiClient& client, const std::string& name) {
  const auto body = client.call("POST", destination_path(name) + "/test", "", minutes(3));
  const auto results = body.and_then([](const std::string& text) { return parse(text); });
  if (!results) return results.error().message;
  if (!results->is_array() || results->get_array().empty() || !results->at(0).is_object())
    return "the server's response has no result";
  const json::object& result = results->at(0).get_object();
  return is_true(result, "ok") ? "" : text_of(result, "response");
}

Result<Reply> save_destination(const Flags& flags, const ApiClient& client, json::object fields,
                               const std::string& result) {
  const std::string& name = flags.positional.front();
  DK_TRY(read_destination_flags(flags, &fields));
  DK_ASSIGN(const auto response,
            client.ask("PUT", destination_path(name), json::serialize(fields)));
  if (!ApiClient::is_success(response)) return ApiClient::failure(response, ErrorCode::Io);
  DK_ASSIGN(const auto saved, object_from(response.body));
  const bool tests = (fields.contains("url") || fields.contains("key")) &&
                     !flags.is_on("no-test") && !is_true(saved, "disabled");
  const std::string failure = tests ? find_test_failure(client, name) : "";
  print_line("destination " + name + " (" + text_of(saved, "format") + ") " + result +
             (tests && failure.empty() ? "; a test message was delivered" : ""));
  print_line("  Sends:  " + text_of(saved, "sends"));
  json::object change = change_of("destination", name, result == "added" ? "created" : result);
  if (const std::string key = text_of(saved, "generated_key"); !key.empty()) {
    print_line("  Signed: with " + key + ", which is not shown again");
    change["generated_key"] = key;
  }
  print_warning_of(response);
  if (failure.empty()) return Reply{.data = std::move(change)};
  return Reply{.data = std::move(change),
               .error = Error{ErrorCode::Io,
                              "the test message was not delivered: " + failure +
                                  ". The destination is saved; see `dkron notify update --help`"}};
}

Result<Reply> add_destination(const Flags& flags) {
  const std::string& name = flags.positional.front();
  if (flags.positional.size() < 2 && flags.get("type", kDestinationOptions) != "pagerduty")
    return usage_error("expected a name and a URL, or email addresses");
  const ApiClient client = client_of(flags);
  DK_ASSIGN(const auto stored, client.ask("GET", destination_path(name) + "?consistent=true"));
  if (ApiClient::is_success(stored)) {
    return fail(ErrorCode::Conflict, "destination " + name +
                                         " already exists; change it with `dkron notify update " +
                                         name + "`");
  }
  if (stored.status != 404) return ApiClient::failure(stored, ErrorCode::Io);
  return save_destination(flags, client, {}, "added");
}

Result<Reply> update_destination(const Flags& flags) {
  const ApiClient client = client_of(flags);
  DK_ASSIGN(auto stored, object_from(client.call("GET", destination_path(flags.positional.front()) +
                                                            "?consistent=true")));
  return save_destination(flags, client, std::move(stored), "updated");
}

Result<Reply> remove_destinations(const Flags& flags) {
  return change_each(
      flags, "destination", "deleted", [&flags](const std::string& name) -> Result<void> {
        DK_ASSIGN(const auto response, client_of(flags).ask("DELETE", destination_path(name)));
        if (!ApiClient::is_success(response)) return ApiClient::failure(response, ErrorCode::Io);
        print_line("destination " + name + " removed");
        print_warning_of(response);
        return {};
      });
}

}  // namespace

std::string destination_path(const std::string& name) {
  return "/v1/destinations/" + net::encode_segment(name);
}

std::vector<Command> destination_commands() {
  const Operands with_url =
      Operands("NAME [URL]", "expected a name, and at most one URL").never_quoted();
  return {
      {"add",
       "Add a destination for alerts, and test it",
       "Adds a destination, such as a chat, a pager or email addresses, and sends it a test. By\n"
       "default it gets all that needs attention. The URL is never shown again; give - to read it\n"
       "from standard input. Exits with 1 if the test fails.",
       with_url,
       kDestinationOptions,
       add_destination,
       {}},
      {"destinations", "List the destinations", "", "", kPlainOptions,
       [](const Flags& flags) { return fetch_list(flags, "/v1/destinations"); },
       list_of(kDestinationTable)},
      {"get", "Show a destination", "", Operands("NAME", "expected exactly one destination name"),
       kPlainOptions,
       [](const Flags& flags) {
         return fetch_document(flags, destination_path(flags.positional.front()));
       },
       document_output()},
      {"incidents", "List the open incidents of each destination", "", "", kPlainOptions,
       [](const Flags& flags) { return fetch_list(flags, "/v1/incidents"); },
       list_of(kIncidentTable)},
      {"remove-destination",
       "Remove destinations",
       "",
       Operands("NAME...", "expected at least one destination name"),
       kPlainOptions,
       remove_destinations,
       {}},
      {"update",
       "Change a destination",
       "Changes a destination. What you do not give keeps its value, but a new URL needs its key\n"
       "again.",
       with_url,
       kDestinationOptions,
       update_destination,
       {}},
  };
}

}  // namespace dkron::cli
