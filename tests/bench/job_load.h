// Loading a server with jobs, and measuring what their runs cost it.
#pragma once

#include <boost/json.hpp>
#include <cstdint>
#include <functional>
#include <string>

#include "http_load.h"
#include "server_process.h"

namespace dkron::bench {

// A job that runs /bin/true once a year, without a name.
boost::json::object shell_job();

std::string format_unix_time(std::int64_t unix_seconds);

// Creates or replaces the job. A rejection is fatal.
void save_job(const ServerProcess& server, const boost::json::object& job);

// Creates or replaces the jobs `run-FROM` to `run-(TO - 1)`. A rejection is fatal.
void save_jobs(const ServerProcess& server, int from, int to,
               const std::function<boost::json::object(int number)>& make_job);

// A Unix second by which `count` jobs will be saved, even on a slow day.
std::int64_t second_after_saving(int count);

// Saves `count` copies of `job` that are due every second. Returns their first scheduled time,
// which is after the last of them was saved.
std::int64_t start_every_second(const ServerProcess& server, int count, boost::json::object job);

// Creates jobs whose names begin with `prefix` as fast as `clients` can, for at most `duration_s`.
LoadResult measure_creation(const ServerProcess& server, const std::string& prefix, int clients,
                            double duration_s);

// The results in the replicated state, which are therefore committed and applied.
struct RunTotals {
  double succeeded = 0;
  double failed = 0;
};
RunTotals read_run_totals(const ServerProcess& server);

// Only recorded, successful runs count.
struct RunCost {
  double rate = 0;            // Per second.
  double cpu_us = 0;          // Per run, in all threads of the server.
  double written_bytes = 0;   // Per run.
  double main_thread_us = 0;  // Part of cpu_us.
  double raft_thread_us = 0;  // Part of cpu_us.
};

// Measures the runs that begin at the Unix second `start`, after a warm-up. `duration_s` should be
// a whole number, because each second's runs come in a burst.
RunCost measure_run_cost(const ServerProcess& server, std::int64_t start, double duration_s);

}  // namespace dkron::bench
