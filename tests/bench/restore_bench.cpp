// The benchmark `restore`: how long a drill and a restore take, by the number of jobs.
#include <fcntl.h>
#include <unistd.h>

#include <string>
#include <vector>

#include "benches.h"
#include "child_process.h"
#include "dormant_jobs.h"
#include "job_load.h"
#include "polling.h"
#include "report.h"

namespace dkron::bench {
namespace {

double time_command(const std::vector<std::string>& command) {
  const int discarded = ::open("/dev/null", O_WRONLY | O_CLOEXEC);
  const double started_at = now_seconds();
  if (!wait_for_child(start_child(command, discarded, STDOUT_FILENO)))
    fatal("dkron " + command.at(1) + " failed");
  ::close(discarded);
  return now_seconds() - started_at;
}

void measure_restores(const std::string& binary, std::int64_t jobs) {
  ServerProcess server(binary);
  const std::int64_t earliest = whole_second_in(2 * 86'400);
  boost::json::object job = shell_job();
  job["name"] = dormant_name(0);
  job["schedule"] = "@at " + format_unix_time(earliest);
  save_job(server, job);
  server.stop();
  copy_dormant_job(server, jobs, earliest);
  server.revive();
  wait_until_settled(server);

  const std::string file = (server.directory() / "backup.snap").string();
  const std::string address = "--api-addr=127.0.0.1:" + std::to_string(server.port());
  const std::string new_data = "--data-dir=" + (server.directory() / "new").string();
  time_command({binary, "snapshot", "save", file, address});
  report("restore: " + std::to_string(jobs) + " jobs, a drill",
         time_command({binary, "drill", file}), "s", 0, 0);
  report("  as a new cluster",
         time_command({binary, "snapshot", "restore", file, "--as-new-cluster", "--node-name=new",
                       new_data}),
         "s", 0, 0);
  report("  into the running cluster",
         time_command({binary, "snapshot", "restore", file, "--yes", address}), "s", 0, 0);
}

}  // namespace

void bench_restore(const BenchOptions& options) {
  for (const std::int64_t jobs : {10'000, 100'000, 1'000'000})
    measure_restores(options.server, jobs);
}

}  // namespace dkron::bench
