// What became of the instants of the jobs `run-0`, `run-1` ..., read from the server's records.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "lib/base/time.h"
#include "server_process.h"

namespace dkron::bench {

// Creates them; `members` is what each job has beside its name, as JSON.
void post_jobs(const ServerProcess& server, int count, const std::string& members);

struct RunFigures {
  std::vector<double> lags_ms;           // Sorted.
  std::map<std::string, int> outcomes;   // Of the ledger, by outcome and reason.
  std::size_t unfinished_in_second = 0;  // Runs that ended behind the next second.
  std::size_t failed = 0;
  double lag_ms(double p) const;  // Of the share `p`; 0 without runs.
};

// Those in [from, to), of every `stride`-th of the first `jobs`.
RunFigures read_runs(const ServerProcess& server, int jobs, Instant from, Instant to,
                     int stride = 1);

// Lets the time pass, and gives the server's resident memory behind each tenth: "40 41 ... MB".
std::string watch_memory(const ServerProcess& server, double duration_s);

// "200 launched, 3 missed (overload)".
std::string describe(const std::map<std::string, int>& outcomes);

}  // namespace dkron::bench
