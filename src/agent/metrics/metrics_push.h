// MetricsPush: sends the metrics to StatsD and DogStatsD, a second after the last time. Main loop's
// thread; collecting and sending happens on a worker.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "domain/config/config.h"
#include "lib/base/task_loop.h"
#include "lib/net/worker_pool.h"
#include "lib/telemetry/metrics.h"

namespace dkron::agent {

class MetricsPush {
 public:
  struct Services {
    TaskLoop& loop;
    net::WorkerPool& workers;
    telemetry::Metrics& metrics;    // Outlives the workers.
    std::function<void()> refresh;  // Gauges that the main loop knows.
  };
  // Error: the address of DogStatsD is not found. That of StatsD may come later.
  static Result<std::unique_ptr<MetricsPush>> start(Services services,
                                                    const config::Statsd& settings,
                                                    const std::string& node_name);
  void set_dog_tags(std::vector<std::string> tags);

 private:
  explicit MetricsPush(Services services);
  void push_later(Duration pause);
  void push();

  struct Sinks;  // Belong to the worker that has a push under way.
  Services services_;
  std::shared_ptr<Sinks> sinks_;
  std::vector<std::string> dog_tags_;
  std::unique_ptr<Timer> timer_;
  std::shared_ptr<char> alive_ = std::make_shared<char>();  // Guards late answers.
};

}  // namespace dkron::agent
