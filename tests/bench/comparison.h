// Comparison: lets the baseline and the current build take turns, and prints the table of
// `compare`.
//
// A pair is one turn of each build. The build that goes first alternates, so that a drift in the
// machine's speed favours neither. A figure's ratio is the median of the ratios within the pairs.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "benches.h"

namespace dkron::bench {

struct Build {
  int index = 0;  // In Comparison::builds().
  std::string name;
  std::string binary;
};

// A "ratio" bound applies to current / baseline, and the others to the current build's value.
enum class Bound : std::uint8_t { None, RatioAtLeast, RatioAtMost, AtLeast, AtMost };

// The baseline is the latest release, and a figure may be 5% worse than its value.
inline constexpr double kLowestRateRatio = 0.95;
inline constexpr double kHighestCostRatio = 1.05;

struct Figure {
  std::string name;
  Bound bound = Bound::None;
  double target = 0;
};

class Comparison {
 public:
  // Returns one value for each figure.
  using Turn = std::function<std::vector<double>(const Build& build, int pair)>;

  explicit Comparison(const BenchOptions& options);

  // The baseline, unless it is left out, and then the current build.
  const std::vector<Build>& builds() const { return builds_; }
  int pairs() const { return pairs_; }
  bool is_long() const { return is_long_; }

  static void print_header();

  // Runs all pairs with progress on stderr, and prints one row for each figure.
  void measure(const std::vector<Figure>& figures, const Turn& turn) const;

  // The two halves of measure(), for figures that are computed from all turns together.
  void take_turns(const std::function<void(const Build& build, int pair)>& turn) const;
  static void print_row(const Figure& figure, const std::vector<std::vector<double>>& by_build);

 private:
  std::vector<Build> builds_;
  int pairs_;
  bool is_long_;
};

}  // namespace dkron::bench
