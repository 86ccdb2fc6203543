#include "extensions/plugin/host.h"

#include <pthread.h>

#include <exception>
#include <optional>
#include <thread>
#include <utility>

#include "extensions/plugin/supervisor.h"

namespace dkron::plugin {

std::string_view to_string(Status::State state) {
  switch (state) {
    case Status::State::Idle: return "idle";
    case Status::State::Starting: return "starting";
    case Status::State::Running: return "running";
    case Status::State::Down: return "down";
    case Status::State::Overridden: break;
  }
  return "overridden";
}

struct Plugin::Thread {
  explicit Thread(Plugin* plugin)
      : supervisor(std::in_place, loop, plugin->file_, std::bind_front(&Plugin::publish, plugin)),
        thread([this] {
          ::pthread_setname_np(::pthread_self(), "plugin");
          loop.run();
          supervisor.reset();
        }) {}

  net::Loop loop;
  std::optional<Supervisor> supervisor;
  std::jthread thread;
};

Plugin::Plugin(PluginFile file) : file_(std::move(file)) {}

Plugin::~Plugin() {
  stop();
}

Status Plugin::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

void Plugin::mark_overridden() {
  Status status;
  status.state = Status::State::Overridden;
  publish(status);
}

void Plugin::publish(const Status& status) {
  const std::lock_guard lock(mutex_);
  status_ = status;
}

CallId Plugin::call(Call call) {
  std::unique_lock lock(mutex_);
  std::string problem = is_stopped_ ? "stopped with the agent" : "";
  try {
    if (!is_stopped_ && thread_ == nullptr) thread_ = std::make_unique<Thread>(this);
  } catch (const std::exception& error) {  // There are no threads or descriptors left.
    problem = std::string("could not start: ") + error.what();
  }
  if (!problem.empty()) {
    lock.unlock();
    call.done(fail(ErrorCode::Unavailable, "plugin " + file_.id() + " " + problem));
    return 0;
  }
  thread_->loop.post([thread = thread_.get(), id = ++last_id_, call = std::move(call)]() mutable {
    thread->supervisor->call(id, std::move(call));
  });
  return last_id_;
}

void Plugin::cancel(CallId id, std::string reason) {
  const std::lock_guard lock(mutex_);
  if (is_stopped_ || thread_ == nullptr) return;
  thread_->loop.post([thread = thread_.get(), id, reason = std::move(reason)] {
    thread->supervisor->cancel(id, {ErrorCode::Canceled, reason});
  });
}

void Plugin::stop() {
  const std::lock_guard lock(mutex_);
  if (std::exchange(is_stopped_, true) || thread_ == nullptr) return;
  thread_->loop.post([thread = thread_.get()] { thread->supervisor->stop(); });
}

Host::Host(const std::vector<PluginFile>& files) {
  plugins_.reserve(files.size());
  for (const PluginFile& file : files) plugins_.push_back(std::make_unique<Plugin>(file));
}

std::vector<std::string> Host::health_issues() const {
  std::vector<std::string> issues;
  for (const auto& plugin : plugins_) {
    if (plugin->status().state == Status::State::Down)
      issues.push_back(std::string("plugin ").append(plugin->file().id()).append(" has exited"));
  }
  return issues;
}

void Host::stop() {
  for (const auto& plugin : plugins_) plugin->stop();
}

}  // namespace dkron::plugin
