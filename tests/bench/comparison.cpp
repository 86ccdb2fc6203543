#include "comparison.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "report.h"

namespace dkron::bench {
namespace {

void print_columns(const std::string& name, const std::string& baseline, const std::string& current,
                   const std::string& ratio, const std::string& target, const char* verdict) {
  std::printf("%-54s %9s %9s  %-27s %-16s %s\n", name.c_str(), baseline.c_str(), current.c_str(),
              ratio.c_str(), target.c_str(), verdict);
  std::fflush(stdout);
}

// Empty without a baseline. Pairs in which the baseline's value is zero have no ratio.
std::vector<double> pair_ratios(const std::vector<std::vector<double>>& by_build) {
  std::vector<double> ratios;
  if (by_build.size() < 2) return ratios;
  for (std::size_t pair = 0; pair < by_build[0].size(); ++pair) {
    if (by_build[0][pair] != 0) ratios.push_back(by_build[1][pair] / by_build[0][pair]);
  }
  return ratios;
}

std::string describe_ratios(const std::vector<double>& ratios) {
  if (ratios.empty()) return "";
  std::string text = fmt::format("{:.3g}", median_of(ratios));
  if (ratios.size() == 1) return text;
  const auto [low, high] = std::ranges::minmax(ratios);
  return fmt::format("{} ({:.3g} to {:.3g})", text, low, high);
}

}  // namespace

Comparison::Comparison(const BenchOptions& options)
    : pairs_(options.pairs), is_long_(options.is_long) {
  if (!options.is_current_only) builds_.push_back({0, "baseline", options.baseline});
  builds_.push_back({static_cast<int>(builds_.size()), "current", options.server});
}

void Comparison::print_header() {
  print_columns("measure", "baseline", "current", "ratio (range)", "target", "");
}

void Comparison::measure(const std::vector<Figure>& figures, const Turn& turn) const {
  using ByBuild = std::vector<std::vector<double>>;
  std::vector<ByBuild> by_figure(figures.size(), ByBuild(builds_.size()));
  take_turns([&](const Build& build, int pair) {
    const std::vector<double> values = turn(build, pair);
    for (std::size_t i = 0; i < figures.size(); ++i) {
      by_figure[i][build.index].push_back(values.at(i));
      std::fprintf(stderr, "  %s: %s\n", figures[i].name.c_str(), format_figure(values[i]).c_str());
    }
  });
  for (std::size_t i = 0; i < figures.size(); ++i) print_row(figures[i], by_figure[i]);
}

void Comparison::take_turns(const std::function<void(const Build& build, int pair)>& turn) const {
  for (int pair = 0; pair < pairs_; ++pair) {
    for (std::size_t i = 0; i < builds_.size(); ++i) {
      const Build& build = builds_[(i + pair) % builds_.size()];
      std::fprintf(stderr, "pair %d of %d, %s\n", pair + 1, pairs_, build.name.c_str());
      turn(build, pair);
    }
  }
}

void Comparison::print_row(const Figure& figure, const std::vector<std::vector<double>>& by_build) {
  const std::vector<double> ratios = pair_ratios(by_build);
  const double current = median_of(by_build.back());
  const bool is_ratio = figure.bound == Bound::RatioAtLeast || figure.bound == Bound::RatioAtMost;
  const bool is_minimum = figure.bound == Bound::RatioAtLeast || figure.bound == Bound::AtLeast;
  std::string target;
  const char* verdict = "";
  if (figure.bound != Bound::None && !(is_ratio && ratios.empty())) {
    const double value = is_ratio ? median_of(ratios) : current;
    verdict = (is_minimum ? value >= figure.target : value <= figure.target) ? "met" : "MISSED";
    target = fmt::format("{} {} {:.3g}", is_ratio ? "ratio" : "current",
                         is_minimum ? ">=" : "<=", figure.target);
  }
  print_columns(figure.name, by_build.size() > 1 ? format_figure(median_of(by_build[0])) : "",
                format_figure(current), describe_ratios(ratios), target, verdict);
}

}  // namespace dkron::bench
