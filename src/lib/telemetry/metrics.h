// Metrics: the process's counters, gauges, timers and histograms, shown as Prometheus text or read
// for those who are sent them (spec metrics 1, 2, 7, 12).
//
// A thin front of prometheus-cpp's registry, which stays in the .cpp. Instruments are handles:
// cheap to copy, valid as long as the Metrics object, usable from any thread. Counters exist from
// their declaration on with value 0 and never vanish while the process runs.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "lib/base/time.h"
#include "lib/telemetry/readings.h"

namespace prometheus {
class Counter;
class Gauge;
class Histogram;
struct MetricFamily;
}  // namespace prometheus

namespace dkron::telemetry {

using Labels = std::map<std::string, std::string>;

class Counter {
 public:
  explicit Counter(prometheus::Counter* counter) : counter_(counter) {}
  void add(double amount = 1) const;
  double value() const;

 private:
  prometheus::Counter* counter_;
};

class Gauge {
 public:
  explicit Gauge(prometheus::Gauge* gauge) : gauge_(gauge) {}
  void set(double value) const;

 private:
  prometheus::Gauge* gauge_;
};

class Histogram {
 public:
  explicit Histogram(prometheus::Histogram* histogram) : histogram_(histogram) {}
  void observe(double value) const;

 private:
  prometheus::Histogram* histogram_;
};

// How long something took, in milliseconds, or how much it was: quantiles over the last ten
// seconds. An observation costs little, also for each run of a job.
class Timer {
 public:
  void observe(Duration length) const;
  void sample(double value) const;  // For what is no time: bytes, items, a share.

 private:
  friend class Metrics;
  struct Samples;
  explicit Timer(std::shared_ptr<Samples> samples) : samples_(std::move(samples)) {}
  std::shared_ptr<Samples> samples_;
};

// A counter for each value of one label.
class CounterFamily {
 public:
  void add(const std::string& value, double amount = 1) const;

 private:
  friend class Metrics;
  struct Counts;
  explicit CounterFamily(std::shared_ptr<Counts> counts) : counts_(std::move(counts)) {}
  std::shared_ptr<Counts> counts_;
};

class Metrics {
 public:
  Metrics();
  ~Metrics();
  Metrics(const Metrics&) = delete;
  Metrics& operator=(const Metrics&) = delete;

  // Names have dots ("dkron.scheduler.job_add"), which Prometheus sees as underscores. The same
  // name and labels give the same instrument. An empty help is the name, as the reference has it.
  Counter counter(const std::string& name, const std::string& help = "", const Labels& labels = {});
  Gauge gauge(const std::string& name, const std::string& help = "", const Labels& labels = {});
  Timer timer(const std::string& name, const Labels& labels = {});
  // `bounds`: upper limits of the buckets, ascending; the last bucket is without limit.
  Histogram histogram(const std::string& name, const std::string& help,
                      const std::vector<double>& bounds, const Labels& labels = {});
  CounterFamily counters(const std::string& name, const std::string& help,
                         const std::string& label);

  // What was counted and measured since the last call; nothing is kept for it before the first one.
  // A counter that did not move is left out. Like text() it takes a while when there are many jobs.
  std::vector<Reading> take_readings();

  // Called before each text(), on its thread, to refresh gauges. Declare before the first text().
  void on_collect(std::function<void()> refresh);

  // `read` gives series whenever all is shown or read, on the thread that asks; never two at a
  // time. Declare before the first text().
  enum class Shown : std::uint8_t { Everywhere, OnlyInText };
  void add_series(std::function<std::vector<Series>()> read, Shown shown = Shown::Everywhere);

  // Prometheus text format 0.0.4.
  std::string text();

 private:
  std::vector<prometheus::MetricFamily> read_series(bool is_for_text);
  std::vector<prometheus::MetricFamily> collect(bool is_for_text);

  struct Impl;
  std::unique_ptr<Impl> impl_;
};

// Declares and keeps fresh the standard process_* metrics of this process.
void add_process_metrics(Metrics& metrics);

}  // namespace dkron::telemetry
