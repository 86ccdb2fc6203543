// `dkron notify`: tests the destinations of notifications, and manages undelivered ones.
#include <array>
#include <boost/json.hpp>
#include <string>
#include <vector>

#include "lib/base/text/numbers.h"
#include "lib/base/try.h"
#include "lib/net/http/http_url.h"
#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"
#include "tools/cli/table.h"

namespace dkron::cli {
namespace {

constexpr std::array kNotifyTestOptions{
    kApiAddr,
    Option{"email", Type::String, "", "Recipient of the sample email, instead of mail-from"},
    kFormat};

constexpr Option kNotifyJob{"job", Type::String, "", "Select the notifications of this job"};
constexpr std::array kNotifyListOptions{
    kApiAddr, kFormat, kNotifyJob,
    Option{"limit", Type::Int, "100", "Maximum number of deliveries to show, up to 1000"},
    Option{"state", Type::String, "", "Show only pending or only failed deliveries"}};
constexpr std::array kNotifyEditOptions{
    Option{"all", Type::Bool, "", "Select all notifications that you may change"}, kApiAddr,
    kNotifyJob};

std::uint64_t queue_count(const json::object& object, std::string_view name) {
  return whole_number<std::uint64_t>(text_of(object, name)).value_or(0);
}

void print_deliveries(const json::object& queue, const std::string& state) {
  std::vector<std::vector<std::string>> rows;
  for (const json::value& value : array_in(queue, "deliveries")) {
    if (!value.is_object()) continue;
    const json::object& one = value.get_object();
    rows.push_back({text_of(one, "id"), time_of(one, "created_at"), text_or_dash(one, "job_name"),
                    text_of(one, "event"), text_or_dash(one, "destination"),
                    text_or_dash(one, "target"), text_of(one, "state"), text_of(one, "tries"),
                    time_of(one, "next_try"), text_or_dash(one, "response")});
  }
  if (!rows.empty()) {
    print_line(format_table({"ID", "CREATED", "JOB", "EVENT", "DESTINATION", "TARGET", "STATE",
                             "TRIES", "NEXT TRY", "LAST RESPONSE"},
                            rows));
  }
  const std::uint64_t total = state.empty()
                                  ? queue_count(queue, "pending") + queue_count(queue, "failed")
                                  : queue_count(queue, state);
  print_line(text_of(queue, "pending") + " pending, " + text_of(queue, "failed") + " failed" +
             (rows.size() < total ? "; showing the oldest " + std::to_string(rows.size()) : ""));
  if (const std::uint64_t dropped = queue_count(queue, "dropped"); dropped > 0)
    print_line("A full queue has dropped " + count_text(dropped, "notification") + " so far");
}

Result<int> list_undelivered(const Flags& flags) {
  if (!flags.positional.empty()) return usage_error("expected no arguments; use --job for a job");
  DK_ASSIGN(const bool as_data, wants_json(flags, kNotifyListOptions));
  const auto limit = whole_number<std::uint64_t>(flags.get("limit", kNotifyListOptions));
  if (!limit || *limit == 0 || *limit > 1'000) return usage_error("--limit must be from 1 to 1000");
  const std::string state = flags.get("state", kNotifyListOptions);
  const std::string path = "/v1/notifications?_end=" + std::to_string(*limit) +
                           "&state=" + net::encode_query(state) +
                           "&job=" + net::encode_query(flags.get("job", kNotifyListOptions));
  DK_ASSIGN(const auto body, client_of(flags).call("GET", path));
  DK_ASSIGN(const auto queue, parse(body));
  if (as_data || !queue.is_object()) {
    print_line(formatted(flags, body));
  } else {
    print_deliveries(queue.get_object(), state);
  }
  return 0;
}

Result<int> edit_undelivered(const Flags& flags, const std::string& action,
                             const std::string& report) {
  json::object request;
  if (!flags.positional.empty()) request["ids"] = json::value_from(flags.positional);
  if (flags.has("job")) request["job"] = flags.get("job", kNotifyEditOptions);
  if (flags.is_on("all")) request["all"] = true;
  if (request.size() != 1) return usage_error("expected either IDs, --job or --all");
  DK_ASSIGN(const auto body,
            client_of(flags).call("POST", "/v1/notifications/" + action, json::serialize(request)));
  DK_ASSIGN(const auto result, parse(body));
  if (!result.is_object()) return invalid("the server's response is not a JSON object");
  print_line(report + " " + count_text(queue_count(result.get_object(), "count"), "notification"));
  return 0;
}

Result<int> test_notifications(const Flags& flags) {
  if (flags.positional.size() > 1) return usage_error("expected at most one job name");
  const bool has_job = !flags.positional.empty();
  if (has_job && flags.has("email"))
    return usage_error("--email cannot be combined with a job, whose owner_email is used");
  DK_ASSIGN(const bool as_data, wants_json(flags, kNotifyTestOptions));
  json::object request;
  if (flags.has("email")) request["email"] = flags.get("email", kNotifyTestOptions);
  const std::string base =
      has_job ? "/v1/jobs/" + net::encode_segment(flags.positional.front()) : "/v1";
  DK_ASSIGN(const auto body, client_of(flags).call("POST", base + "/notifications/test",
                                                   json::serialize(request), minutes(3)));
  DK_ASSIGN(const auto results, parse(body));
  if (!results.is_array() || results.get_array().empty())
    return invalid(
        "no destination is configured; set webhook-endpoint and webhook-payload, or mail-host, on "
        "the servers");
  int status = 0;
  std::vector<std::vector<std::string>> rows;
  for (const json::value& value : results.get_array()) {
    if (!value.is_object()) continue;
    const json::object& one = value.get_object();
    if (!is_true(one, "ok")) status = 1;
    rows.push_back({text_of(one, "destination"), text_of(one, "target"),
                    is_true(one, "ok") ? "ok" : "failed", text_of(one, "response")});
  }
  print_line(as_data ? formatted(flags, body)
                     : format_table({"DESTINATION", "TARGET", "RESULT", "RESPONSE"}, rows));
  return status;
}

}  // namespace

Command notify_command() {
  Command group;
  group.name = "notify";
  group.summary = "Test, list and retry notifications";
  group.is_ours = true;
  group.commands = {
      {"discard",
       "Delete pending and failed notifications",
       "Deletes notifications from the queue without sending them.",
       "[ID...]",
       kNotifyEditOptions,
       [](const Flags& flags) { return edit_undelivered(flags, "discard", "Discarded"); },
       {}},
      {"list",
       "List pending and failed deliveries",
       "Lists each destination that a notification has not reached, oldest first.",
       "",
       kNotifyListOptions,
       list_undelivered,
       {}},
      {"retry",
       "Try pending and failed notifications again now",
       "Tries notifications for another day, at the destinations that have not accepted them.",
       "[ID...]",
       kNotifyEditOptions,
       [](const Flags& flags) { return edit_undelivered(flags, "retry", "Retrying"); },
       {}},
      {"test",
       "Send a sample to each destination and show the response",
       "Sends a sample to each destination of the job, or of the server if no job is given.\n"
       "Exits with 1 if a delivery fails or there is no destination.",
       "[JOB]",
       kNotifyTestOptions,
       test_notifications,
       {}},
  };
  for (Command& command : group.commands) {
    if (command.name != "test") command.target_flags = {"job"};
  }
  return group;
}

}  // namespace dkron::cli
