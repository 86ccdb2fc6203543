// The one table that the benchmark driver prints: what was measured, the aim, and the original's
// figure on a like machine (docs/benchmarks.md).
#pragma once

#include <string>
#include <vector>

namespace dkron::bench {

// `better`: +1 when more is better, -1 when less is; 0: no aim.
void report(const std::string& name, double value, const std::string& unit, double aim, int better,
            const std::string& original = "");
void note(const std::string& text);
std::string format_figure(double value);

// `values` must not be empty.
double median_of(std::vector<double> values);
// The nearest-rank percentile. `values` must not be empty, and `share` is in (0, 1].
double percentile_of(std::vector<double> values, double share);

}  // namespace dkron::bench
