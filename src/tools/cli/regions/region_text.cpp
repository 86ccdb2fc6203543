#include "tools/cli/regions/region_text.h"

#include <array>
#include <boost/json.hpp>
#include <cmath>
#include <cstdio>

#include "lib/base/text/saved_text.h"
#include "lib/codec/json_fields.h"
#include "tools/cli/output/columns.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

std::string region_lag(const json::object& object, std::string_view field) {
  const auto lag = codec::find_number(&object, field);
  if (!lag) return "-";
  std::array<char, 32> text{};
  std::snprintf(text.data(), text.size(), "%.1fs", *lag);
  return shown_duration(milliseconds(std::llround(*lag * 1000)), text.data());
}

std::string yes_no_or_dash(const json::object& object, std::string_view name) {
  if (text_of(object, name).empty()) return "-";
  return is_true(object, name) ? "yes" : "no";
}

std::string labeled_lines(const std::string& label, const json::array& lines) {
  std::string text;
  for (const json::value& line : lines) {
    if (line.is_string())
      text += escape_control_characters(label + with_shown_times(std::string(line.get_string()))) +
              "\n";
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

constexpr Column kRegionColumns[] = {{"REGION", "name"},
                                     {"ROLE", "role"},
                                     {"SERVERS", "servers", length_of},
                                     {"NODES", "live_nodes"},
                                     {"LAG", "lag_seconds", region_lag},
                                     {"READY", "failover_ready", yes_no_or_dash}};
constexpr Column kRegionServerColumns[] = {{"SERVER", "name"},
                                           {"REGION", "+region"},
                                           {"STATUS", "status"},
                                           {"VOTER", "voter", yes_no_or_dash},
                                           {"LAG", "lag_seconds", region_lag},
                                           {"DECRYPTS", "can_decrypt", yes_no_or_dash}};

}  // namespace

const Table kRegionTable{"Regions", kRegionColumns, "name", "regions"};
const Table kRegionServerTable{"RegionServer", kRegionServerColumns};

std::string switch_note(const json::object& federation) {
  const json::object* change = codec::find_object(&federation, "switch");
  if (change == nullptr) return "";
  return "Switching to " + escape_control_characters(text_of(*change, "to")) + " since " +
         time_of(*change, "since") + ".\n";
}

std::string regions_report(const json::object& federation) {
  json::array servers;
  std::string problems;
  for (const json::value& value : array_in(federation, "regions")) {
    const json::object* region = value.if_object();
    if (region == nullptr) continue;
    problems += region_problems(*region);
    for (const json::value& item : array_in(*region, "servers")) {
      if (item.is_object())
        servers.emplace_back(item).get_object()["+region"] = text_of(*region, "name");
    }
  }
  return switch_note(federation) + "\n" + table_text(kRegionServerTable, servers) +
         (problems.empty() ? "" : "\n" + problems);
}

std::string switch_plan_text(const json::object& plan) {
  const std::string warnings = labeled_lines("Warning: ", array_in(plan, "warnings"));
  std::string text = with_shown_times(text_of(plan, "text"));
  if (warnings.empty()) return text;
  return text + "\n" + warnings + jobs_without_node_text(plan);
}

}  // namespace dkron::cli
