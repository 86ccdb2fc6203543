#include "extensions/plugin/supervisor.h"

#include <algorithm>
#include <utility>

#include "lib/base/clock.h"

namespace dkron::plugin {
namespace {

// A lost connection is usually followed by the exit of the process.
constexpr Duration kExitWait = seconds(1);
// Replies that were sent just before the exit may still be on their way.
constexpr Duration kLastReplyWait = milliseconds(50);

}  // namespace

Supervisor::Supervisor(net::Loop& loop, PluginFile file, std::function<void(const Status&)> publish)
    : loop_(loop),
      file_(std::move(file)),
      publish_(std::move(publish)),
      log_(file_.id()),
      timer_(loop.make_timer()) {}

void Supervisor::call(CallId id, Call call) {
  if (status_.state == Status::State::Down && backoff_ > kFirstBackoff)
    return call.done(fail(ErrorCode::Unavailable, about("is down: it " + status_.last_error)));
  if (calls_.size() >= kCallLimit) {
    return call.done(
        fail(ErrorCode::Overloaded, about("already has " + std::to_string(kCallLimit) + " calls")));
  }
  log_.mask(call.mask_patterns);
  Pending& pending = calls_[id];
  pending.call = std::move(call);
  if (const Duration timeout = pending.call.timeout; timeout > Duration(0)) {
    pending.timer = loop_.make_timer();
    pending.timer->start(timeout, [this, id, timeout] {
      cancel(id, {ErrorCode::Timeout, about("timed out after " + format_duration(timeout))});
    });
  }
  if (phase_ == Phase::Running) send(id);
  if (phase_ == Phase::Idle) start_process();
}

void Supervisor::cancel(CallId id, const Error& reason) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return;
  if (found->second.is_sent) {
    session_->abandon(id);
    has_abandoned_calls_ = true;
    kill_if_only_abandoned_calls_remain(id);
  }
  finish(id, fail(reason));
}

void Supervisor::stop() {
  const bool is_running = phase_ == Phase::Running;
  phase_ = Phase::Stopping;
  while (!calls_.empty())
    finish(calls_.begin()->first, fail(ErrorCode::Unavailable, about("stopped with the agent")));
  if (is_running) session_->quit();
  timer_->start(is_running ? kQuitTimeout : Duration(0), [this] { loop_.stop(); });
}

void Supervisor::start_process() {
  phase_ = Phase::Starting;
  started_at_ = system_clock().steady();
  child_.emplace(loop_, log_,
                 Child::Events{std::bind_front(&Supervisor::on_first_line, this),
                               std::bind_front(&Supervisor::on_exit, this)});
  if (const auto started = child_->start(file_.path, file_.working_directory); !started)
    return end_after(Duration(0), "could not start: " + started.error().message);
  status_.pid = child_->pid();
  set_state(status_.state == Status::State::Down ? status_.state : Status::State::Starting);
  timer_->start(kStartTimeout, [this] {
    end_after(Duration(0), "did not start within " + format_duration(kStartTimeout));
  });
}

void Supervisor::on_first_line(const std::string& line) {
  if (phase_ != Phase::Starting) return;
  const auto endpoint = parse_handshake(line, file_.kind);
  auto connection = endpoint.and_then(connect_to);
  if (!connection) return end_after(Duration(0), "could not start: " + connection.error().message);
  // Older versions of go-plugin put their socket in /tmp, where a killed plugin would leave it.
  const Path socket = endpoint->address;
  std::error_code ignored;
  if (socket.filename().string().starts_with("plugin") &&
      std::filesystem::is_socket(socket, ignored))
    std::filesystem::remove(socket, ignored);

  const auto on_output = [this](CallId id, std::string_view bytes) {
    if (const auto found = calls_.find(id); found != calls_.end())
      found->second.call.on_output(bytes);
  };
  const auto make = file_.kind == Kind::Executor ? make_executor_session : make_processor_session;
  session_ = make(
      {loop_,
       log_,
       std::move(*connection),
       child_->directory(),
       {std::bind_front(&Supervisor::on_alive, this), std::bind_front(&Supervisor::on_broken, this),
        on_output, std::bind_front(&Supervisor::on_reply, this)}});
}

