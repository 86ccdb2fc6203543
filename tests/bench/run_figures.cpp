#include "run_figures.h"

#include <algorithm>
#include <boost/json.hpp>
#include <chrono>

#include "http_load.h"

namespace dkron::bench {
namespace {

namespace json = boost::json;

Instant time_of(const json::object& object, const char* name) {
  return parse_rfc3339(std::string_view(object.at(name).as_string())).value_or(Instant());
}

json::array get_list(const ServerProcess& server, const std::string& path) {
  return json::parse(fetch(server.port(), make_get(path))).as_array();
}

}  // namespace

void post_jobs(const ServerProcess& server, int count, const std::string& members) {
  LoadOptions load;
  load.port = server.port();
  load.connections = std::min(count, 16);
  load.requests = static_cast<std::uint64_t>(count);
  load.make_request = [&](std::uint64_t i) {
    return make_post("/v1/jobs", "{\"name\":\"run-" + std::to_string(i) + "\"," + members + "}");
  };
  run_load(load);
}

double RunFigures::lag_ms(double p) const {
  if (lags_ms.empty()) return 0;
  return lags_ms[static_cast<std::size_t>(p * static_cast<double>(lags_ms.size() - 1))];
}

RunFigures read_runs(const ServerProcess& server, int jobs, Instant from, Instant to, int stride) {
  RunFigures runs;
  for (int i = 0; i < jobs; i += stride) {
    const std::string path = "/v1/jobs/run-" + std::to_string(i);
    for (const json::value& value : get_list(server, path + "/executions?output_size_limit=1")) {
      const json::object& e = value.as_object();
      const Instant scheduled = time_of(e, "scheduled_at");
      const Instant finished = time_of(e, "finished_at");
      if (scheduled < from || scheduled >= to || finished.is_zero()) continue;
      runs.lags_ms.push_back(
          std::chrono::duration<double, std::milli>(time_of(e, "started_at") - scheduled).count());
      if (finished - scheduled >= seconds(1)) ++runs.unfinished_in_second;
      if (!e.at("success").as_bool()) ++runs.failed;
    }
    for (const json::value& value : get_list(server, path + "/ledger?_start=0&_end=1000")) {
      const json::object& row = value.as_object();
      const Instant at = time_of(row, "scheduled_at");
      if (at < from || at >= to) continue;
      std::string key(row.at("outcome").as_string());
      if (!row.at("reason").as_string().empty())
        key += " (" + std::string(row.at("reason").as_string()) + ")";
      runs.outcomes[key] += static_cast<int>(row.at("count").as_int64());
    }
  }
  std::sort(runs.lags_ms.begin(), runs.lags_ms.end());
  return runs;
}

std::string watch_memory(const ServerProcess& server, double duration_s) {
  constexpr int kLooks = 10;
  std::string text;
  for (int i = 0; i < kLooks; ++i) {
    wait_seconds(duration_s / kLooks);
    text += std::to_string(static_cast<int>(server.resident_mb())) + " ";
  }
  return text + "MB";
}

std::string describe(const std::map<std::string, int>& outcomes) {
  std::string text;
  for (const auto& [outcome, count] : outcomes)
    text += (text.empty() ? "" : ", ") + std::to_string(count) + " " + outcome;
  return text;
}

}  // namespace dkron::bench
