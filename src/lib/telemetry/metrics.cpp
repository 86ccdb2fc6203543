#include "lib/telemetry/metrics.h"

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <limits>
#include <mutex>
#include <utility>

#include "lib/base/clock.h"

namespace dkron::telemetry {
namespace {

// Names may hold words that others have chosen (of nodes, of events); the library throws at what is
// none to Prometheus.
std::string prometheus_name(std::string name) {
  for (char& c : name) {
    const bool may_stay = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                          (c >= '0' && c <= '9') || c == ':' || c == '_';
    if (!may_stay) c = '_';
  }
  return name;
}

}  // namespace

void Counter::add(double amount) const {
  counter_->Increment(amount);
}
double Counter::value() const {
  return counter_->Value();
}
void Gauge::set(double value) const {
  gauge_->Set(value);
}
void Histogram::observe(double value) const {
  histogram_->Observe(value);
}

struct CounterFamily::Counts {
  prometheus::MetricFamily describe();

  std::string name;  // As Prometheus has it.
  std::string help;
  std::string label;
  std::mutex mutex;
  boost::unordered_flat_map<std::string, double> values;  // By value of the label.
};

void CounterFamily::add(const std::string& value, double amount) const {
  const std::lock_guard lock(counts_->mutex);
  counts_->values[value] += amount;
}

prometheus::MetricFamily CounterFamily::Counts::describe() {
  prometheus::MetricFamily family{name, help, prometheus::MetricType::Counter, {}};
  const std::lock_guard lock(mutex);
  family.metric.reserve(values.size());
  for (const auto& [value, count] : values) {
    prometheus::ClientMetric metric;
    metric.label.push_back({label, value});
    metric.counter.value = count;
    family.metric.push_back(std::move(metric));
  }
  return family;
}

// Not prometheus-cpp's summary, which takes microseconds for each observation: the newest samples
// are kept as they are, and sorted when somebody looks.
struct Timer::Samples {
  static constexpr std::size_t kKept = 1024;
  static constexpr std::size_t kUnreadLimit = 4096;  // Beyond it nothing more is kept.
  static constexpr Duration kWindow = seconds(10);
  struct Sample {
    Duration at;
    double value;  // Milliseconds of what is a time.
  };

  Samples(std::string n, Labels l) : name(std::move(n)), labels(std::move(l)) {}
  prometheus::ClientMetric describe();
  void take_unread(std::vector<Reading>* readings);

  const std::string name;  // With dots.
  const Labels labels;
  std::mutex mutex;
  std::uint64_t count = 0;
  double sum = 0;
  std::vector<Sample> newest;  // A ring.
  bool is_read = false;        // By anybody at all.
  std::vector<double> unread;
};

void Timer::observe(Duration length) const {
  sample(std::chrono::duration<double, std::milli>(length).count());
}

void Timer::sample(double value) const {
  const Samples::Sample sample{system_clock().steady(), value};
  Samples& s = *samples_;
  const std::lock_guard lock(s.mutex);
  if (s.newest.size() < Samples::kKept) {
    s.newest.push_back(sample);
  } else {
    s.newest[s.count % Samples::kKept] = sample;
  }
  ++s.count;
  s.sum += value;
  if (s.is_read && s.unread.size() < Samples::kUnreadLimit) s.unread.push_back(value);
}

prometheus::ClientMetric Timer::Samples::describe() {
  prometheus::ClientMetric metric;
  for (const auto& [label, value] : labels) metric.label.push_back({label, value});
  std::vector<double> recent;
  {
    const std::lock_guard lock(mutex);
    const Duration since = system_clock().steady() - kWindow;
    for (const Sample& sample : newest) {
      if (sample.at >= since) recent.push_back(sample.value);
    }
    metric.summary.sample_count = count;
    metric.summary.sample_sum = sum;
  }
  std::sort(recent.begin(), recent.end());
  for (const double quantile : {0.5, 0.9, 0.99}) {
    const auto at = static_cast<std::size_t>(quantile * static_cast<double>(recent.size()));
    metric.summary.quantile.push_back(
        {quantile, recent.empty() ? std::numeric_limits<double>::quiet_NaN() : recent[at]});
  }
  return metric;
}

void Timer::Samples::take_unread(std::vector<Reading>* readings) {
  const std::lock_guard lock(mutex);
  is_read = true;
  for (const double value : std::exchange(unread, {}))
    readings->push_back({Reading::Kind::Timer, name, labels, value});
}

struct Metrics::Impl {
  // Declares a family; gives its name for Prometheus and, when there is none, its help.
  std::pair<std::string, std::string> declare(const std::string& name, const std::string& help) {
    const std::string shown = prometheus_name(name);
    const std::lock_guard lock(mutex);
    names[shown] = name;
    return {shown, help.empty() ? shown : help};
  }

