#include "lib/process/memory_watch.h"

#include <pthread.h>

#include <condition_variable>
#include <csignal>
#include <map>
#include <mutex>
#include <set>
#include <thread>
#include <utility>

#include "lib/process/group_use.h"

namespace dkron::process {

struct MemoryWatch::Impl {
  struct Watched {
    pid_t group = 0;
    std::uint64_t limit_bytes = 0;
    std::function<void(std::uint64_t)> exceeded;  // Called on the loop's thread only.
  };

  Post post;
  std::mutex mutex;
  std::condition_variable wake;
  std::map<std::uint64_t, Watched> watched;
  std::uint64_t last_id = 0;
  bool is_stopping = false;
  std::thread thread;

  void run(const std::weak_ptr<Impl>& self);
  void tell(std::uint64_t id, std::uint64_t bytes);
};

void MemoryWatch::Impl::run(const std::weak_ptr<Impl>& self) {
  ::pthread_setname_np(::pthread_self(), "memory");
  std::unique_lock lock(mutex);
  while (!is_stopping) {
    if (watched.empty()) {
      wake.wait(lock);
      continue;
    }
    std::set<pid_t> groups;
    for (const auto& [id, one] : watched) groups.insert(one.group);
    lock.unlock();
    const auto families = measure_groups(groups);
    lock.lock();
    for (const auto& [id, one] : watched) {
      const auto family = families.find(one.group);
      if (family == families.end() || family->second.bytes <= one.limit_bytes) continue;
      post([self, key = id, bytes = family->second.bytes, strays = family->second.strays] {
        if (const auto alive = self.lock()) alive->tell(key, bytes);
        // After the owner has killed the group. Otherwise a parent that waits for one of these
        // could exit with status 0 first.
        for (const pid_t stray : strays) ::kill(stray, SIGKILL);
      });
    }
    wake.wait_for(lock, kInterval, [this] { return is_stopping; });
  }
}

void MemoryWatch::Impl::tell(std::uint64_t id, std::uint64_t bytes) {
  std::function<void(std::uint64_t)> exceeded;
  {
    const std::lock_guard lock(mutex);
    const auto found = watched.find(id);
    if (found == watched.end()) return;
    exceeded = std::move(found->second.exceeded);
    watched.erase(found);
  }
  exceeded(bytes);
}

MemoryWatch::MemoryWatch(Post post) : impl_(std::make_shared<Impl>()) {
  impl_->post = std::move(post);
}

MemoryWatch::~MemoryWatch() {
  {
    const std::lock_guard lock(impl_->mutex);
    impl_->is_stopping = true;
  }
  impl_->wake.notify_one();
  if (impl_->thread.joinable()) impl_->thread.join();
}

std::unique_ptr<MemoryWatch::Handle> MemoryWatch::watch(
    pid_t group, std::uint64_t limit_bytes, std::function<void(std::uint64_t)> exceeded) {
  class Ticket final : public Handle {
   public:
    Ticket(std::weak_ptr<Impl> impl, std::uint64_t id) : impl_(std::move(impl)), id_(id) {}
    ~Ticket() override {
      const auto impl = impl_.lock();
      if (impl == nullptr) return;
      const std::lock_guard lock(impl->mutex);
      impl->watched.erase(id_);
    }

   private:
    std::weak_ptr<Impl> impl_;
    std::uint64_t id_;
  };
  const std::lock_guard lock(impl_->mutex);
  if (!impl_->thread.joinable()) {
    impl_->thread =
        std::thread([impl = impl_.get(), self = std::weak_ptr(impl_)] { impl->run(self); });
  }
  const std::uint64_t id = ++impl_->last_id;
  impl_->watched[id] = {group, limit_bytes, std::move(exceeded)};
  impl_->wake.notify_one();
  return std::make_unique<Ticket>(impl_, id);
}

}  // namespace dkron::process
