// Bursts of one-off http jobs that are all due at one instant: the measures `burst` and `killed` on
// three servers, and the benchmark `timers` on one.
#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "benches.h"
#include "child_process.h"
#include "cluster.h"
#include "job_load.h"
#include "measures.h"
#include "nginx.h"
#include "polling.h"
#include "report.h"
#include "saturation.h"

namespace dkron::bench {
namespace {

constexpr int kBurstJobs = 50'000;
constexpr int kBurstSavingSteps = 20;
// Multiples of the estimated saving time. If one is too small, new servers start with the next.
constexpr double kBurstLeadFactors[] = {1.7, 3, 6};
constexpr double kBurstKillSeconds = 1;
constexpr double kBurstQuietSeconds = 5;
constexpr double kBurstTimeoutSeconds = 180;
constexpr double kTimersTimeoutSeconds = 1'200;

// Returns the Unix time at which the jobs are due, or nothing if saving them took too long. To
// estimate the saving time, it first saves a tenth of them with a distant time.
std::optional<double> save_burst(const ServerProcess& server, int jobs, double lead_factor,
                                 const std::function<boost::json::object(int)>& make_job) {
  const auto time_saving = [&](int from, int to, std::int64_t at) {
    const double began = now_seconds();
    const std::string schedule = "@at " + format_unix_time(at);
    save_jobs(server, from, to, [&](int number) {
      boost::json::object job = make_job(number);
      job["schedule"] = schedule;
      return job;
    });
    return now_seconds() - began;
  };
  const double estimate_s = 10 * time_saving(0, jobs / 10, whole_second_in(86'400));
  const std::int64_t due = whole_second_in(lead_factor * estimate_s + 1);
  const int step = jobs / kBurstSavingSteps;
  for (int from = 0; from < jobs; from += step) {
    const double step_s = time_saving(from, std::min(from + step, jobs), due);
    if (now_seconds() + 2 * step_s > static_cast<double>(due)) {
      note("saving the burst took longer than estimated, so this attempt is discarded");
      return std::nullopt;
    }
  }
  return static_cast<double>(due);
}

// A one-off job has no next time once its time has an outcome.
bool have_all_times_outcomes(const ServerProcess& server) {
  const auto next =
      parse_rfc3339(fetch_field(server, "/v1/jobs?_sort=next&_order=DESC&_start=0&_end=1", "next"));
  return next && next->is_zero();
}

// Waits until all jobs have a result, or until results have stopped and all times have an outcome.
// Sorting the jobs is a load, so it happens only while no results arrive.
Progress wait_for_burst(const ServerProcess& server, int jobs, double timeout_s) {
  Progress results;
  double next_check = 0;
  bool had_outcomes = false;
  const bool has_ended = try_wait_until(timeout_s, 0.05, [&] {
    const RunTotals totals = read_run_totals(server);
    results.update(totals.succeeded + totals.failed);
    if (results.count >= jobs) return true;
    if (results.quiet_seconds() < kBurstQuietSeconds || now_seconds() < next_check) return false;
    // Ending one check later lets runs that were just launched deliver their results.
    if (had_outcomes) return true;
    had_outcomes = have_all_times_outcomes(server);
    next_check = now_seconds() + 1;
    return false;
  });
  if (!has_ended) note("the burst did not end within " + format_figure(timeout_s) + " s");
  return results;
}

// How many of these jobs have a launch in their ledger.
double count_launches(const ServerProcess& server, const std::vector<int>& numbers) {
  double launches = 0;
  LoadOptions load;
  load.port = server.port();
  load.connections = 8;
  load.requests = numbers.size();
  load.make_request = [&numbers](std::uint64_t i) {
    return make_get("/v1/jobs/run-" + std::to_string(numbers[i]) + "/ledger");
  };
  load.on_response = [&launches](const std::string& body) {
    if (body.find(R"("outcome":"launched")") != std::string::npos ||
        body.find(R"("outcome":"late")") != std::string::npos)
      ++launches;
  };
  const LoadResult result = run_load(load);
  if (result.errors > 0 || result.answers < load.requests)
    fatal("cannot read the ledgers: " + result.first_error);
  return launches;
}

// The times are counted from the scheduled time.
struct BurstFigures {
  double last_result_s = 0;
  double last_request_s = 0;
  double missed = 0;    // Never launched.
  double stranded = 0;  // Launched, but the target saw no request.
  double repeated = 0;
};

BurstFigures observe_burst(const ServerProcess& leader, const Nginx& nginx, double due) {
  BurstFigures figures;
  figures.last_result_s = wait_for_burst(leader, kBurstJobs, kBurstTimeoutSeconds).changed_at - due;
  const Nginx::Arrivals arrivals = nginx.read_arrivals(kBurstJobs);
  if (arrivals.last_at == 0) fatal("no request of the burst reached the target");
  figures.last_request_s = arrivals.last_at - due;
  std::vector<int> absent;
  for (int number = 0; number < kBurstJobs; ++number) {
    if (arrivals.counts[number] == 0) absent.push_back(number);
    if (arrivals.counts[number] > 1) ++figures.repeated;
  }
  figures.stranded = count_launches(leader, absent);
  figures.missed = static_cast<double>(absent.size()) - figures.stranded;
  if (const double failed = read_run_totals(leader).failed; failed > 0)
    note(format_figure(failed) + " runs of the burst failed or were lost");
  return figures;
}

BurstFigures run_cluster_burst(const Build& build, bool kills_leader) {
  for (const double lead_factor : kBurstLeadFactors) {
    const Nginx nginx;
    Cluster cluster(build.binary, {3, 0, {"--profile=lan", "--tag=pool=bench"}});
    const auto due = save_burst(cluster.leader(), kBurstJobs, lead_factor, [&nginx](int number) {
      boost::json::object job = nginx.counted_job(number);
      job["tags"].emplace_object()["pool"] = "bench:1";
      return job;
    });
    if (!due) continue;
    wait_until_time(*due - 0.1);  // A busy server would be slow to name its leader.
    int leader = cluster.wait_leader();
    if (kills_leader) {
      wait_until_time(*due + kBurstKillSeconds);
      cluster[leader].kill();
      leader = cluster.wait_leader(leader);
    }
    return observe_burst(cluster[leader], nginx, *due);
  }
  fatal("cannot save the burst before it is due");
}

void report_timers(const ServerProcess& server, int jobs, double due, double peak) {
  wait_until_time(due);
  const Progress results = wait_for_burst(server, jobs, kTimersTimeoutSeconds);
  const RunTotals totals = read_run_totals(server);
  const double rate = totals.succeeded / (results.changed_at - due);
  report("timers: until the last result", results.changed_at - due, "s", 0, 0);
  report("timers: scheduled times missed", jobs - results.count, "", 0, -1);
  report("timers: failed runs", totals.failed, "", 0, -1);
  report("timers: runs recorded", rate, "/s", 0, 0);
  report("timers: share of the peak rate", 100 * rate / peak, "%", 70, 1);
  report("timers: peak resident memory", server.peak_resident_mb(), "MB", 0, 0);
}

}  // namespace

void compare_burst(const Comparison& comparison) {
  const std::vector<Figure> figures = {
      {"burst: 50,000 jobs, until all are recorded (s)", Bound::RatioAtMost, 0.5},
      {"burst: until the last request arrived (s)"},
      {"burst: never run", Bound::AtMost, 0},
      {"burst: run twice", Bound::AtMost, 0}};
  comparison.measure(figures, [](const Build& build, int) {
    const BurstFigures burst = run_cluster_burst(build, /*kills_leader=*/false);
    return std::vector{burst.last_result_s, burst.last_request_s, burst.missed + burst.stranded,
                       burst.repeated};
  });
}

void compare_killed(const Comparison& comparison) {
  const std::vector<Figure> figures = {
      {"killed: until the last request arrived (s)"},
      {"killed: as a multiple of the undisturbed time", Bound::AtMost, 1.3},
      {"killed: times missed", Bound::AtMost, 0},
      {"killed: run twice", Bound::AtMost, 0},
      {"killed: launched, but no request arrived"}};
  comparison.measure(figures, [](const Build& build, int) {
    const double undisturbed_s = run_cluster_burst(build, /*kills_leader=*/false).last_request_s;
    const BurstFigures burst = run_cluster_burst(build, /*kills_leader=*/true);
    return std::vector{burst.last_request_s, burst.last_request_s / undisturbed_s, burst.missed,
                       burst.repeated, burst.stranded};
  });
}

void bench_timers(const BenchOptions& options) {
  const int jobs = options.is_long ? 1'000'000 : 100'000;
  const double peak = Saturation(options.server).measure().rate;
  note("timers: " + std::to_string(jobs) + " http jobs; the peak rate is " + format_figure(peak) +
       "/s");
  for (const double lead_factor : kBurstLeadFactors) {
    const Nginx nginx;
    ServerProcess server(options.server);
    const auto due = save_burst(server, jobs, lead_factor, [&nginx](int) { return nginx.job(); });
    if (due) report_timers(server, jobs, *due, peak);
    server.kill();
    if (due) return;
  }
  fatal("cannot save the timers before they are due");
}

}  // namespace dkron::bench