  std::mutex mutex;                          // Of what follows; the registry has its own.
  std::map<std::string, std::string> names;  // By what Prometheus calls them.
  std::map<std::pair<std::string, Labels>, double> counted;  // At the last reading.
  std::map<std::pair<std::string, Labels>, std::shared_ptr<Timer::Samples>> timers;
  std::map<std::string, std::shared_ptr<CounterFamily::Counts>> families;
  prometheus::Registry registry{prometheus::Registry::InsertBehavior::Merge};
  std::vector<std::function<void()>> refreshers;
  std::mutex reading;  // Held while the readers run.
  std::vector<std::pair<std::function<std::vector<Series>()>, Shown>> readers;
};

Metrics::Metrics() : impl_(std::make_unique<Impl>()) {}
Metrics::~Metrics() = default;

Counter Metrics::counter(const std::string& name, const std::string& help, const Labels& labels) {
  const auto [shown, text] = impl_->declare(name, help);
  return Counter(
      &prometheus::BuildCounter().Name(shown).Help(text).Register(impl_->registry).Add(labels));
}

Gauge Metrics::gauge(const std::string& name, const std::string& help, const Labels& labels) {
  const auto [shown, text] = impl_->declare(name, help);
  return Gauge(
      &prometheus::BuildGauge().Name(shown).Help(text).Register(impl_->registry).Add(labels));
}

Timer Metrics::timer(const std::string& name, const Labels& labels) {
  const std::lock_guard lock(impl_->mutex);
  auto& samples = impl_->timers[{name, labels}];
  if (samples == nullptr) samples = std::make_shared<Timer::Samples>(name, labels);
  return Timer(samples);
}

Histogram Metrics::histogram(const std::string& name, const std::string& help,
                             const std::vector<double>& bounds, const Labels& labels) {
  const auto [shown, text] = impl_->declare(name, help);
  return Histogram(&prometheus::BuildHistogram()
                        .Name(shown)
                        .Help(text)
                        .Register(impl_->registry)
                        .Add(labels, bounds));
}

CounterFamily Metrics::counters(const std::string& name, const std::string& help,
                                const std::string& label) {
  const auto [shown, text] = impl_->declare(name, help);
  const std::lock_guard lock(impl_->mutex);
  auto& counts = impl_->families[name];
  if (counts == nullptr) {
    counts = std::make_shared<CounterFamily::Counts>();
    counts->name = shown;
    counts->help = text;
    counts->label = label;
  }
  return CounterFamily(counts);
}

void Metrics::add_series(std::function<std::vector<Series>()> read, Shown shown) {
  impl_->readers.emplace_back(std::move(read), shown);
}

std::vector<prometheus::MetricFamily> Metrics::read_series(bool is_for_text) {
  std::vector<prometheus::MetricFamily> families;
  const std::lock_guard reading(impl_->reading);
  for (const auto& [read, where] : impl_->readers) {
    if (where == Shown::OnlyInText && !is_for_text) continue;
    for (const Series& series : read()) {
      const bool is_counter = series.kind == Reading::Kind::Counter;
      const auto [shown, text] = impl_->declare(series.name, series.help);
      if (series.values.empty() && series.by_label.empty()) continue;
      auto& family = families.emplace_back(prometheus::MetricFamily{
          shown,
          text,
          is_counter ? prometheus::MetricType::Counter : prometheus::MetricType::Gauge,
          {}});
      family.metric.reserve(series.values.size() + series.by_label.size());
      for (const auto& [word, value] : series.by_label) {
        auto& metric = family.metric.emplace_back();
        metric.label.push_back({series.label, word});
        (is_counter ? metric.counter.value : metric.gauge.value) = value;
      }
      for (const auto& [labels, value] : series.values) {
        auto& metric = family.metric.emplace_back();
        for (const auto& [label, word] : labels) metric.label.push_back({label, word});
        (is_counter ? metric.counter.value : metric.gauge.value) = value;
      }
    }
  }
  return families;
}

// Everything but the timers.
std::vector<prometheus::MetricFamily> Metrics::collect(bool is_for_text) {
  for (const auto& refresh : impl_->refreshers) refresh();
  auto families = impl_->registry.Collect();
  for (auto& family : read_series(is_for_text)) families.push_back(std::move(family));
  const std::lock_guard lock(impl_->mutex);
  for (const auto& [name, counts] : impl_->families) {
    auto family = counts->describe();
    if (!family.metric.empty()) families.push_back(std::move(family));
  }
  return families;
}

std::vector<Reading> Metrics::take_readings() {
  std::vector<Reading> readings;
  const auto families = collect(false);
  const std::lock_guard lock(impl_->mutex);
  for (const auto& [key, samples] : impl_->timers) samples->take_unread(&readings);
  const auto before = std::exchange(impl_->counted, {});
  for (const prometheus::MetricFamily& family : families) {
    const std::string& name = impl_->names[family.name];
    if (!name.starts_with("dkron.")) continue;  // Those of the process are for Prometheus.
    for (const prometheus::ClientMetric& metric : family.metric) {
      Reading reading{Reading::Kind::Gauge, name, {}, metric.gauge.value};
      for (const auto& label : metric.label) reading.labels[label.name] = label.value;
      if (family.type == prometheus::MetricType::Counter) {
        reading.kind = Reading::Kind::Counter;
        reading.value = metric.counter.value;
        impl_->counted[{name, reading.labels}] = reading.value;
        const auto last = before.find({name, reading.labels});
        // One that was removed and came back begins anew.
        if (last != before.end() && last->second <= reading.value) reading.value -= last->second;
        if (reading.value == 0) continue;
      } else if (family.type != prometheus::MetricType::Gauge) {
        continue;
      }
      readings.push_back(std::move(reading));
    }
  }
  return readings;
}

void Metrics::on_collect(std::function<void()> refresh) {
  impl_->refreshers.push_back(std::move(refresh));
}

std::string Metrics::text() {
  auto families = collect(true);
  const std::lock_guard lock(impl_->mutex);
  for (const auto& [key, samples] : impl_->timers) {
    const std::string shown = prometheus_name(samples->name);
    if (families.empty() || families.back().name != shown)
      families.push_back({shown, shown, prometheus::MetricType::Summary, {}});
    families.back().metric.push_back(samples->describe());
  }
  return prometheus::TextSerializer().Serialize(families);
}

}  // namespace dkron::telemetry
