// `dkron job cancel`.
#include <unistd.h>

#include <array>
#include <boost/json.hpp>

#include "lib/base/assert.h"
#include "lib/base/try.h"
#include "tools/cli/api_addresses.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_support.h"

namespace dkron::cli {
namespace {

constexpr std::array kCancelOptions{
    kApiAddr, Option{"all", Type::Bool, "", "Cancel the runs of all jobs"},
    Option{"node", Type::String, "", "Cancel only the runs on this node"}, kWhere,
    Option{"yes", Type::Bool, "", "With --all, do not ask for confirmation on a terminal"}};

std::string user_name() {
  const char* name = ::getlogin();
  return name != nullptr ? name : "uid " + std::to_string(::getuid());
}

Result<json::object> post_cancel(const Flags& flags, const std::string& path,
                                 const std::string& filters) {
  DK_ASSIGN(const auto response,
            client_of(flags).ask("POST", path + "?by=" + net::encode_query(user_name()) + filters));
  print_warning_of(response);
  if (!ApiClient::is_success(response)) return ApiClient::failure(response);
  return object_from(response.body);
}

// A count in a response, with its noun: "1 run", "2 runs".
std::string count_in(const json::object& response, std::string_view field, std::string_view noun) {
  const std::string count = text_of(response, field);
  return count + " " + std::string(noun) + (count == "1" ? "" : "s");
}

Result<Reply> cancel_selected(const Flags& flags) {
  DK_ASSIGN(std::string filters, where_query(flags));
  if (flags.has("all")) filters += "&all=" + flags.get("all", kCancelOptions);
  if (flags.has("node")) filters += "&node=" + net::encode_query(flags.get("node", kCancelOptions));
  DK_ASSERT(!filters.empty());
  // Scripts have always canceled without --yes.
  if (flags.is_on("all") && !flags.is_on("yes") && ::isatty(STDIN_FILENO) == 1 &&
      ::isatty(STDERR_FILENO) == 1) {
    DK_TRY(confirm_bulk("cancel the runs of all jobs" +
                        (flags.has("node") ? " on node " + flags.get("node", {}) : "") + " at " +
                        without_credentials(client_of(flags).base_url())));
  }
  const auto answer = post_cancel(flags, "/v1/busy/cancel", filters);
  if (!answer) return fail(answer.error());
  return Reply{.data = *answer,
               .text = "canceling " + count_in(*answer, "cancelled", "run") + " of " +
                       count_in(*answer, "jobs", "job")};
}

}  // namespace

std::span<const Option> cancel_options() {
  return kCancelOptions;
}

Result<Reply> cancel_runs(const Flags& flags) {
  if (flags.positional.empty()) return cancel_selected(flags);
  for (const char* name : {"all", "node", "where"}) {
    if (flags.has(name))
      return usage_error(std::string("--") + name + " cannot be used with a job name");
  }
  std::string path = job_path(flags.positional[0]);
  if (flags.positional.size() == 2)
    path += "/executions/" + net::encode_segment(flags.positional[1]);
  const auto answer = post_cancel(flags, path + "/cancel", "");
  if (!answer) return fail(answer.error());
  return Reply{.data = *answer,
               .text = "canceling " + count_in(*answer, "cancelled", "run") + " of job " +
                       flags.positional[0]};
}

}  // namespace dkron::cli
