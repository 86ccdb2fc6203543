#include "extensions/executor/remote_driver.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/log.h"

namespace dkron::executor {
namespace {

// Measures an unbroken series of failures.
class FailureSeries {
 public:
  // Returns true for the first failure of a series.
  bool add() {
    if (!is_open_) since_ = system_clock().steady();
    return !std::exchange(is_open_, true);
  }
  void reset() { is_open_ = false; }
  Duration length() const { return system_clock().steady() - since_; }
  Duration backoff() const {
    return std::clamp<Duration>(length() / 2, milliseconds(100), seconds(5));
  }

 private:
  bool is_open_ = false;
  Duration since_{0};
};

}  // namespace

RemoteDriver::RemoteDriver(const RemoteKind& kind, const RunContext& context, RemotePlan plan,
                           Events events)
    : name_(kind.name),
      noun_(kind.noun),
      retry_limit_(kind.retry_limit),
      job_name_(context.job_name),
      spool_path_(context.spool_path),
      spare_path_(context.spare_path),
      keeps_streams_(context.keeps_streams),
      plan_(std::move(plan)),
      events_(std::move(events)),
      has_timeout_(plan_.rules.timeout > Duration(0)) {}

void RemoteDriver::run() {
  RunResult result = launch_and_follow();
  streams_.clear();
  output_.reset();
  result.trailer = warning_;
  events_.finished(std::move(result));
  {
    std::unique_lock lock(mutex_);
    has_changed_.wait(lock, [this] { return requests_.is_released; });
    if (!requests_.is_recorded) return;
    interrupted_ = false;
  }
  has_timeout_ = false;
  clean_up();
}

RunResult RemoteDriver::launch_and_follow() {
  const bool is_adopted = !events_.started;
  if (auto file = process::OutputFile::open(spool_path_, spare_path_, {})) {
    output_ = std::move(*file);
  } else if (is_adopted) {
    warn("cannot open the output file: " + file.error().message);
  } else {
    return {false, "cannot open the output file: " + file.error().message, {}};
  }
  if (is_adopted) return follow();
  auto token = plan_.work->launch(*this);
  if (token) {
    events_.started({.token = std::move(*token)});
    return follow();
  }
  const std::optional<Ending> ending = take_requests().ending;
  if (!ending) return {false, name_ + ": " + token.error().message, {}};
  RunResult result{false, ending->error + " before the " + noun_ + " started", {}};
  if (!throttling_.empty()) result.error += "; it was throttled: " + throttling_;
  result.timed_out = ending->is_timeout;
  return result;
}

RunResult RemoteDriver::follow() {
  FailureSeries failures;
  cloud::Backoff throttling;
  last_error_ = "the " + noun_ + " did not stop in time";
  for (;;) {
    const Requests requests = take_requests();
    if (requests.is_released || requests.has_given_up) return lost(requests.ending);
    const auto exit = step(requests);
    if (exit && *exit) return result_of(**exit, requests.ending);
    if (exit) failures.reset();
    if (exit) throttling = cloud::Backoff();
    if (exit || interrupted_) continue;
    if (exit.error().code == ErrorCode::NotFound) {
      return {false,
              fmt::format("{}: the {} does not exist, so its exit status is unknown: it was "
                          "removed, or the node restarted before it was created",
                          name_, noun_),
              {},
              true};
    }
    last_error_ = exit.error().message;
    if (exit.error().code == ErrorCode::RateLimited) {
      failures.reset();
      if (wait_out(throttling, exit.error()) || interrupted_) continue;
      return lost(requests.ending);
    }
    if (failures.add()) {
      log::warning(name_ + ": Cannot follow a run; retrying",
                   {{"job_name", job_name_}, {"error", last_error_}});
    }
    if (failures.length() >= retry_limit_) return lost(requests.ending);
    pause(failures.backoff());
  }
}

Result<std::optional<RemoteExit>> RemoteDriver::step(const Requests& requests) {
  if (requests.ending && !is_stop_accepted_) {
    const auto stopped = plan_.work->stop(*this);
    is_stop_accepted_ = stopped.has_value();
    // Work that the node is not permitted to stop may still finish in time.
    if (!stopped && stopped.error().code != ErrorCode::Forbidden) return fail(stopped.error());
    if (!stopped) last_error_ = stopped.error().message;
  }
  return plan_.work->follow(*this);
}

RunResult RemoteDriver::result_of(const RemoteExit& exit,
                                  const std::optional<Ending>& ending) const {
  RunResult result;
  if (!exit.has_failed || exit.code != 0) result.exit_code = exit.code;
  // Otherwise the node's own clock is exact, and the service's may differ from it.
  if (!events_.started) result.finished_at = exit.at;
  if (ending && (exit.was_stopped || !exit.code)) {
    result.error = ending->error;
    result.timed_out = ending->is_timeout;
  } else if (exit.was_stopped) {
    result.error = "canceled: the node stopped the " + noun_ + " before it restarted";
  } else if (!result.exit_code) {
    result.error = name_ + ": " + exit.reason;
    result.lost = exit.is_lost;
  } else if (!exit.has_failed && plan_.rules.success_codes.contains(*result.exit_code)) {
    result.success = true;
  } else {
    result.error = fmt::format("exit status {}{}{}", *result.exit_code,
                               exit.reason.empty() ? "" : ": ", exit.reason);
  }
  return result;
}

RunResult RemoteDriver::lost(const std::optional<Ending>& ending) const {
  return {false,
          fmt::format("{}: {}; the {} may still be running", ending ? ending->error : name_,
                      last_error_, noun_),
          {},
          true};
}

void RemoteDriver::clean_up() {
  FailureSeries failures;
  for (;;) {
    const auto removed = plan_.work->clean_up(*this);
    if (removed) return;
    failures.add();
    if (removed.error().code == ErrorCode::Forbidden || failures.length() >= retry_limit_) {
      log::warning(name_ + ": Cannot clean up after a run",
                   {{"job_name", job_name_}, {"error", removed.error()}});
      return;
    }
    pause(failures.backoff());
  }
}

bool RemoteDriver::request_stop(Ending ending) {
  {
    const std::lock_guard lock(mutex_);
    if (requests_.ending) return false;
  }
  change_requests([&ending](Requests& requests) { requests.ending = std::move(ending); });
  return true;
}

void RemoteDriver::give_up() {
  change_requests([](Requests& requests) { requests.has_given_up = true; });
}

void RemoteDriver::release(bool is_recorded) {
  change_requests([is_recorded](Requests& requests) {
    requests.is_released = true;
    requests.is_recorded = is_recorded;
  });
}

void RemoteDriver::change_requests(const std::function<void(Requests&)>& change) {
  const std::lock_guard lock(mutex_);
  change(requests_);
  interrupted_ = true;
  has_changed_.notify_all();
}

RemoteDriver::Requests RemoteDriver::take_requests() {
  const std::lock_guard lock(mutex_);
  interrupted_ = false;
  return requests_;
}

bool RemoteDriver::pause(Duration time) {
  std::unique_lock lock(mutex_);
  return !has_changed_.wait_for(lock, time, [this] { return interrupted_.load(); });
}

bool RemoteDriver::wait_out(cloud::Backoff& backoff, const Error& error) {
  throttling_ = error.message;
  const Duration wait = backoff.next();
  return (has_timeout_ || backoff.total() <= kThrottlingLimit) && pause(wait);
}

void RemoteDriver::begin_output(const std::vector<std::string>& secrets) {
  streams_.clear();
  if (output_) output_->rewind(process::mask_patterns(secrets));
}

void RemoteDriver::write(std::string_view output) {
  if (output_) output_->write(output);
}

void RemoteDriver::write_stream(process::StreamKind stream, std::string_view output) {
  if (!keeps_streams_) return;
  if (!streams_.contains(stream)) {
    auto file = process::OutputFile::open(process::stream_path(spool_path_, stream), {}, {});
    if (!file) return warn("cannot open the output file: " + file.error().message);
    file->rewind({});
    streams_.emplace(stream, std::move(*file));
  }
  streams_.at(stream).write(output);
}

void RemoteDriver::end_output() {
  for (auto& [stream, file] : streams_) file.truncate();
  if (!output_) return;
  output_->finish();
  output_->truncate();
}

void RemoteDriver::warn(std::string_view text) {
  warning_ = std::string("Warning: ").append(text);
}

}  // namespace dkron::executor
