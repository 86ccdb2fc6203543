#include "tools/cli/regions/region_text.h"

#include <array>
#include <boost/json.hpp>
#include <cstdio>

#include "lib/base/text/saved_text.h"
#include "lib/codec/json_fields.h"
#include "tools/cli/table.h"

namespace dkron::cli {
namespace {

std::string region_lag(const json::object& object) {
  const auto lag = codec::find_number(&object, "lag_seconds");
  if (!lag) return "-";
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.1fs", *lag);
  return text.data();
}

std::string yes_no_or_dash(const json::object& object, std::string_view name) {
  if (text_of(object, name).empty()) return "-";
  return is_true(object, name) ? "yes" : "no";
}

std::string labeled_lines(const std::string& label, const json::array& lines) {
  std::string text;
  for (const json::value& line : lines) {
    if (line.is_string())
      text += escape_control_characters(label + std::string(line.get_string())) + "\n";
  }
  return text;
}

std::string jobs_without_node_text(const json::object& object) {
  const json::object* jobs = codec::find_object(&object, "jobs_without_node");
  return jobs != nullptr ? labeled_lines("  Job: ", array_in(*jobs, "examples")) : "";
}

std::string region_problems(const json::object& region) {
  const std::string label = "Problem in " + text_of(region, "name") + ": ";
  return labeled_lines(label, array_in(region, "problems")) + jobs_without_node_text(region);
}

}  // namespace

std::string regions_table(const json::object& federation) {
  std::vector<std::vector<std::string>> rows;
  for (const json::value& value : array_in(federation, "regions")) {
    const json::object* region = value.if_object();
    if (region == nullptr) continue;
    rows.push_back({text_of(*region, "name"), text_of(*region, "role"),
                    std::to_string(array_in(*region, "servers").size()),
                    text_of(*region, "live_nodes"), region_lag(*region),
                    yes_no_or_dash(*region, "failover_ready")});
  }
  std::string text = format_table({"REGION", "ROLE", "SERVERS", "NODES", "LAG", "READY"}, rows);
  if (const json::object* change = codec::find_object(&federation, "switch")) {
    text += "Switching to " + escape_control_characters(text_of(*change, "to")) + " since " +
            time_of(*change, "since") + ".\n";
  }
  return text;
}

std::string regions_report(const json::object& federation) {
  std::vector<std::vector<std::string>> rows;
  std::string problems;
  for (const json::value& value : array_in(federation, "regions")) {
    const json::object* region = value.if_object();
    if (region == nullptr) continue;
    problems += region_problems(*region);
    for (const json::value& item : array_in(*region, "servers")) {
      const json::object* server = item.if_object();
      if (server == nullptr) continue;
      rows.push_back({text_of(*server, "name"), text_of(*region, "name"),
                      text_of(*server, "status"), yes_no_or_dash(*server, "voter"),
                      region_lag(*server), yes_no_or_dash(*server, "can_decrypt")});
    }
  }
  return regions_table(federation) + "\n" +
         format_table({"SERVER", "REGION", "STATUS", "VOTER", "LAG", "DECRYPTS"}, rows) +
         (problems.empty() ? "" : "\n" + problems);
}

std::string switch_plan_text(const json::object& plan) {
  const std::string warnings = labeled_lines("Warning: ", array_in(plan, "warnings"));
  if (warnings.empty()) return text_of(plan, "text");
  return text_of(plan, "text") + "\n" + warnings + jobs_without_node_text(plan);
}

}  // namespace dkron::cli
