#include "agent/service_manager.h"

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <utility>

#include "domain/model/unicode.h"
#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/base/text/numbers.h"

namespace dkron::agent {
namespace {

// A signal has no reply, so the packaged unit's ExecReload waits for this file. It is empty if the
// reload succeeded.
constexpr const char* kReloadResultVariable = "DKRON_RELOAD_RESULT_FILE";
constexpr Duration kServiceTick = seconds(1);
// Replaying a log or completing a recovery takes as long as the data requires.
constexpr Duration kServiceStartLimit = std::chrono::hours(24);
constexpr Duration kServiceCloseLimit = seconds(60);
constexpr std::size_t kServiceStatusLimitBytes = 1'000;

std::string microseconds_line(const std::string& name, Duration duration) {
  return name + "=" + std::to_string(duration / std::chrono::microseconds(1)) + "\n";
}

}  // namespace

ServiceManager::ServiceManager() {
  for (const char* name :
       {"NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID", kReloadResultVariable}) {
    if (const char* value = std::getenv(name)) variables_[name] = value;
    ::unsetenv(name);
  }
  if (variable("NOTIFY_SOCKET").empty()) return;
  socket_ = UniqueFd(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const timeval patience{.tv_sec = 5, .tv_usec = 0};
  ::setsockopt(socket_.get(), SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
  const std::string pid = variable("WATCHDOG_PID");
  const auto period = whole_number<std::int64_t>(variable("WATCHDOG_USEC")).value_or(0);
  if (period > 0 && period < Duration::max() / std::chrono::microseconds(1) &&
      (pid.empty() || pid == std::to_string(::getpid())))
    watchdog_ = std::chrono::microseconds(period);
}

void ServiceManager::restore_environment() const {
  for (const auto& [name, value] : variables_) ::setenv(name.c_str(), value.c_str(), 1);
}

void ServiceManager::starting() {
  if (send(microseconds_line("EXTEND_TIMEOUT_USEC", kServiceStartLimit)))
    return suspend_watchdog("Starting");
  if (is_present())
    log::warning("agent: Could not notify systemd", {{"socket", variable("NOTIFY_SOCKET")}});
}

void ServiceManager::ready(const std::string& status) {
  send("READY=1\n" + status_line(status));
}

void ServiceManager::attach(TaskLoop& loop, std::function<std::string()> status) {
  DK_ASSERT(timer_ == nullptr);
  if (!is_present()) return;
  status_ = std::move(status);
  timer_ = loop.make_timer();
  ready(status_());
  tick();
}

void ServiceManager::detach() {
  timer_.reset();
  status_ = nullptr;
}

void ServiceManager::suspend_watchdog(const std::string& status) {
  is_suspended_ = watchdog_ > Duration(0);
  send((is_suspended_ ? "WATCHDOG_USEC=0\n" : "") + status_line(status));
}

void ServiceManager::tick() {
  std::string message = status_line(status_());
  if (is_suspended_) message += microseconds_line("WATCHDOG_USEC", watchdog_);
  if (watchdog_ > Duration(0)) message += "WATCHDOG=1\n";
  if (drain_until_ && system_clock().steady() < *drain_until_)
    message += microseconds_line("EXTEND_TIMEOUT_USEC", kServiceCloseLimit);
  if (send(message, MSG_DONTWAIT)) is_suspended_ = false;
  const Duration delay = watchdog_ > Duration(0) ? watchdog_ / 4 : kServiceTick;
  timer_->start(std::clamp<Duration>(delay, milliseconds(10), kServiceTick), [this] { tick(); });
}

void ServiceManager::reloading() {
  is_reloading_ = true;
  reload_error_.clear();
  if (drain_until_) return;
  // Type=notify-reload requires the time of CLOCK_MONOTONIC.
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC, &now);
  send("RELOADING=1\n" +
       microseconds_line("MONOTONIC_USEC", seconds(now.tv_sec) + Duration(now.tv_nsec)));
}

void ServiceManager::reject_reload(const Error& error) {
  if (is_reloading_) reload_error_ = error.message;
}

void ServiceManager::reloaded() {
  DK_ASSERT(is_reloading_);
  is_reloading_ = false;
  if (!drain_until_) ready(status_ ? status_() : "Starting");
  const Path file = variable(kReloadResultVariable);
  if (file.empty()) return;
  if (const auto written = write_file(file, reload_error_); !written)
    log::error("agent: Could not report the result of the reload", {{"error", written.error()}});
}

void ServiceManager::stopping(Duration drain_timeout) {
  if (drain_until_) return;
  drain_until_ =
      drain_timeout == Duration(0) ? Duration::max() : system_clock().steady() + drain_timeout;
  send("STOPPING=1\n" + microseconds_line("EXTEND_TIMEOUT_USEC", kServiceCloseLimit));
  // From here on, the stop timeout ends a node that hangs.
  suspend_watchdog("Stopping");
  watchdog_ = Duration(0);
}

void ServiceManager::failed(const Error& error) {
  reload_error_.clear();
  drain_until_.reset();
  send(status_line("Failed: " + (error.message.empty() ? "see the log" : error.message)));
}

std::string ServiceManager::status_line(const std::string& status) const {
  std::string text = status;
  if (!reload_error_.empty()) text += ". The last reload failed: " + reload_error_;
  if (drain_until_) text = "Stopping";
  text.resize(std::min(text.size(), kServiceStatusLimitBytes));
  // A line break would start another field, and systemd ignores a status that is not UTF-8.
  std::ranges::replace_if(text, [](unsigned char c) { return c < ' '; }, ' ');
  if (!model::is_valid_utf8(text))
    std::ranges::replace_if(text, [](unsigned char c) { return c > '~'; }, '?');
  return "STATUS=" + text + "\n";
}

std::string ServiceManager::variable(const char* name) const {
  const auto found = variables_.find(name);
  return found == variables_.end() ? "" : found->second;
}

// The socket is not connected, because systemd may replace its own.
bool ServiceManager::send(const std::string& message, int flags) const {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const std::string path = variable("NOTIFY_SOCKET");
  if (!is_present() || path.size() > sizeof address.sun_path) return false;
  path.copy(address.sun_path, path.size());
  if (path.starts_with('@')) address.sun_path[0] = '\0';  // The abstract namespace.
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size());
  while (::sendto(socket_.get(), message.data(), message.size(), flags | MSG_NOSIGNAL,
                  reinterpret_cast<const sockaddr*>(&address), size) < 0) {
    if (errno != EINTR) return false;
  }
  return true;
}

}  // namespace dkron::agent
