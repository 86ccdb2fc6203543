// What a job, a stored run and a byte of output cost one server, for docs/operations/sizing.md.
#include <cstddef>
#include <filesystem>
#include <string>

#include "benches.h"
#include "job_load.h"
#include "nginx.h"
#include "polling.h"
#include "report.h"

namespace dkron::bench {
namespace {

constexpr int kCostedJobs = 50'000;
constexpr int kCostedRunsPerSecond = 200;
constexpr double kCostedSeconds = 6;
constexpr std::size_t kLongOutputBytes = 100'000;

// A restart writes what the store holds in memory.
double restart_and_measure_store(ServerProcess& server) {
  server.restart();
  wait_until_ready(server);
  double bytes = 0;
  for (const auto& file :
       std::filesystem::directory_iterator(server.directory() / "data/store/db")) {
    if (file.path().extension() == ".sst") bytes += static_cast<double>(file.file_size());
  }
  return bytes;
}

void report_job_cost(const BenchOptions& options) {
  const Nginx nginx;
  ServerProcess server(options.server);
  const double idle_mb = server.resident_mb();
  boost::json::object job = nginx.job();
  job["schedule"] = "0 0 3 1 1 *";
  save_jobs(server, 0, kCostedJobs, [&job](int) { return job; });
  report("costs: a job, in the store", restart_and_measure_store(server) / kCostedJobs, "bytes", 0,
         0);
  report("costs: a job, in memory after a restart",
         (server.resident_mb() - idle_mb) * 1024 * 1024 / kCostedJobs, "bytes", 0, 0);
}

void report_run_cost(const BenchOptions& options, const Nginx& nginx, const std::string& name) {
  ServerProcess server(options.server);
  const RunCost cost = measure_run_cost(
      server, start_every_second(server, kCostedRunsPerSecond, nginx.job()), kCostedSeconds);
  const double stored = restart_and_measure_store(server);
  report("costs: " + name + ", CPU", cost.cpu_us, "us", 0, 0);
  report("costs: " + name + ", written", cost.written_bytes, "bytes", 0, 0);
  report("costs: " + name + ", in the store", stored / read_run_totals(server).succeeded, "bytes",
         0, 0);
}

}  // namespace

void bench_costs(const BenchOptions& options) {
  report_job_cost(options);
  report_run_cost(options, Nginx(), "a run with 40 bytes of output");
  report_run_cost(options, Nginx(kLongOutputBytes), "a run with 100 kB of output");
}

}  // namespace dkron::bench