void Supervisor::on_alive() {
  if (phase_ != Phase::Starting && phase_ != Phase::Running) return;
  timer_->start(kPingInterval, [this] {
    session_->ping();
    timer_->start(kPingTimeout, [this] {
      end_after(Duration(0), "did not respond for " + format_duration(kPingTimeout));
    });
  });
  if (std::exchange(phase_, Phase::Running) == Phase::Running) return;
  log::info("plugin: Started", {{"plugin", file_.id()}, {"pid", status_.pid}});
  set_state(Status::State::Running);
  for (auto next = calls_.begin(); next != calls_.end();) send((next++)->first);
}

void Supervisor::on_broken(const Error& error) {
  if (phase_ != Phase::Starting && phase_ != Phase::Running) return;
  if (error.code != ErrorCode::Unavailable)
    return end_after(Duration(0), "broke the protocol: " + error.message);
  end_after(kExitWait, "lost its connection: " + error.message);
  awaits_exit_status_ = true;
}

void Supervisor::on_exit(const std::string& status) {
  std::string cause = log_.finish();
  const std::string last_line = log_.take_last_line();
  if (phase_ == Phase::Stopping) return loop_.stop();
  if (phase_ == Phase::Ending && !awaits_exit_status_) return;
  // What a running plugin logged last may be about any job, and need not be the cause.
  if (cause.empty() && status_.state != Status::State::Running) cause = last_line;
  end_after(kLastReplyWait, "has exited (" + status + (cause.empty() ? ")" : "): " + cause));
}

void Supervisor::on_reply(CallId id, Result<Reply> reply) {
  const auto found = calls_.find(id);
  if (found == calls_.end() || !found->second.is_sent) return;
  if (reply) {
    backoff_ = Duration(0);
  } else {
    reply.error().message = about("failed: " + reply.error().message);
  }
  kill_if_only_abandoned_calls_remain(id);
  finish(id, std::move(reply));
}

void Supervisor::send(CallId id) {
  Pending& pending = calls_.at(id);
  auto sent = pending.call.on_begin();
  if (sent) sent = session_->start(id, pending.call.request);
  if (!sent)
    return finish(id, fail(ErrorCode::Io, about("was not called: " + sent.error().message)));
  pending.is_sent = true;
}

void Supervisor::finish(CallId id, Result<Reply> reply) {
  calls_.extract(id).mapped().call.done(std::move(reply));
}

void Supervisor::kill_if_only_abandoned_calls_remain(CallId ending) {
  if (!has_abandoned_calls_ || phase_ != Phase::Running || calls_.size() != calls_.count(ending))
    return;
  log::info("plugin: Stopping the process to end a canceled call", {{"plugin", file_.id()}});
  child_->kill();
  end_after(Duration(0), std::nullopt);
}

void Supervisor::end_after(Duration delay, std::optional<std::string> reason) {
  phase_ = Phase::Ending;
  end_reason_ = std::move(reason);
  awaits_exit_status_ = false;
  timer_->start(delay, [this] { end_process(); });
}

void Supervisor::end_process() {
  session_.reset();
  child_.reset();
  log_.finish();
  log_.take_last_line();
  has_abandoned_calls_ = false;
  status_.pid = 0;
  if (end_reason_) return back_off(*end_reason_);
  phase_ = Phase::Idle;
  set_state(Status::State::Idle);
  if (!calls_.empty()) start_process();
}

void Supervisor::back_off(const std::string& reason) {
  const bool was_running = status_.state == Status::State::Running;
  if (was_running && system_clock().steady() - started_at_ > kLongestBackoff)
    backoff_ = Duration(0);
  backoff_ = std::clamp(2 * backoff_, kFirstBackoff, kLongestBackoff);
  log::error("plugin: A plugin failed",
             {{"plugin", file_.id()}, {"error", about(reason)}, {"restart_in", backoff_}});
  phase_ = Phase::Backoff;
  timer_->start(backoff_, [this] { start_process(); });
  ++status_.failures;
  status_.last_error = reason;
  set_state(Status::State::Down);
  // A call that arrived while a working process was ending has not been sent, and can wait.
  const bool may_wait = was_running && backoff_ == kFirstBackoff;
  for (auto next = calls_.begin(); next != calls_.end();) {
    const auto& [id, pending] = *next++;
    if (pending.is_sent || !may_wait) finish(id, fail(ErrorCode::Unavailable, about(reason)));
  }
}

void Supervisor::set_state(Status::State state) {
  status_.state = state;
  publish_(status_);
}

std::string Supervisor::about(const std::string& text) const {
  return "plugin " + file_.id() + " " + text;
}

}  // namespace dkron::plugin
