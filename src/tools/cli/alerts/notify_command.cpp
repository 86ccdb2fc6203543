// `dkron notify`: tests the destinations of notifications, and manages undelivered ones.
#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <string>
#include <vector>

#include "lib/base/text/numbers.h"
#include "lib/base/try.h"
#include "lib/net/http/http_url.h"
#include "tools/cli/alerts/notify_commands.h"
#include "tools/cli/api_command.h"
#include "tools/cli/commands.h"
#include "tools/cli/output/columns.h"

namespace dkron::cli {
namespace {

constexpr std::array kNotifyTestOptions{
    kApiAddr, Option{"destination", Type::String, "", "Test only this destination"},
    Option{"email", Type::String, "", "Recipient of the sample email, instead of mail-from"}};

constexpr Option kNotifyJob{"job", Type::String, "", "Select the notifications of this job"};
constexpr std::array kNotifyListOptions{
    kApiAddr, kNotifyJob,
    Option{"limit", Type::Int, "100", "Maximum number of deliveries to show, up to 1000"},
    Option{"state", Type::String, "", "Show only pending or only failed deliveries"}};
constexpr std::array kNotifyEditOptions{
    Option{"all", Type::Bool, "", "Select all notifications that you may change"}, kApiAddr,
    kNotifyJob};

std::uint64_t queue_count(const json::object& object, std::string_view name) {
  return whole_number<std::uint64_t>(text_of(object, name)).value_or(0);
}

constexpr Column kDeliveryColumns[] = {{"ID", "id"},
                                       {"CREATED", "created_at", time_of},
                                       {"JOB", "job_name", text_or_dash},
                                       {"EVENT", "event"},
                                       {"DESTINATION", "destination", text_or_dash},
                                       {"TARGET", "target", text_or_dash},
                                       {"STATE", "state"},
                                       {"TRIES", "tries"},
                                       {"NEXT TRY", "next_try", time_of},
                                       {"LAST RESPONSE", "response", text_or_dash}};
constexpr Table kDeliveryTable{"NotificationQueue", kDeliveryColumns, "id", "deliveries"};

std::string sample_result_cell(const json::object& sample, std::string_view field) {
  return is_true(sample, field) ? "ok" : "failed";
}

constexpr Column kSampleColumns[] = {{"DESTINATION", "destination"},
                                     {"TARGET", "target"},
                                     {"RESULT", "ok", sample_result_cell},
                                     {"RESPONSE", "response"}};
constexpr Table kSampleTable{"NotificationResult", kSampleColumns};

std::string queue_totals(const json::object& queue, const std::string& state, std::size_t shown) {
  const std::uint64_t total = state.empty()
                                  ? queue_count(queue, "pending") + queue_count(queue, "failed")
                                  : queue_count(queue, state);
  std::string text = text_of(queue, "pending") + " pending, " + text_of(queue, "failed") +
                     " failed" +
                     (shown < total ? "; showing the oldest " + std::to_string(shown) : "");
  if (const std::uint64_t dropped = queue_count(queue, "dropped"); dropped > 0)
    text += "\nA full queue has dropped " + count_text(dropped, "notification") + " so far";
  return text;
}

Result<Reply> list_undelivered(const Flags& flags) {
  const auto limit = whole_number<std::uint64_t>(flags.get("limit", kNotifyListOptions));
  if (!limit || *limit == 0 || *limit > 1'000) return usage_error("--limit must be from 1 to 1000");
  const std::string state = flags.get("state", kNotifyListOptions);
  const std::string path = "/v1/notifications?_end=" + std::to_string(*limit) +
                           "&state=" + net::encode_query(state) +
                           "&job=" + net::encode_query(flags.get("job", kNotifyListOptions));
  DK_ASSIGN(const auto body, client_of(flags).call("GET", path));
  DK_ASSIGN(const auto queue, parse(body));
  if (!queue.is_object()) return Reply{.body = body, .text = body, .omits_table = true};
  const std::size_t shown = rows_in(kDeliveryTable, queue).size();
  return Reply{.data = queue,
               .body = body,
               .text = queue_totals(queue.get_object(), state, shown),
               .omits_table = shown == 0};
}

Result<Reply> edit_undelivered(const Flags& flags, const std::string& action,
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
  return Reply{
      .body = body,
      .text = report + " " + count_text(queue_count(result.get_object(), "count"), "notification")};
}

Result<Reply> test_notifications(const Flags& flags) {
  const bool has_job = !flags.positional.empty();
  if (has_job && flags.has("email"))
    return usage_error("--email cannot be combined with a job, whose owner_email is used");
  if (flags.has("destination") && (has_job || flags.has("email")))
    return usage_error("--destination cannot be combined with a job or --email");
  json::object request;
  if (flags.has("email")) request["email"] = flags.get("email", kNotifyTestOptions);
  const std::string base =
      has_job ? "/v1/jobs/" + net::encode_segment(flags.positional.front()) : "/v1";
  const std::string path =
      flags.has("destination")
          ? destination_path(flags.get("destination", kNotifyTestOptions)) + "/test"
          : base + "/notifications/test";
  DK_ASSIGN(const auto body,
            client_of(flags).call("POST", path, json::serialize(request), minutes(3)));
  DK_ASSIGN(const auto results, parse(body));
  if (!results.is_array() || results.get_array().empty())
    return invalid(
        "no destination is configured, so a failure notifies nobody; add one with `dkron notify "
        "add NAME URL`");
  const bool has_failure = std::ranges::any_of(results.get_array(), [](const json::value& one) {
    return one.is_object() && !is_true(one.get_object(), "ok");
  });
  return Reply{
      .data = results, .body = body, .status = has_failure ? 1 : 0, .table = &kSampleTable};
}

}  // namespace

Command notify_command() {
  Command group;
  group.name = "notify";
  group.summary = "Set up, test and silence alerts";
  group.is_ours = true;
  group.commands = {
      {"discard",
       "Delete pending and failed notifications",
       "Deletes notifications from the queue without sending them.",
       "[ID...]",
       kNotifyEditOptions,
       [](const Flags& flags) { return edit_undelivered(flags, "discard", "Discarded"); },
       {}},
      {"list", "List pending and failed deliveries",
       "Lists each destination that a notification has not reached, oldest first.", "",
       kNotifyListOptions, list_undelivered, list_of(kDeliveryTable)},
      {"retry",
       "Try pending and failed notifications again now",
       "Tries notifications for another day, at the destinations that have not accepted them.",
       "[ID...]",
       kNotifyEditOptions,
       [](const Flags& flags) { return edit_undelivered(flags, "retry", "Retrying"); },
       {}},
      {"test", "Send a sample to each destination and show the response",
       "Sends a sample to each destination of the job, or of the server if no job is given.\n"
       "Exits with 1 if a delivery fails, or if a failure of the job would notify nobody.",
       "[JOB]", kNotifyTestOptions, test_notifications, summary_with(kSampleTable)},
  };
  for (Command& command : group.commands) {
    if (command.name != "test") command.target_flags = {"job"};
  }
  std::ranges::move(destination_commands(), std::back_inserter(group.commands));
  std::ranges::move(silence_commands(), std::back_inserter(group.commands));
  std::ranges::sort(group.commands, {}, &Command::name);
  return group;
}

}  // namespace dkron::cli
