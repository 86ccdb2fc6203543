// Two scenarios under a steady load: many frequent jobs across failovers, and a million jobs spread
// over a period. The jobs start and expire at fixed times, so the number of scheduled times is
// known exactly and can be compared with what the servers recorded.
#include <algorithm>
#include <cmath>
#include <string>
#include <vector>

#include "benches.h"
#include "cluster.h"
#include "job_load.h"
#include "measures.h"
#include "nginx.h"
#include "polling.h"
#include "report.h"
#include "run_figures.h"
#include "saturation.h"

namespace dkron::bench {
namespace {

constexpr int kMemorySamples = 10;
constexpr int kFrequentPeriodSeconds = 5;
constexpr double kKillDelaySeconds = 0.2;  // After a scheduled time, so that runs are in flight.
constexpr double kSpreadShare = 0.7;
constexpr int kShortSpreadPeriodSeconds = 10;
constexpr std::int64_t kDaySeconds = 86'400;
constexpr std::int64_t kSavingMarginSeconds = 5;

// The scheduled times of a scenario are in [from, to), in Unix seconds.
struct Window {
  std::int64_t from = 0;
  std::int64_t to = 0;

  double sample_time(int sample) const {
    return static_cast<double>(from) + static_cast<double>(to - from) * sample / kMemorySamples;
  }
};

Window plan_window(bool is_long, int jobs) {
  const std::int64_t from = second_after_saving(jobs) + kSavingMarginSeconds;
  return {from, from + (is_long ? 600 : 30)};
}

// Makes the job due at `first` and then every `period_s`, until the window ends.
boost::json::object schedule_within(boost::json::object job, const Window& window,
                                    std::int64_t first, int period_s) {
  job["schedule"] = "@every " + std::to_string(period_s) + "s";
  if (first < window.to) {
    job["starts_at"] = format_unix_time(first);
    job["expires_at"] = format_rfc3339(Instant::from_unix(window.to) - milliseconds(1));
  } else {
    job["starts_at"] = format_unix_time(first + kDaySeconds);
  }
  return job;
}

void check_saved_in_time(const Window& window) {
  if (now_seconds() > static_cast<double>(window.from))
    note("saving the jobs took longer than planned, so some scheduled times will count as missed");
}

// Waits for `expected` results, but no longer than the missed-run window and the lost-run timeout.
RunTotals wait_for_results(const ServerProcess& server, double expected) {
  const double deadline = now_seconds() + 70;
  RunTotals totals = read_run_totals(server);
  while (totals.succeeded + totals.failed < expected && now_seconds() < deadline) {
    wait_seconds(0.5);
    totals = read_run_totals(server);
  }
  return totals;
}

void report_memory_growth(const std::string& name, const std::vector<double>& samples_mb) {
  report(name + ": memory growth, second half",
         samples_mb.back() - samples_mb[kMemorySamples / 2 - 1], "MB", 0, 0);
  std::string text = name + ": resident after each tenth:";
  for (const double mb : samples_mb) text += " " + std::to_string(std::lround(mb));
  note(text + " MB");
}

void kill_and_restart_leader(Cluster& cluster, const Window& window) {
  const std::int64_t elapsed = whole_second_in(0) - window.from;
  const std::int64_t periods = (elapsed + kFrequentPeriodSeconds - 1) / kFrequentPeriodSeconds;
  wait_until_time(static_cast<double>(window.from + periods * kFrequentPeriodSeconds) +
                  kKillDelaySeconds);
  const int leader = cluster.wait_leader();
  cluster[leader].kill();
  cluster.wait_leader(leader);
  cluster[leader].revive();
}

double count_launched(const RunFigures& runs) {
  double launched = 0;
  for (const auto& [outcome, count] : runs.outcomes) {
    if (outcome.starts_with("launched") || outcome.starts_with("late")) launched += count;
  }
  return launched;
}

// Job i is first due i % period_s seconds into the window.
double count_spread_times(const Window& window, int jobs, int period_s) {
  std::int64_t times = 0;
  for (std::int64_t second = 0; second < window.to - window.from; ++second)
    times += jobs / period_s + (second % period_s < jobs % period_s ? 1 : 0);
  return static_cast<double>(times);
}

// Scheduled times are whole seconds, so the most even spread is an equal burst in every second.
std::vector<double> take_spread_turn(const Build& build, bool is_long) {
  const double maximum = Saturation(build.binary).measure().rate;
  const double rate = kSpreadShare * maximum;
  const int jobs = is_long ? 1'000'000 : static_cast<int>(rate) * kShortSpreadPeriodSeconds;
  const auto period_s = static_cast<int>(std::ceil(jobs / rate));
  note("spread: " + std::to_string(jobs) + " http jobs over " + std::to_string(period_s) +
       " s; the maximum rate is " + format_figure(maximum) + "/s");

  const Nginx nginx;
  ServerProcess server(build.binary);
  const Window window = plan_window(is_long, jobs);
  save_jobs(server, 0, jobs, [&](int number) {
    return schedule_within(nginx.job(), window, window.from + number % period_s, period_s);
  });
  check_saved_in_time(window);
  std::vector<double> memory;
  for (int sample = 1; sample <= kMemorySamples; ++sample) {
    wait_until_time(window.sample_time(sample));
    memory.push_back(server.resident_mb());
  }

  const double rate_in_window =
      read_run_totals(server).succeeded / static_cast<double>(window.to - window.from);
  const double scheduled = count_spread_times(window, jobs, period_s);
  const RunTotals totals = wait_for_results(server, scheduled);
  // A prime stride samples all seconds of the period, and all positions within a burst.
  const RunFigures sample = read_runs(server, jobs, Instant::from_unix(window.from),
                                      Instant::from_unix(window.to), is_long ? 199 : 23);
  server.kill();
  note("spread: start lag is from a sample of " + std::to_string(sample.lags_ms.size()) + " runs");
  return {scheduled / static_cast<double>(window.to - window.from),
          rate_in_window,
          sample.lag_ms(0.5),
          sample.lag_ms(0.99),
          scheduled - totals.succeeded,
          std::ranges::max(memory),
          memory.back() - memory[kMemorySamples / 2 - 1]};
}

}  // namespace

void bench_failovers(const BenchOptions& options) {
  const int jobs = options.is_long ? 4'000 : 1'000;
  const Nginx nginx;
  Cluster cluster(options.server, {3, 0, {"--profile=lan", "--tag=pool=bench"}});
  const Window window = plan_window(options.is_long, jobs);
  boost::json::object job =
      schedule_within(nginx.job(), window, window.from, kFrequentPeriodSeconds);
  job["tags"].emplace_object()["pool"] = "bench:1";
  job["missed_runs"] = {{"policy", "all"}, {"window", "60s"}};
  save_jobs(cluster.leader(), 0, jobs, [&job](int) { return job; });
  check_saved_in_time(window);

  std::vector<std::vector<double>> memory(cluster.size());
  for (int sample = 1; sample <= kMemorySamples; ++sample) {
    wait_until_time(window.sample_time(sample));
    for (int i = 0; i < cluster.size(); ++i) memory[i].push_back(cluster[i].resident_mb());
    // Both kills are in the first half, so that no restart hides growth in the second.
    if (sample == 1 || sample == 3) kill_and_restart_leader(cluster, window);
  }

  const std::int64_t times_per_job = (window.to - window.from) / kFrequentPeriodSeconds;
  const auto scheduled = static_cast<double>(jobs * times_per_job);
  const ServerProcess& leader = cluster.leader();
  const RunTotals totals = wait_for_results(leader, scheduled);
  const RunFigures runs =
      read_runs(leader, jobs, Instant::from_unix(window.from), Instant::from_unix(window.to));
  const double launched = count_launched(runs);
  note("failovers: " + std::to_string(jobs) + " http jobs every 5 s, leader killed twice; " +
       describe(runs.outcomes));
  report("failovers: scheduled times not launched", scheduled - launched, "", 0, -1);
  report("failovers: failed or lost runs", totals.failed, "", 0, 0);
  report("failovers: launched runs without a result", launched - totals.succeeded - totals.failed,
         "", 0, -1);
  for (int i = 0; i < cluster.size(); ++i)
    report_memory_growth("failovers: s" + std::to_string(i + 1), memory[i]);
}

void compare_spread(const Comparison& comparison) {
  const std::vector<Figure> figures = {
      {"spread: runs due per second"},
      {"spread: runs recorded per second"},
      {"spread: start lag p50 (ms)"},
      {"spread: start lag p99 (ms)", Bound::AtMost, 1'000},
      {"spread: times missed or failed", Bound::AtMost, 0},
      {"spread: resident memory, highest sample (MB)", Bound::AtMost, 1'500},
      {"spread: its growth in the second half (MB)"}};
  comparison.measure(figures, [&comparison](const Build& build, int) {
    return take_spread_turn(build, comparison.is_long());
  });
}

}  // namespace dkron::bench
