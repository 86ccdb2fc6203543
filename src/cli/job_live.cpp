// `dkron job cancel` and `dkron job logs`: runs while they last.
#include <unistd.h>

#include <array>
#include <boost/json.hpp>
#include <cstdio>

#include "cli/job_support.h"

namespace dkron::cli {
namespace {

constexpr std::array kLogsOptions{
    kApiAddr, Option{"follow", Type::Bool, "",
                     "Stream output until the attempt ends, and exit with status 1 if it fails"}};

constexpr std::array kCancelOptions{
    kApiAddr, Option{"all", Type::Bool, "", "Cancel the runs of all jobs"},
    Option{"node", Type::String, "", "Cancel only the runs on this node"},
    Option{"where", Type::String, "",
           "Select jobs with a filter of GET /v1/jobs.\n"
           "For example, use owner=ops or metadata[team]=web. Can be repeated."}};

// Of what was printed last, to find where the record goes on.
constexpr std::size_t kRememberedBytes = 256;

std::string user_name() {
  const char* name = ::getlogin();
  return name != nullptr ? name : "uid " + std::to_string(::getuid());
}

// The path of the execution that was named behind the job, else of the newest one.
Result<std::string> execution_path(const ApiClient& client, const Flags& flags) {
  if (flags.positional.empty() || flags.positional.size() > 2)
    return usage_error("expected a job name and an optional execution ID");
  const std::string path = job_path(flags.positional[0]) + "/executions";
  if (flags.positional.size() == 2) return path + "/" + net::encode_segment(flags.positional[1]);
  const std::string newest = path + "?_start=0&_end=1&output_size_limit=0";
  // A follower may not know of it yet; without a leader what this server knows is the best there
  // is.
  auto body = client.call("GET", newest + "&consistent=true");
  if (!body) body = client.call("GET", newest);
  if (!body) return fail(body.error());
  const auto list = parse(*body);
  if (!list || !list->is_array())
    return fail(ErrorCode::Corrupt, "the server's response is not a list");
  if (list->get_array().empty())
    return fail(ErrorCode::NotFound, "job " + flags.positional[0] + " has not run yet");
  return path + "/" + net::encode_segment(text_of(list->get_array()[0].as_object(), "id"));
}

// Takes server-sent events as their bytes come.
class Follower {
 public:
  bool take(std::string_view bytes) {
    rest_ += bytes;
    std::size_t end = 0;
    while ((end = rest_.find('\n')) != std::string::npos) {
      const std::string line = rest_.substr(0, end);
      rest_.erase(0, end + 1);
      if (line.starts_with("event: ")) event_ = line.substr(7);
      if (line.starts_with("data: ")) take_event(line.substr(6));
    }
    return true;
  }
  int status() const { return status_; }
  bool has_ended() const { return has_ended_; }

 private:
  void take_event(const std::string& data) {
    const auto value = parse(data);
    if (!value || !value->is_object()) return;
    if (event_ == "output") show(text_of(value->get_object(), "text"));
    if (event_ != "end") return;
    has_ended_ = true;
    const std::string output = text_of(value->get_object(), "output");
    const std::size_t known = last_.empty() ? 0 : output.rfind(last_);
    show(known == std::string::npos ? "\n" + output : output.substr(known + last_.size()));
    status_ = is_true(value->get_object(), "success") ? 0 : 1;
  }
  void show(const std::string& text) {
    print(text);
    std::fflush(stdout);  // Who follows through a pipe waits for it.
    last_ += text;
    if (last_.size() > kRememberedBytes) last_.erase(0, last_.size() - kRememberedBytes);
  }

  std::string rest_;
  std::string event_;
  std::string last_;
  int status_ = 0;
  bool has_ended_ = false;
};

}  // namespace

std::span<const Option> logs_options() {
  return kLogsOptions;
}

Result<int> show_logs(const Flags& flags) {
  const ApiClient client = client_of(flags);
  const auto path = execution_path(client, flags);
  if (!path) return fail(path.error());
  if (!config::read_bool(flags.get("follow", kLogsOptions))) {
    const auto shown = client.download(*path + "/output", [](std::string_view bytes) {
      print(std::string(bytes));
      return true;
    });
    if (!shown) return fail(shown.error());
    return 0;
  }
  Follower follower;
  const auto followed = client.download(*path + "/output?follow=true",
                                        [&follower](auto bytes) { return follower.take(bytes); });
  if (!followed) return fail(followed.error());
  if (!follower.has_ended())
    return fail(ErrorCode::Unavailable, "the connection closed before the attempt finished");
  return follower.status();
}

std::span<const Option> cancel_options() {
  return kCancelOptions;
}

namespace {

Result<json::object> post_cancel(const Flags& flags, const std::string& path,
                                 const std::string& filters) {
  const auto body =
      client_of(flags).call("POST", path + "?by=" + net::encode_query(user_name()) + filters);
  if (!body) return fail(body.error());
  auto answer = parse(*body);
  if (!answer || !answer->is_object())
    return fail(ErrorCode::Corrupt, "the server's response is not a JSON object");
  return std::move(answer->get_object());
}

// A count in a response, with its noun: "1 run", "2 runs".
std::string count_in(const json::object& response, std::string_view field, std::string_view noun) {
  const std::string count = text_of(response, field);
  return count + " " + std::string(noun) + (count == "1" ? "" : "s");
}

Result<int> cancel_selected(const Flags& flags) {
  std::string filters;
  if (flags.has("all")) filters += "&all=" + flags.get("all", kCancelOptions);
  if (flags.has("node")) filters += "&node=" + net::encode_query(flags.get("node", kCancelOptions));
  if (const auto given = flags.given.find("where"); given != flags.given.end()) {
    for (const std::string& filter : given->second) {
      const std::size_t sign = filter.find('=');
      if (sign == filter.npos) return usage_error("--where must be NAME=VALUE");
      filters += "&" + net::encode_query(filter.substr(0, sign)) + "=" +
                 net::encode_query(filter.substr(sign + 1));
    }
  }
  if (filters.empty()) return usage_error("expected a job name, --where, --node or --all");
  const auto answer = post_cancel(flags, "/v1/busy/cancel", filters);
  if (!answer) return fail(answer.error());
  print_line("cancelling " + count_in(*answer, "cancelled", "run") + " of " +
             count_in(*answer, "jobs", "job"));
  return 0;
}

}  // namespace

Result<int> cancel_runs(const Flags& flags) {
  if (flags.positional.empty()) return cancel_selected(flags);
  if (flags.positional.size() > 2)
    return usage_error("expected a job name and an optional execution ID");
  for (const char* name : {"all", "node", "where"}) {
    if (flags.has(name))
      return usage_error(std::string("--") + name + " cannot be used with a job name");
  }
  std::string path = job_path(flags.positional[0]);
  if (flags.positional.size() == 2)
    path += "/executions/" + net::encode_segment(flags.positional[1]);
  const auto answer = post_cancel(flags, path + "/cancel", "");
  if (!answer) return fail(answer.error());
  print_line("cancelling " + count_in(*answer, "cancelled", "run") + " of job " +
             flags.positional[0]);
  return 0;
}

}  // namespace dkron::cli
