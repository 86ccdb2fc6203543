// The measures of `compare` that concern runs: their rate, their cost and their start lag.
#include <algorithm>
#include <cmath>
#include <cstdio>
#include <memory>
#include <utility>
#include <vector>

#include "child_process.h"
#include "cluster.h"
#include "fleet_cluster.h"
#include "job_load.h"
#include "measures.h"
#include "nginx.h"
#include "polling.h"
#include "report.h"
#include "run_figures.h"
#include "saturation.h"
#include "used_server.h"

namespace dkron::bench {
namespace {

constexpr int kRemoteJobs = 1'000;
constexpr double kFixedRateSeconds = 4;
constexpr int kLagJobs = 1'000;
constexpr int kSingleLagSeconds = 6;
constexpr int kBurstLagSeconds = 3;
constexpr double kIdleSeconds = 2;
constexpr int kSmallLagJobs = 100;
constexpr int kSmallLagSeconds = 5;
constexpr double kOverloadMultiple = 5;
constexpr int kOverloadSettlingSeconds = 3;  // With the usual warm-up, time for every job to run.
constexpr double kOverloadedSeconds = 10;
constexpr int kReplicatedAgents = 4;
constexpr int kReplicatedJobs = 5'000;
constexpr double kReplicatedSeconds = 6;

std::vector<Saturation> find_saturations(const Comparison& comparison) {
  std::vector<Saturation> loads;
  loads.reserve(comparison.builds().size());
  for (const Build& build : comparison.builds()) loads.emplace_back(build.binary);
  return loads;
}

std::vector<double> take_overload_turn(const Build& build, Saturation& saturation) {
  const double peak = saturation.measure().rate;
  const Nginx nginx;
  ServerProcess server(build.binary);
  const std::int64_t start =
      start_every_second(server, static_cast<int>(kOverloadMultiple * peak), nginx.job());
  const double rate =
      measure_run_cost(server, start + kOverloadSettlingSeconds, kOverloadedSeconds).rate;
  server.kill();
  return {peak, rate, rate / peak};
}

std::vector<double> take_replicated_turn(FleetCluster& fleet) {
  const RunCost cost = fleet.measure_single_runs(kReplicatedSeconds, kReplicatedJobs);
  return {cost.main_thread_us, cost.raft_thread_us,
          1e6 / std::max(cost.main_thread_us, cost.raft_thread_us), cost.rate};
}

std::vector<double> take_remote_turn(const Build& build, int /*pair*/) {
  const Nginx nginx;
  Cluster cluster(build.binary, {1, 0, {"--profile=lan"}});
  for (int i = 0; i < 2; ++i) cluster.add_agent({"--tag=pool=bench"});
  boost::json::object job = nginx.job();
  job["tags"].emplace_object()["pool"] = "bench:1";
  const ServerProcess& leader = cluster.leader();
  const std::int64_t start = start_every_second(leader, kRemoteJobs, std::move(job));
  const RunCost cost = measure_run_cost(leader, start, kFixedRateSeconds);
  return {cost.cpu_us, cost.rate};
}

std::vector<double> take_fleet_turn(FleetCluster& fleet) {
  fleet.measure_job_on_all();  // Opens the connections.
  const double on_all = median_of(
      {fleet.measure_job_on_all(), fleet.measure_job_on_all(), fleet.measure_job_on_all()});
  const RunCost cost = fleet.measure_single_runs(kFixedRateSeconds);
  return {on_all * 1000, cost.cpu_us, cost.rate};
}

// In milliseconds. The runs of the first second are a warm-up.
std::vector<double> measure_start_lags(const ServerProcess& server, const Nginx& nginx, int jobs,
                                       int duration_s) {
  const std::int64_t from = start_every_second(server, jobs, nginx.job()) + 1;
  const std::int64_t to = from + duration_s;
  // Reading the executions is a load too, so it waits until the last measured runs have finished.
  wait_until_time(static_cast<double>(to));
  RunFigures runs = read_runs(server, jobs, Instant::from_unix(from), Instant::from_unix(to));
  if (runs.lags_ms.empty()) fatal("no run finished during the measurement");
  if (std::ssize(runs.lags_ms) < std::ptrdiff_t{jobs} * duration_s || runs.failed > 0) {
    note("start lag: only " + std::to_string(runs.lags_ms.size() - runs.failed) +
         " runs succeeded; " + describe(runs.outcomes));
  }
  return std::move(runs.lags_ms);
}

std::vector<double> take_lag_turn(const Build& build, int /*pair*/) {
  const Nginx nginx;
  ServerProcess server(build.binary);
  run_job_and_load_ui(server);
  wait_seconds(kIdleSeconds);
  const double idle_mb = server.resident_mb();
  const std::vector<double> single = measure_start_lags(server, nginx, 1, kSingleLagSeconds);
  const std::vector<double> small =
      measure_start_lags(server, nginx, kSmallLagJobs, kSmallLagSeconds);
  const std::vector<double> burst = measure_start_lags(server, nginx, kLagJobs, kBurstLagSeconds);
  server.kill();
  return {percentile_of(single, 0.5), percentile_of(single, 0.99), percentile_of(small, 0.5),
          percentile_of(burst, 0.5),  percentile_of(burst, 0.99),  idle_mb};
}

std::vector<double> take_arrival_turn(const Build& build, int /*pair*/) {
  constexpr double kHalfMillisecond = 0.5;  // The log cuts its times to milliseconds.
  const Nginx nginx;
  ServerProcess server(build.binary);
  const auto first =
      static_cast<double>(start_every_second(server, kSmallLagJobs, nginx.counted_job(0)));
  wait_until_time(first + kSmallLagSeconds + 0.5);
  server.kill();
  std::vector<double> first_lags_ms, lags_ms;
  for (const double time : nginx.read_arrivals(1).times)
    (time < first + 1 ? first_lags_ms : lags_ms)
        .push_back(1'000 * std::fmod(time, 1) + kHalfMillisecond);
  if (first_lags_ms.empty() || lags_ms.size() != std::size_t{kSmallLagJobs} * kSmallLagSeconds)
    fatal("the requests did not all arrive within their second");
  return {median_of(lags_ms), percentile_of(lags_ms, 0.99), median_of(first_lags_ms)};
}

}  // namespace

void compare_http(const Comparison& comparison) {
  std::vector<Saturation> loads = find_saturations(comparison);
  const std::vector<Figure> figures = {
      {"http: recorded runs per second", Bound::RatioAtLeast, 1.5},
      {"http: server CPU per run (us)", Bound::RatioAtMost, kHighestCostRatio},
      {"http: written to disk per run (bytes)", Bound::RatioAtMost, kHighestCostRatio}};
  comparison.measure(figures, [&loads](const Build& build, int) {
    const RunCost cost = loads[build.index].measure();
    return std::vector{cost.rate, cost.cpu_us, cost.written_bytes};
  });
}

void compare_overload(const Comparison& comparison) {
  std::vector<Saturation> loads = find_saturations(comparison);
  const std::vector<Figure> figures = {{"overload: peak runs per second"},
                                       {"overload: runs per second with five times as many due"},
                                       {"overload: share of the peak rate", Bound::AtLeast, 0.8}};
  comparison.measure(figures, [&loads](const Build& build, int) {
    return take_overload_turn(build, loads[build.index]);
  });
}

void compare_remote(const Comparison& comparison) {
  comparison.measure({{"remote: leader CPU per run (us)", Bound::RatioAtMost, kHighestCostRatio},
                      {"remote: recorded runs per second, of 1,000 due"}},
                     take_remote_turn);
}

// Joining the agents is slow, so both clusters stay up. The one that waits only gossips.
void compare_fleet(const Comparison& comparison) {
  std::vector<std::unique_ptr<FleetCluster>> fleets;
  for (const Build& build : comparison.builds()) {
    std::fprintf(stderr, "joining 1,000 agents, %s\n", build.name.c_str());
    fleets.push_back(std::make_unique<FleetCluster>(build.binary, build.index));
    fleets.back()->join_agents();
  }
  const std::vector<Figure> figures = {
      {"fleet: a job on 1,000 agents, until recorded (ms)", Bound::RatioAtMost, kHighestCostRatio},
      {"fleet: leader CPU per run (us)", Bound::RatioAtMost, kHighestCostRatio},
      {"fleet: recorded runs per second, of 2,000 due"}};
  comparison.measure(figures, [&fleets](const Build& build, int) {
    return take_fleet_turn(*fleets[build.index]);
  });
}

void compare_replicated(const Comparison& comparison) {
  std::vector<std::unique_ptr<FleetCluster>> fleets;
  for (const Build& build : comparison.builds()) {
    fleets.push_back(std::make_unique<FleetCluster>(build.binary, build.index, kReplicatedAgents));
    fleets.back()->join_agents();
  }
  const std::vector<Figure> figures = {
      {"replicated: leader's main thread, CPU per run (us)"},
      {"replicated: leader's Raft thread, CPU per run (us)"},
      {"replicated: derived limit, runs per second", Bound::RatioAtLeast, kLowestRateRatio},
      {"replicated: recorded runs per second, of 5,000 due"}};
  comparison.measure(figures, [&fleets](const Build& build, int) {
    return take_replicated_turn(*fleets[build.index]);
  });
}

void compare_arrival(const Comparison& comparison) {
  comparison.measure({{"arrival: 100 requests due together, p50 (ms)", Bound::RatioAtMost, 0.5},
                      {"arrival: the same, p99 (ms)"},
                      {"arrival: the first time, p50 (ms)"}},
                     take_arrival_turn);
}

void compare_lag(const Comparison& comparison) {
  comparison.measure(
      {{"lag: 1 run per second, p50 (ms)", Bound::RatioAtMost, kHighestCostRatio},
       {"lag: 1 run per second, p99 (ms)", Bound::RatioAtMost, kHighestCostRatio},
       {"lag: 100 runs due together, p50 (ms)", Bound::RatioAtMost, kHighestCostRatio},
       {"lag: 1,000 runs per second, p50 (ms)", Bound::RatioAtMost, kHighestCostRatio},
       {"lag: 1,000 runs per second, p99 (ms)", Bound::RatioAtMost, kHighestCostRatio},
       {"lag: idle resident memory (MB)", Bound::AtMost, 55}},
      take_lag_turn);
}

}  // namespace dkron::bench
