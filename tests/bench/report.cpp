#include "report.h"

#include <algorithm>
#include <cmath>
#include <cstdio>

namespace dkron::bench {

std::string format_figure(double value) {
  char text[32];
  std::snprintf(text, sizeof text, value >= 100 ? "%.0f" : value >= 10 ? "%.1f" : "%.2f", value);
  return text;
}

void report(const std::string& name, double value, const std::string& unit, double aim, int better,
            const std::string& original) {
  const bool reached = better > 0 ? value >= aim : value <= aim;
  const std::string aim_text = better == 0 ? "" : (better > 0 ? ">= " : "<= ") + format_figure(aim);
  std::printf("%-52s %12s %-6s %12s %-8s %s\n", name.c_str(), format_figure(value).c_str(),
              unit.c_str(), aim_text.c_str(),
              better == 0 ? ""
              : reached   ? "reached"
                          : "MISSED",
              original.c_str());
  std::fflush(stdout);
}

void note(const std::string& text) {
  std::printf("# %s\n", text.c_str());
  std::fflush(stdout);
}

double median_of(std::vector<double> values) {
  std::ranges::sort(values);
  return values.at(values.size() / 2);
}

double percentile_of(std::vector<double> values, double share) {
  std::ranges::sort(values);
  const double rank = std::ceil(share * static_cast<double>(values.size()));
  return values.at(static_cast<std::size_t>(rank) - 1);
}

}  // namespace dkron::bench
