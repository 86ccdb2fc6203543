// The main loop's side of the adapter.
#include "extensions/executor/remote.h"

#include <algorithm>
#include <utility>

#include "extensions/executor/blocking_threads.h"
#include "extensions/executor/remote_driver.h"
#include "lib/base/clock.h"

namespace dkron::executor {
namespace {

class RemoteRun final : public Run {
 public:
  RemoteRun(TaskLoop& loop, Events events)
      : post_(loop.poster()),
        listener_(std::make_shared<Listener>(Listener{std::move(events), false})),
        timer_(loop.make_timer()) {}
  ~RemoteRun() override {
    if (driver_ != nullptr) driver_->release(listener_->has_result);
  }

  void cancel(std::string_view reason) override { stop({"canceled: " + std::string(reason)}); }

  // The run's events for any thread. They do nothing once the run is destroyed.
  Events posted_events() const {
    const std::weak_ptr<Listener> weak = listener_;
    Events events;
    events.finished = [post = post_, weak](RunResult result) {
      post([weak, result = std::move(result)]() mutable {
        const auto listener = weak.lock();
        if (listener == nullptr) return;
        listener->has_result = true;
        listener->events.finished(std::move(result));
      });
    };
    if (!listener_->events.started) return events;
    events.started = [post = post_, weak](const Handle& handle) {
      post([weak, handle] {
        if (const auto listener = weak.lock()) listener->events.started(handle);
      });
    };
    return events;
  }

  std::shared_ptr<RemoteDriver> make_driver(const RemoteKind& kind, const RunContext& context,
                                            RemotePlan plan) {
    stop_limit_ = plan.rules.stop_limit;
    const Duration timeout = plan.rules.timeout;
    driver_ = std::make_shared<RemoteDriver>(kind, context, std::move(plan), posted_events());
    if (timeout == Duration(0)) return driver_;
    const RemoteDriver::Ending ending{kind.name + ": timed out after " + format_duration(timeout),
                                      true};
    const Duration passed =
        listener_->events.started ? Duration(0) : system_clock().wall() - context.started_at;
    if (passed >= timeout) {
      stop(ending);
    } else {
      timer_->start(timeout - std::max(passed, Duration(0)), [this, ending] { stop(ending); });
    }
    return driver_;
  }

 private:
  struct Listener {
    Events events;
    bool has_result;
  };

  void stop(RemoteDriver::Ending ending) {
    if (driver_ != nullptr && driver_->request_stop(std::move(ending)))
      timer_->start(stop_limit_, [this] { driver_->give_up(); });
  }

  Post post_;
  std::shared_ptr<Listener> listener_;    // Others hold weak pointers, and lock them on the loop.
  std::shared_ptr<RemoteDriver> driver_;  // Null if the settings are invalid.
  std::unique_ptr<Timer> timer_;          // The timeout, and then the time limit for stopping.
  Duration stop_limit_{0};
};

class RemoteExecutor final : public Executor {
 public:
  RemoteExecutor(TaskLoop& loop, RemoteKind kind)
      : loop_(loop),
        kind_(std::move(kind)),
        threads_({.threads = kind_.run_limit,
                  .threads_per_destination = kind_.run_limit,
                  .waiting_per_destination = 0}) {}

  Config config_to_keep(const Config& config) const override {
    return kind_.config_to_keep(config);
  }
  std::unique_ptr<Run> start(RunContext context, Events events) override {
    return begin(context, nullptr, std::move(events));
  }
  std::unique_ptr<Run> adopt(RunContext context, const Handle& handle, Events events) override {
    events.started = nullptr;
    return begin(context, &handle, std::move(events));
  }

 private:
  std::unique_ptr<Run> begin(const RunContext& context, const Handle* adopted, Events events) {
    auto run = std::make_unique<RemoteRun>(loop_, std::move(events));
    const auto begun = kind_.plan(context, adopted).and_then([&](RemotePlan plan) {
      auto driver = run->make_driver(kind_, context, std::move(plan));
      return threads_.post(kind_.name, [driver] { driver->run(); });
    });
    if (begun) return run;
    const std::string reason =
        begun.error().code == ErrorCode::Overloaded
            ? "this node already follows " + std::to_string(kind_.run_limit) + " runs"
            : begun.error().message;
    run->posted_events().finished({false, kind_.name + ": " + reason, {}, adopted != nullptr});
    return run;
  }

  TaskLoop& loop_;
  const RemoteKind kind_;
  BlockingThreads threads_;
};

}  // namespace

std::unique_ptr<Executor> make_remote_executor(TaskLoop& loop, RemoteKind kind) {
  return std::make_unique<RemoteExecutor>(loop, std::move(kind));
}

}  // namespace dkron::executor
