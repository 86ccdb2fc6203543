// `dkron job logs`.
#include <array>
#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <optional>
#include <utility>

#include "domain/model/unicode.h"
#include "lib/base/try.h"
#include "tools/cli/jobs/job_support.h"

namespace dkron::cli {
namespace {

constexpr std::array kLogsOptions{
    kApiAddr,
    Option{"follow", Type::Bool, "",
           "Stream output until the attempt ends, and exit with status 1 if it fails"},
    Option{"tail", Type::Int, "",
           "Show only this many of the last lines. By default, all are shown."}};

// Of the output that was received last, to find where the stored output continues.
constexpr std::size_t kRememberedBytes = 256;

// The path of the execution that was named behind the job, else of the newest one.
Result<std::string> execution_path(const ApiClient& client, const Flags& flags) {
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

std::string last_lines(const std::string& text, std::int64_t count) {
  std::size_t start = text.size();
  for (; count > 0 && start > 0; --count) start = start < 2 ? 0 : text.rfind('\n', start - 2) + 1;
  return text.substr(start);
}

// Of the output that exists when the command starts, only the last lines are shown.
struct Tail {
  std::int64_t lines = 0;
  std::size_t existing_bytes = 0;
};

using OutputSink = std::function<void(const std::string&)>;

void print_at_once(const std::string& text) {
  print(text);
  std::fflush(stdout);  // The reader of a pipe is waiting for it.
}

// Passes on the output that arrives in server-sent events.
class OutputFollower {
 public:
  OutputFollower(std::optional<Tail> tail, OutputSink sink) : tail_(tail), sink_(std::move(sink)) {}

  Result<bool> follow(const ApiClient& client, const std::string& path) {
    DK_TRY(client.download(path + "/output?follow=true", [this](std::string_view bytes) {
      take(bytes);
      return true;
    }));
    if (success_) return *success_;
    return fail(ErrorCode::Unavailable, "the connection closed before the attempt finished");
  }
  bool is_within_line() const { return !last_.empty() && last_.back() != '\n'; }

 private:
  void take(std::string_view bytes) {
    rest_ += bytes;
    std::size_t end = 0;
    while ((end = rest_.find('\n')) != std::string::npos) {
      const std::string line = rest_.substr(0, end);
      rest_.erase(0, end + 1);
      if (line.starts_with("event: ")) event_ = line.substr(7);
      if (line.starts_with("data: ")) take_event(line.substr(6));
    }
  }
  void take_event(const std::string& data) {
    const auto event = object_from(data);
    if (!event) return;
    if (event_ == "output") show(text_of(*event, "text"));
    if (event_ != "end") return;
    success_ = is_true(*event, "success");
    const std::string output = text_of(*event, "output");
    const std::size_t known = last_.empty() ? 0 : output.rfind(last_);
    show(known == std::string::npos ? "\n" + output : output.substr(known + last_.size()));
  }
  void show(const std::string& text) {
    last_ += text;
    if (last_.size() > kRememberedBytes) last_.erase(0, last_.size() - kRememberedBytes);
    unprinted_ += text;
    if (tail_) {
      if (unprinted_.size() < tail_->existing_bytes && !success_) return;
      const std::string existing = unprinted_.substr(0, tail_->existing_bytes);
      unprinted_.replace(0, existing.size(), last_lines(existing, tail_->lines));
      tail_.reset();
    }
    sink_(std::exchange(unprinted_, {}));
  }

  std::optional<Tail> tail_;
  OutputSink sink_;
  std::string rest_;
  std::string event_;
  std::string last_;
  std::string unprinted_;
  std::optional<bool> success_;  // Set at the end.
};

Result<Reply> show_logs(const Flags& flags) {
  const std::int64_t lines = config::read_int(flags.get("tail", kLogsOptions));
  if (lines < 0) return usage_error("--tail must not be negative");
  const ApiClient client = client_of(flags);
  DK_ASSIGN(const auto path, execution_path(client, flags));
  const bool follows = config::read_bool(flags.get("follow", kLogsOptions));
  const bool has_tail = flags.has("tail");
  std::string collected;
  OutputSink sink = print_at_once;
  if (!shows_text(flags)) sink = [&collected](const std::string& text) { collected += text; };
  std::string existing;
  if (has_tail || !follows) {
    DK_TRY(client.download(path + "/output", [&](std::string_view bytes) {
      existing += bytes;
      if (!has_tail) sink(std::exchange(existing, {}));
      return true;
    }));
  }
  json::object data{{"job", flags.positional.front()}};
  bool has_failed = false;
  if (follows) {
    OutputFollower follower(has_tail ? std::optional(Tail{lines, existing.size()}) : std::nullopt,
                            sink);
    DK_ASSIGN(const bool success, follower.follow(client, path));
    data["success"] = success;
    has_failed = !success;
  } else {
    sink(last_lines(existing, lines));
  }
  data["output"] = model::to_valid_utf8(collected);
  return Reply{.data = std::move(data), .status = has_failed ? 1 : 0};
}

}  // namespace

Result<void> print_output_until_end(const ApiClient& client, const std::string& path) {
  OutputFollower follower(std::nullopt, print_at_once);
  const auto followed = follower.follow(client, path);
  if (follower.is_within_line()) print("\n");
  return followed.transform([](bool) {});
}

Command job_logs_command() {
  return {
      .name = "logs",
      .summary = "Show the output of a run",
      .description =
          "Shows the output of the job's last attempt in a run or a pipeline run, by default the\n"
          "latest. RUN is the number in the column RUN, an execution's ID, or $DKRON_RUN_ID, "
          "which\n"
          "makes NAME optional.",
      .operands = {"NAME [RUN]", "expected a job name and an optional run"},
      .options = kLogsOptions,
      .run = show_logs,
      .commands = {},
      .short_flags = {{"-f", "--follow"}, {"-n", "--tail"}}};
}

}  // namespace dkron::cli
