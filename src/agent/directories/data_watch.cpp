#include "agent/directories/data_watch.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <condition_variable>
#include <utility>

#include "lib/base/assert.h"
#include "lib/base/paths.h"

namespace dkron::agent {
namespace {

// Other errors, such as a denied permission, do not show that the file is gone.
bool means_gone(int error) {
  return error == ENOENT || error == ENOTDIR || error == ESTALE || error == ENOTCONN;
}

}  // namespace

DataWatch::DataWatch(TaskLoop& loop, const Path& data_directory, OnLoss on_loss)
    : directory_(absolute_path(data_directory)),
      on_loss_(std::make_shared<OnLoss>(std::move(on_loss))) {
  DK_ASSERT(*on_loss_ != nullptr);
  thread_ = std::jthread([this, post = loop.poster()](const std::stop_token& stop) {
    std::mutex unshared;
    std::unique_lock lock(unshared);
    std::condition_variable_any pause;
    while (!pause.wait_for(lock, stop, kInterval, [&stop] { return stop.stop_requested(); })) {
      if (const auto loss = find_loss()) {
        return post([this, alive = std::weak_ptr(on_loss_), cause = *loss] {
          if (!alive.expired()) report_once(cause);
        });
      }
    }
  });
}

void DataWatch::add(const std::vector<Entry>& entries) {
  const std::lock_guard lock(mutex_);
  for (const Entry& entry : entries) {
    DK_ASSERT(entry.successor.empty() || entry.may_be_replaced);
    watched_.push_back({entry});
    check(watched_.back());
  }
}

void DataWatch::check_now() {
  if (const auto loss = find_loss()) report_once(*loss);
}

void DataWatch::report_once(const std::string& cause) {
  if (*on_loss_ == nullptr) return;
  thread_ = {};  // Joins it now, because the handler may exit the process.
  std::exchange(*on_loss_, nullptr)(cause);
}

std::optional<std::string> DataWatch::find_loss() {
  const std::lock_guard lock(mutex_);
  for (Watched& watched : watched_) {
    if (!loss_) loss_ = check(watched);
  }
  return loss_;
}

std::optional<std::string> DataWatch::check(Watched& watched) const {
  const Entry& entry = watched.entry;
  const Path path = directory_ / entry.name;
  struct stat current{};
  if (::stat(path.c_str(), &current) != 0) {
    if (!watched.was_seen || !means_gone(errno)) return std::nullopt;
    // In this order, because the successor may take its place between the two lookups.
    if (!entry.successor.empty() &&
        (path_exists(directory_ / entry.successor) || path_exists(path)))
      return std::nullopt;
    return path.string() + " was removed or unmounted";
  }
  watched.was_seen = true;
  if (entry.may_be_replaced) return std::nullopt;
  if (!watched.original.is_open()) {
    watched.original = UniqueFd(::open(path.c_str(), O_PATH | O_CLOEXEC));
    return std::nullopt;
  }
  struct stat original{};
  if (::fstat(watched.original.get(), &original) != 0 ||
      (original.st_dev == current.st_dev && original.st_ino == current.st_ino))
    return std::nullopt;
  return path.string() + " was replaced or unmounted";
}

}  // namespace dkron::agent
