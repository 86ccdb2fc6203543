// The main loop's side of the adapter.
#include "extensions/executor/blocking.h"

#include <utility>

#include "extensions/executor/blocking_call.h"
#include "extensions/executor/blocking_pool.h"
#include "extensions/executor/blocking_threads.h"

namespace dkron::executor {
namespace {

// The queue of the tasks that close connections. No destination is empty.
constexpr const char* kClosingQueue = "";

class BlockingRun final : public Run {
 public:
  explicit BlockingRun(Events run_events)
      : events(std::make_shared<Events>(std::move(run_events))) {}
  ~BlockingRun() override {
    if (call != nullptr) call->abandon({});
  }
  void cancel(std::string_view reason) override {
    if (call != nullptr) call->abandon({false, "canceled: " + std::string(reason), {}});
  }

  std::shared_ptr<Events> events;    // Others hold weak pointers, and lock them only on the loop.
  std::shared_ptr<SharedCall> call;  // Null if the settings are invalid.
  std::unique_ptr<Timer> timeout;
};

class BlockingExecutor final : public Executor {
 public:
  BlockingExecutor(TaskLoop& loop, std::string name, Planner planner, const BlockingLimits& limits)
      : loop_(loop),
        post_(loop.poster()),
        name_(std::move(name)),
        planner_(std::move(planner)),
        idle_time_(limits.idle_time),
        pool_(std::make_shared<ConnectionPool>(limits)),
        sweep_timer_(loop.make_timer()),
        threads_(limits) {}
  ~BlockingExecutor() override { close_idle_for(Duration(0)); }

  std::unique_ptr<Run> start(RunContext context, Events events) override {
    auto run = std::make_unique<BlockingRun>(std::move(events));
    const std::weak_ptr<Events> listener = run->events;
    const auto report = [post = post_, listener](RunResult result) {
      post([listener, result = std::move(result)]() mutable {
        if (const auto alive = listener.lock()) alive->finished(std::move(result));
      });
    };
    // Even a run that must wait has started: the node admits only a few that have not.
    post_([listener] {
      if (const auto alive = listener.lock()) alive->started({});
    });
    auto work = planner_(context);
    if (!work) {
      report({false, std::move(work.error().message), {}});
      return run;
    }
    const std::string queue = name_ + work->destination;
    const Duration timeout = work->timeout;
    run->call = std::make_shared<SharedCall>(name_, std::move(context), std::move(*work), report);
    run->timeout = loop_.make_timer();
    run->timeout->start(timeout, [call = run->call.get()] { call->time_out(); });
    // The queue holds no reference, so a run that ends while it waits frees its message.
    const auto posted = threads_.post(queue, [weak = std::weak_ptr(run->call), pool = pool_] {
      if (const auto call = weak.lock()) call->run(*pool);
    });
    if (!posted) run->call->abandon({false, name_ + ": " + posted.error().message, {}});
    schedule_sweep();
    return run;
  }

 private:
  void schedule_sweep() {
    if (std::exchange(is_sweep_scheduled_, true)) return;
    sweep_timer_->start(idle_time_ / 3, [this] {
      is_sweep_scheduled_ = false;
      // In this order, because a task puts its connection into the pool before it ends.
      if (threads_.has_tasks() || !pool_->is_empty()) schedule_sweep();
      close_idle_for(idle_time_);
    });
  }

  void close_idle_for(Duration time) {
    if (pool_->is_empty()) return;
    // If this fails, the next sweep tries again.
    static_cast<void>(
        threads_.post(kClosingQueue, [pool = pool_, time] { pool->close_idle_for(time); }));
  }

  TaskLoop& loop_;
  Post post_;
  std::string name_;
  Planner planner_;
  Duration idle_time_;
  std::shared_ptr<ConnectionPool> pool_;
  std::unique_ptr<Timer> sweep_timer_;
  bool is_sweep_scheduled_ = false;
  BlockingThreads threads_;
};

}  // namespace

std::unique_ptr<Executor> make_blocking_executor(TaskLoop& loop, std::string name, Planner planner,
                                                 const BlockingLimits& limits) {
  return std::make_unique<BlockingExecutor>(loop, std::move(name), std::move(planner), limits);
}

}  // namespace dkron::executor
