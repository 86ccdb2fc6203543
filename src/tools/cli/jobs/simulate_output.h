// The report of `dkron simulate`, as text for a terminal and as JSON. Pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "tools/simulate/report.h"

namespace dkron::cli {

struct SimulationResult {
  simulate::Scenario scenario;
  std::vector<std::string_view> duration_sources;  // By job: "given", "observed" or "default".
  simulate::Report report;
  std::vector<std::string> failed_checks;
};

std::string simulation_text(const SimulationResult& result);
std::string simulation_json(const SimulationResult& result);

}  // namespace dkron::cli
