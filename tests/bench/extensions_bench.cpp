// What plugins and executors cost: the time of a plugin call, and the memory of an idle server.
// Each figure is a difference between two things that take turns, so that a change in the machine's
// load affects both.
#include <boost/json.hpp>
#include <chrono>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "benches.h"
#include "http_load.h"
#include "lib/base/clock.h"
#include "report.h"
#include "server_process.h"
#include "used_server.h"

namespace dkron::bench {
namespace {

constexpr int kPluginTurns = 11;
constexpr int kRunsPerTurn = 50;
constexpr int kGrowthTurns = 5;
constexpr double kSettlingSeconds = 5;

// The figures of the turns, and their medians.
class Turns {
 public:
  void add(double baseline, double measured) {
    baselines_.push_back(baseline);
    measured_.push_back(measured);
    differences_.push_back(measured - baseline);
  }
  double baseline() const { return median_of(baselines_); }
  double measured() const { return median_of(measured_); }
  double difference() const { return median_of(differences_); }

 private:
  std::vector<double> baselines_;
  std::vector<double> measured_;
  std::vector<double> differences_;
};

// From the start to the end of the execution. The time of the request would not do: it is mostly
// Raft's batching delay, in which a call can hide.
double median_run_ms(const ServerProcess& server, const std::string& job) {
  const std::string path = "/v1/jobs/" + job;
  const Instant began = system_clock().wall();
  const auto run = [&path](std::uint64_t) { return make_post(path + "/run?wait=true", ""); };
  const LoadResult result = run_load({server.port(), 1, kRunsPerTurn, 60, run});
  if (result.errors > 0) note("errors: " + result.first_error);
  std::vector<double> durations;
  const auto executions = boost::json::parse(fetch(server.port(), make_get(path + "/executions")));
  for (const auto& execution : executions.as_array()) {
    const auto time = [&execution](const char* field) {
      return parse_rfc3339(std::string_view(execution.at(field).as_string())).value();
    };
    const std::chrono::duration<double, std::milli> took = time("finished_at") - time("started_at");
    if (time("started_at") >= began) durations.push_back(took.count());
  }
  return median_of(std::move(durations));
}

double idle_resident_mb(const std::string& binary) {
  const ServerProcess server(binary);
  run_job_and_load_ui(server);
  wait_seconds(kSettlingSeconds);
  return server.resident_mb();
}

}  // namespace

void bench_plugin(const BenchOptions& options) {
  const auto plugins = std::filesystem::absolute(options.server).parent_path() / "tests/plugins";
  if (!std::filesystem::exists(plugins / "dkron-executor-noop"))
    return note("the Go plugins were not built; run packaging/install-deps");
  const ServerProcess server(options.server, std::vector{"--plugin-dir=" + plugins.string()});
  // An http job without a URL reaches its executor, which ends the run at once.
  for (const char* name : {"http", "noop"}) {
    const boost::json::object job = {{"name", name}, {"schedule", "@manually"}, {"executor", name}};
    fetch(server.port(), make_post("/v1/jobs", boost::json::serialize(job)));
    median_run_ms(server, name);  // Warms up, and starts the plugin.
  }
  Turns turns;
  for (int turn = 0; turn < kPluginTurns; ++turn) {
    const double baseline = median_run_ms(server, "http");
    turns.add(baseline, median_run_ms(server, "noop"));
  }
  report("run that does no work, median", turns.baseline(), "ms", 0, 0);
  report("run of a no-op Go plugin, median", turns.measured(), "ms", 0, 0);
  report("added by the plugin call", turns.difference(), "ms", 1, -1);
  const auto job = boost::json::parse(fetch(server.port(), make_get("/v1/jobs/noop")));
  report("failed runs of the plugin", job.at("error_count").to_number<double>(), "", 0, -1);
}

void bench_growth(const BenchOptions& options) {
  if (options.baseline.empty()) return note("growth needs --baseline=PATH, another dkron program");
  Turns turns;
  for (int turn = 0; turn < kGrowthTurns; ++turn) {
    const double baseline = idle_resident_mb(options.baseline);
    turns.add(baseline, idle_resident_mb(options.server));
  }
  report("idle, resident, baseline", turns.baseline(), "MB", 0, 0);
  report("idle, resident, this build", turns.measured(), "MB", 0, 0);
  report("idle, growth over the baseline", turns.difference(), "MB", 3, -1);
}

}  // namespace dkron::bench
