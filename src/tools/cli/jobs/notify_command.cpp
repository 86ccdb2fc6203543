// `dkron notify test`: sends a sample to each destination of notifications.
#include <array>
#include <boost/json.hpp>
#include <string>
#include <vector>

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
  group.summary = "Test notifications";
  group.is_ours = true;
  group.commands = {
      {"test",
       "Send a sample to each destination and show the response",
       "Sends a sample to each destination of the job, or of the server if no job is given.\n"
       "Exits with 1 if a delivery fails or there is no destination.",
       "[JOB]",
       kNotifyTestOptions,
       test_notifications,
       {}},
  };
  return group;
}

}  // namespace dkron::cli
