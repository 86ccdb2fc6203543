#include "extensions/executor/blocking_threads.h"

#include <condition_variable>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <map>
#include <mutex>
#include <new>
#include <system_error>
#include <thread>
#include <utility>

namespace dkron::executor {

struct BlockingThreads::State {
  struct Queue {
    std::size_t admitted = 0;  // Tasks that are running or in `ready`.
    std::deque<Task> waiting;
  };
  using Queues = std::map<std::string, Queue>;

  BlockingLimits limits;
  std::mutex mutex;
  std::condition_variable has_work;
  std::condition_variable has_ended;
  Queues queues;  // Only those with tasks.
  std::deque<std::pair<Queues::iterator, Task>> ready;
  std::size_t threads = 0;
  std::size_t busy_threads = 0;
  bool is_stopping = false;

  void run() {
    // Libraries write to sockets without MSG_NOSIGNAL. Their own threads inherit this mask.
    sigset_t signals;
    ::sigemptyset(&signals);
    ::sigaddset(&signals, SIGPIPE);
    ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);

    std::unique_lock lock(mutex);
    for (;;) {
      has_work.wait_for(lock, limits.idle_time, [this] { return is_stopping || !ready.empty(); });
      if (ready.empty()) break;
      auto [queue, task] = std::move(ready.front());
      ready.pop_front();
      ++busy_threads;
      lock.unlock();
      task();
      task = nullptr;
      lock.lock();
      --busy_threads;
      admit_next(queue);
    }
    --threads;
    has_ended.notify_all();
  }

  // The destination's next task goes after those of the others, so that all take turns.
  void admit_next(Queues::iterator queue) {
    std::deque<Task>& waiting = queue->second.waiting;
    if (!waiting.empty()) {
      ready.emplace_back(queue, std::move(waiting.front()));
      waiting.pop_front();
    } else if (--queue->second.admitted == 0) {
      queues.erase(queue);
    }
  }

  // The exit handlers of OpenSSL and others free memory that a stuck thread uses when it wakes up.
  // This handler is registered later, so it runs first.
  static void skip_exit_handlers(int status, void* argument) {
    const std::unique_ptr<std::shared_ptr<State>> state(
        static_cast<std::shared_ptr<State>*>(argument));
    const std::lock_guard lock((*state)->mutex);
    if ((*state)->threads == 0) return;
    std::fflush(nullptr);
    std::_Exit(status);
  }
};

BlockingThreads::BlockingThreads(const BlockingLimits& limits) : state_(std::make_shared<State>()) {
  state_->limits = limits;
}

BlockingThreads::~BlockingThreads() {
  std::unique_lock lock(state_->mutex);
  state_->is_stopping = true;
  state_->has_work.notify_all();
  if (state_->has_ended.wait_for(lock, kShutdownLimit, [this] { return state_->threads == 0; }))
    return;
  if (auto* kept = new (std::nothrow) std::shared_ptr<State>(state_))
    ::on_exit(State::skip_exit_handlers, kept);
}

Result<void> BlockingThreads::post(const std::string& destination, Task task) {
  State& state = *state_;
  std::unique_lock lock(state.mutex);
  const auto found = state.queues.find(destination);
  if (found != state.queues.end() &&
      found->second.admitted == state.limits.threads_per_destination) {
    if (found->second.waiting.size() == state.limits.waiting_per_destination)
      return fail(ErrorCode::Overloaded, "too many runs on this node are waiting for this server");
    found->second.waiting.push_back(std::move(task));
    return {};
  }
  if (state.busy_threads + state.ready.size() >= state.threads &&
      state.threads < state.limits.threads) {
    try {
      std::thread([shared = state_] { shared->run(); }).detach();
      ++state.threads;
    } catch (const std::system_error& error) {
      if (state.threads == 0) return fail_errno("cannot create a thread", error.code().value());
    }
  }
  const auto queue = state.queues.try_emplace(destination).first;
  ++queue->second.admitted;
  state.ready.emplace_back(queue, std::move(task));
  lock.unlock();
  state.has_work.notify_one();
  return {};
}

bool BlockingThreads::has_tasks() const {
  const std::lock_guard lock(state_->mutex);
  return !state_->queues.empty();
}

}  // namespace dkron::executor
