// Runs through the shell executor, /bin/true, all due at the same second, on one node.
#include <algorithm>
#include <chrono>
#include <cstdio>

#include "benches.h"
#include "http_load.h"
#include "lib/base/clock.h"
#include "lib/base/time.h"
#include "report.h"
#include "run_figures.h"
#include "server_process.h"
#include "used_server.h"

namespace dkron::bench {
namespace {

constexpr int kAtOnce = 32;
constexpr int kLongFromJobs = 300;  // Fewer tell nothing more in ten minutes.

void create_jobs(const ServerProcess& server, int count, const std::string& schedule) {
  post_jobs(server, count,
            "\"schedule\":\"" + schedule +
                "\",\"executor\":\"shell\",\"keep_executions\":1000,"
                "\"executor_config\":{\"command\":\"/bin/true\"}");
}

Instant now() {
  return system_clock().wall();
}

// `jobs` jobs, each due every second, for `duration_s`; gives what the instants came to.
RunFigures measure(const ServerProcess& server, int jobs, double duration_s) {
  create_jobs(server, jobs, "* * * * * *");
  wait_seconds(2);
  const Instant from = now();
  wait_seconds(duration_s);
  const Instant to = now() - seconds(2);
  return read_runs(server, jobs, from, to);
}

void bench_burst(const BenchOptions& options, int jobs, double raw, const char* original) {
  ServerProcess server(options.server);
  const double duration_s = options.is_long && jobs >= kLongFromJobs ? 600 : 15;
  create_jobs(server, jobs, "* * * * * *");
  wait_seconds(3);
  const double resident_before = server.resident_mb();
  const double cpu_before = server.cpu_seconds();
  const Instant from = now();
  const std::string memory = watch_memory(server, duration_s);
  const Instant to = now() - seconds(2);
  const double cpu = server.cpu_seconds() - cpu_before;
  const double resident_after = server.resident_mb();
  const RunFigures runs = read_runs(server, jobs, from, to);
  const std::string name = std::to_string(jobs) + " jobs every second";
  report(name + ", start lag p99", runs.lag_ms(0.99), "ms", 2 * jobs / raw * 1000, -1, original);
  report(name + ", start lag p50", runs.lag_ms(0.5), "ms", 0, 0);
  report(name + ", ended behind their second", static_cast<double>(runs.unfinished_in_second), "",
         0, -1);
  report(name + ", server CPU per run", cpu / (jobs * duration_s) * 1e6, "us", 0, 0);
  report(name + ", growth of resident memory", resident_after - resident_before, "MB", 0, 0);
  note(name + ": " + describe(runs.outcomes) + ", " + std::to_string(runs.failed) +
       " failed; resident " + memory);
}

}  // namespace

void bench_runs(const BenchOptions& options) {
  const double raw = raw_spawn_rate(4'000, kAtOnce);
  report("raw rate of this machine (posix_spawn, 32 at once)", raw, "/s", 0, 0);
  {
    ServerProcess server(options.server);
    const RunFigures runs = measure(server, 1, 30);
    report("1 job every second, start lag p99", runs.lag_ms(0.99), "ms", 5, -1);
    report("1 job every second, start lag p50", runs.lag_ms(0.5), "ms", 0, 0);
  }
  bench_burst(options, 100, raw, "303");
  bench_burst(options, 300, raw, "seconds");
  bench_burst(options, 1'000, raw, "exits");
}

void bench_overload(const BenchOptions& options) {
  const double raw = raw_spawn_rate(4'000, kAtOnce);
  constexpr int kJobs = 5'000;
  ServerProcess server(options.server, std::vector<std::string>{"--enable-prometheus"});
  create_jobs(server, kJobs, "* * * * * *");
  wait_seconds(3);
  const auto gauge = [&server](const std::string& name) {
    const std::string text = fetch(server.port(), make_get("/metrics"));
    const auto at = text.find("\n" + name + " ");
    return at == std::string::npos ? 0 : std::atof(text.c_str() + at + name.size() + 2);
  };
  const auto finished = [&server] {
    const std::string text = fetch(server.port(), make_get("/metrics"));
    double total = 0;
    for (auto at = text.find("\ndkron_job_executions_succeeded_total{"); at != std::string::npos;
         at = text.find("\ndkron_job_executions_succeeded_total{", at + 1)) {
      total += std::atof(text.c_str() + text.find("} ", at) + 2);
    }
    return total;
  };
  const double before = finished();
  const auto start = std::chrono::steady_clock::now();
  wait_seconds(options.is_long ? 600 : 20);
  const double rate =
      (finished() - before) /
      std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
  report("5,000 jobs every second (overload), runs", rate, "/s", 0.6 * raw, 1, "exits");
  report("the same as a share of the raw rate", 100 * rate / raw, "%", 60, 1);
  report("instants recorded as missed (overload)",
         gauge("dkron_instants_without_run_total{reason=\"overload\"}"), "", 0, 0);
  report("resident in overload", server.resident_mb(), "MB", 0, 0);
  // Without its cause the overload ends by itself.
  LoadOptions load;
  load.port = server.port();
  load.connections = 8;
  load.requests = kJobs - 100;
  load.make_request = [](std::uint64_t i) {
    return make_post("/v1/jobs/run-" + std::to_string(100 + i) + "/toggle?disabled=true", "");
  };
  run_load(load);
  const auto eased = std::chrono::steady_clock::now();
  while (gauge("dkron_runs_waiting") > 0 || gauge("dkron_jobs_held_back") > 0) {
    if (std::chrono::steady_clock::now() - eased > std::chrono::seconds(120)) break;
    wait_seconds(0.2);
  }
  report("backlog gone behind the overload",
         std::chrono::duration<double>(std::chrono::steady_clock::now() - eased).count(), "s", 0,
         0);
  const Instant calm = now();
  wait_seconds(8);
  const RunFigures after = read_runs(server, 100, calm + seconds(1), now() - seconds(2));
  report("100 jobs left after the overload, start lag p99", after.lag_ms(0.99), "ms",
         2 * 100 / raw * 1000, -1);
  note("after the overload: " + describe(after.outcomes));
}

void bench_idle(const BenchOptions& options) {
  ServerProcess server(options.server);
  run_job_and_load_ui(server);
  wait_seconds(3);
  const double before = server.cpu_seconds();
  constexpr double kSeconds = 20;
  wait_seconds(kSeconds);
  report("idle, resident", server.resident_mb(), "MB", 55, -1, "75");
  report("idle, private", server.anonymous_mb(), "MB", 0, 0);
  report("idle, CPU", (server.cpu_seconds() - before) / kSeconds * 100, "%", 0.5, -1);
}

}  // namespace dkron::bench
