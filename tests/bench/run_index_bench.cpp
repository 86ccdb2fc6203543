// The run index in a real store: what a run adds, and a page among 10,000 and 10,000,000 runs.
#include <ctime>

#include "benches.h"
#include "core/state/history/rules.h"
#include "core/state/history/run_search.h"
#include "lib/base/test_directory.h"
#include "report.h"
#include "server_process.h"

namespace dkron::bench {
namespace {

constexpr std::int64_t kIndexedJobs = 100'000;
constexpr std::int64_t kIndexedRunsPerEntry = 20;

// A thousand runs a second.
Instant indexed_run_time(std::int64_t number) {
  return Instant::from_unix(1'800'000'000) + milliseconds(number);
}

Result<void> fill_run_index(store::Store& disk, std::int64_t count) {
  store::ClusterState cluster;
  cluster.set_cluster_version(9);
  cluster.set_last_uid(kIndexedJobs);
  disk.batch().put(store::keys::kCluster, cluster.SerializeAsString());
  store::OpenGroup run;
  store::Target& target = *run.add_targets();
  target.set_node("worker-1");
  target.set_attempt(1);
  target.set_phase(store::Target::FINAL);
  for (std::int64_t first = 0; first < count; first += kIndexedRunsPerEntry) {
    state::Changes changes;
    state::Txn txn(disk.batch(), static_cast<std::uint64_t>(first), changes);
    for (std::int64_t number = first; number < first + kIndexedRunsPerEntry; ++number) {
      run.set_uid(static_cast<std::uint64_t>(1 + number % kIndexedJobs));
      run.set_group(indexed_run_time(number).unix_nanos());
      run.mutable_scheduled_at()->set_seconds(indexed_run_time(number).unix_seconds());
      target.set_success(number % 100 != 0);
      state::index_run(txn, state::summarize_run("report-" + std::to_string(run.uid()), run,
                                                 indexed_run_time(number + 40)));
    }
    DK_TRY(state::write_run_index(txn));
    DK_TRY(disk.commit());
  }
  return disk.flush();
}

Result<void> measure_run_index(std::int64_t count) {
  const testing_support::TemporaryDirectory directory;
  DK_ASSIGN(const auto disk, store::Store::open(directory.path()));
  const std::string name = "run index with " + std::to_string(count) + " runs: ";
  const std::clock_t started = std::clock();
  DK_TRY(fill_run_index(*disk, count));
  report(name + "CPU per run",
         1e6 * static_cast<double>(std::clock() - started) / CLOCKS_PER_SEC /
             static_cast<double>(count),
         "us", 0, 0);
  for (const std::string_view kind : {"any", "failed", "of 2% of the jobs"}) {
    state::RunQuery query{indexed_run_time(count)};
    if (kind == "failed") query.outcomes = {store::RunSummary::FAILED};
    if (kind.starts_with("of")) query.filter = [](const auto& run) { return run.uid() % 50 == 0; };
    std::vector<double> times;
    for (std::int64_t turn = 0; turn < 101; ++turn) {
      query.before.time = indexed_run_time(count - count * turn / 211).unix_nanos();
      const double start = now_seconds();
      DK_ASSIGN(const auto page, state::search_runs(disk->reader(), query));
      times.push_back(1'000 * (now_seconds() - start));
      if (page.runs.size() != query.limit) return fail(ErrorCode::Internal, "a page is short");
    }
    report(name + "50 " + std::string(kind), median_of(times), "ms", 0, 0);
  }
  return {};
}

}  // namespace

void bench_run_index(const BenchOptions&) {
  for (const std::int64_t count : {10'000, 10'000'000}) {
    if (const auto measured = measure_run_index(count); !measured)
      note("run index: " + measured.error().message);
  }
}

}  // namespace dkron::bench
