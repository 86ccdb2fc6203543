#include "lib/net/lanes.h"

#include <condition_variable>
#include <deque>
#include <map>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

namespace dkron::net {
namespace {

struct Load {
  Task task;
  std::size_t size_bytes = 0;
};

struct Lane {
  std::size_t begun = 0;       // Tasks that run, and those that the next free thread takes.
  std::size_t size_bytes = 0;  // Of all that is not done.
  std::deque<Load> waiting;
};
using LaneMap = std::map<std::string, Lane>;

struct Turn {
  LaneMap::iterator lane;
  Load load;
};

}  // namespace

struct Lanes::Impl {
  std::mutex mutex;
  std::condition_variable wake;
  std::condition_variable idles;
  LaneMap lanes;  // Those with tasks.
  std::size_t size_bytes = 0;
  std::deque<Turn> turns;
  bool stopping = false;
  std::size_t thread_limit = 0;
  std::size_t idle = 0;  // Threads that wait for a turn.
  std::vector<std::thread> threads;

  void run() {
    std::unique_lock lock(mutex);
    for (;;) {
      ++idle;
      wake.wait(lock, [this] { return stopping || !turns.empty(); });
      --idle;
      if (stopping) return;
      Turn turn = std::move(turns.front());
      turns.pop_front();
      lock.unlock();
      turn.load.task();
      turn.load.task = nullptr;  // What it holds may come back to us.
      lock.lock();
      if (stopping) return;
      size_bytes -= turn.load.size_bytes;
      turn.lane->second.size_bytes -= turn.load.size_bytes;
      go_on(turn.lane);
    }
  }

  // With the lock held. Threads are made when there is something for them to do.
  void make_thread_if_needed() {
    if (turns.size() > idle && threads.size() < thread_limit)
      threads.emplace_back([this] { run(); });
  }

  // The lane's next task stands behind those of the others.
  void go_on(LaneMap::iterator lane) {
    auto& waiting = lane->second.waiting;
    if (!waiting.empty()) {
      turns.push_back({lane, std::move(waiting.front())});
      waiting.pop_front();
    } else if (--lane->second.begun == 0) {
      lanes.erase(lane);
      if (lanes.empty()) idles.notify_all();
    }
  }

  // With the lock held.
  bool has_room(const std::string& name, std::size_t more_bytes) const {
    if (size_bytes + more_bytes > kAllBytes) return false;
    const auto lane = lanes.find(name);
    return lane == lanes.end() || (lane->second.waiting.size() < kQueueLimit &&
                                   lane->second.size_bytes + more_bytes <= kLaneBytes);
  }
};

Lanes::Lanes(std::size_t busy_lanes) : impl_(std::make_unique<Impl>()) {
  impl_->thread_limit = busy_lanes * kSideBySide;
}

Lanes::~Lanes() {
  std::deque<Turn> turns;
  LaneMap lanes;
  {
    std::lock_guard lock(impl_->mutex);
    impl_->stopping = true;
    turns.swap(impl_->turns);
    lanes.swap(impl_->lanes);
  }
  impl_->wake.notify_all();
  // Before the wait, so that whoever depends on a task learns of its end.
  turns.clear();
  lanes.clear();
  for (std::thread& thread : impl_->threads) thread.join();
}

bool Lanes::try_post(const std::string& lane, Task task, std::size_t size_bytes) {
  {
    std::lock_guard lock(impl_->mutex);
    if (impl_->stopping || !impl_->has_room(lane, size_bytes)) return false;
    const auto found = impl_->lanes.try_emplace(lane).first;
    impl_->size_bytes += size_bytes;
    found->second.size_bytes += size_bytes;
    if (found->second.begun == kSideBySide) {
      found->second.waiting.push_back({std::move(task), size_bytes});
      return true;
    }
    ++found->second.begun;
    impl_->turns.push_back({found, {std::move(task), size_bytes}});
    impl_->make_thread_if_needed();
  }
  impl_->wake.notify_one();
  return true;
}

void Lanes::wait_idle(Duration limit) {
  std::unique_lock lock(impl_->mutex);
  impl_->idles.wait_for(lock, limit, [this] { return impl_->lanes.empty(); });
}

}  // namespace dkron::net
