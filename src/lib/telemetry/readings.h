// Readings: what the instruments say for those who are sent metrics (StatsD), instead of asking.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

namespace dkron::telemetry {

struct Reading {
  enum class Kind { Counter, Gauge, Timer };
  Kind kind = Kind::Counter;
  std::string name;  // With dots: "dkron.scheduler.job_add".
  std::map<std::string, std::string> labels;
  double value = 0;  // A counter's increase since the last time; a timer's milliseconds.
};

// What somebody keeps himself, since its labels come and go: a counter or a gauge.
struct Series {
  Reading::Kind kind = Reading::Kind::Gauge;
  std::string name;  // With dots, as in Metrics.
  std::string help;  // Empty: the name.
  std::vector<std::pair<std::map<std::string, std::string>, double>> values{};  // By labels.
  // Further values, which have only this label. It is cheaper when there are very many.
  std::string label{};
  std::vector<std::pair<std::string, double>> by_label{};
};

}  // namespace dkron::telemetry
