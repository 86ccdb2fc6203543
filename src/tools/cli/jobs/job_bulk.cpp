// `dkron job enable`, `disable`, `run` and `delete` with a filter instead of names.
#include <fmt/format.h>
#include <unistd.h>

#include <array>
#include <boost/json.hpp>
#include <cstdio>
#include <iostream>
#include <memory>
#include <utility>

#include "lib/base/text/numbers.h"
#include "lib/base/try.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_support.h"

namespace dkron::cli {
namespace {

constexpr std::array kBulkOptions{
    kWhere, Option{"all", Type::Bool, "", "Select all jobs"},
    Option{"dry-run", Type::Bool, "", "Only count the jobs that --where or --all selects"},
    Option{"yes", Type::Bool, "", "With --where or --all, do not ask for confirmation"},
    Option{"cursor", Type::String, "",
           "Continue where an earlier command with --where or --all stopped"}};

std::uint64_t bulk_count(const json::object& response, std::string_view field) {
  return whole_number(text_of(response, field)).value_or(0);
}

Result<json::object> post_bulk(const ApiClient& client, const std::string& path,
                               const std::string& cursor) {
  DK_ASSIGN(const auto response,
            client.ask("POST", path + "&cursor=" + net::encode_query(cursor), {}, minutes(1)));
  // Conflict: the server has refused the request as a whole.
  if (!ApiClient::is_success(response))
    return ApiClient::failure(response,
                              response.status < 500 ? ErrorCode::Conflict : ErrorCode::Io);
  if (path.ends_with("&dry_run=true")) print_warning_of(response);
  return object_from(response.body);
}

void print_bulk_selection(const json::object& preview) {
  const std::uint64_t matched = bulk_count(preview, "matched");
  const json::array& sample = array_in(preview, "sample");
  print_line(count_text(matched, "job") + (matched == 1 ? " matches" : " match"));
  for (const json::value& name : sample) {
    if (name.is_string()) print_line(std::string("  ") + name.get_string().c_str());
  }
  if (matched > sample.size()) print_line(fmt::format("  and {} more", matched - sample.size()));
  std::fflush(stdout);
}

json::object bulk_result(std::uint64_t succeeded, std::uint64_t unchanged, std::uint64_t failed,
                         std::uint64_t unknown, const std::string& cursor) {
  return {{"succeeded", succeeded},
          {"unchanged", unchanged},
          {"failed", failed},
          {"unknown", unknown},
          {"cursor", cursor}};
}

// `condition` applies to the first request.
Result<Reply> send_bulk_requests(const ApiClient& client, const std::string& action,
                                 const std::string& path, std::string cursor,
                                 std::string condition) {
  std::uint64_t succeeded = 0, unchanged = 0, failed = 0, unknown = 0;
  std::string stopped;
  ErrorDetail detail{};
  do {
    const auto part = post_bulk(client, path + std::exchange(condition, ""), cursor);
    if (!part) {
      stopped = part.error().message;
      detail = part.error().detail;
      if (part.error().code != ErrorCode::Conflict)
        stopped +=
            "\nThe last request may have reached up to 1000 jobs that are not counted above.";
      break;
    }
    succeeded += bulk_count(*part, "succeeded");
    unchanged += bulk_count(*part, "unchanged");
    failed += bulk_count(*part, "failed");
    unknown += bulk_count(*part, "unknown");
    for (const json::value& value : array_in(*part, "errors")) {
      if (const json::object* error = value.if_object())
        print_notes("error: ", {"job " + text_of(*error, "job") + ": " + text_of(*error, "error")});
    }
    cursor = text_of(*part, "cursor");
    if (const std::string why = text_of(*part, "stopped"); !why.empty() && !cursor.empty())
      stopped = fmt::format("stopped with {} left: {}",
                            count_text(bulk_count(*part, "remaining"), "job"), why);
  } while (!cursor.empty() && stopped.empty());

  print_line(fmt::format("{} {}, {} unchanged, {} failed{}", count_text(succeeded, "job"),
                         action == "run" ? "started" : action + "d", unchanged, failed,
                         unknown == 0 ? "" : fmt::format(", {} with an unknown outcome", unknown)));
  Reply reply{.data = bulk_result(succeeded, unchanged, failed, unknown, cursor),
              .status = failed + unknown == 0 ? 0 : 1};
  if (stopped.empty()) return reply;
  // The other actions are harmless to repeat from the start, which also covers the failed jobs.
  const bool needs_cursor = action == "run" && !cursor.empty();
  reply.error = Error{ErrorCode::Io,
                      stopped + "\nTo continue, run the command again" +
                          (needs_cursor ? " with --cursor " + cursor : ""),
                      detail};
  return reply;
}

Result<Reply> change_jobs_by_filter(const Flags& flags, const std::string& action) {
  for (const char* name : {"env", "wait", "job-only", "quiet"}) {
    if (flags.has(name)) return usage_error(fmt::format("--{} needs a job name", name));
  }
  DK_ASSIGN(const std::string filters, where_query(flags));
  const std::string path = fmt::format("/v1/bulk/jobs/{}?all={}{}{}", action, flags.is_on("all"),
                                       filters, concurrency_query(flags));
  const std::string cursor = flags.get("cursor", kBulkOptions);
  const ApiClient client = client_of(flags);
  DK_ASSIGN(const auto preview, post_bulk(client, path + "&dry_run=true", cursor));
  print_bulk_selection(preview);
  const std::uint64_t matched = bulk_count(preview, "matched");
  if (flags.is_on("dry-run")) return Reply{.data = preview};
  if (matched == 0) return Reply{.data = bulk_result(0, 0, 0, 0, "")};
  if (flags.is_on("yes")) return send_bulk_requests(client, action, path, cursor, "");
  DK_TRY(confirm_bulk(action + " " + count_text(matched, "job")));
  return send_bulk_requests(client, action, path, cursor, "&expect=" + std::to_string(matched));
}

}  // namespace

Result<void> confirm_bulk(const std::string& what) {
  if (::isatty(STDIN_FILENO) == 0) return invalid("nothing was changed; add --yes to " + what);
  std::cerr << "Type yes to " << what << ": ";
  std::string answer;
  if (std::getline(std::cin, answer) && answer == "yes") return {};
  return invalid("nothing was changed");
}

Command with_job_filters(Command command) {
  const auto options =
      std::make_shared<std::vector<Option>>(kBulkOptions.begin(), kBulkOptions.end());
  for (const Option& option : command.options) options->push_back(option);
  command.options = *options;  // `run` keeps them alive.
  command.description = command.summary +
                        ". With --where or --all instead of NAME, shows how many jobs match,\n"
                        "and asks for confirmation.";
  command.operands.alternatives = {"where", "all"};
  command.rules.push_back({"all", FlagRule::Kind::Excludes, "where"});
  command.run = [options, action = command.name,
                 by_name = std::move(command.run)](const Flags& flags) -> Result<Reply> {
    if (flags.positional.empty()) return change_jobs_by_filter(flags, action);
    for (const Option& option : kBulkOptions) {
      if (flags.has(option.name))
        return usage_error(fmt::format("--{} cannot be used with a job name", option.name));
    }
    return by_name(flags);
  };
  return command;
}

}  // namespace dkron::cli
