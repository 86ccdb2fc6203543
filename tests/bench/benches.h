// The measurements; each starts a server of its own.
#pragma once

#include <string>

namespace dkron::bench {

struct BenchOptions {
  std::string server;            // The program to measure.
  std::string baseline;          // Another build, for `growth` and `compare`.
  bool is_long = false;          // Ten minutes for what is otherwise twenty seconds.
  int pairs = 5;                 // How many turns each build takes in `compare`.
  bool is_current_only = false;  // `compare` leaves out the baseline.
};

void bench_create(const BenchOptions& options);
void bench_list(const BenchOptions& options);
void bench_access(const BenchOptions& options);
void bench_runs(const BenchOptions& options);
void bench_brokers(const BenchOptions& options);
void bench_plugin(const BenchOptions& options);
void bench_growth(const BenchOptions& options);
void bench_life(const BenchOptions& options);
void bench_overload(const BenchOptions& options);
void bench_million(const BenchOptions& options);
void bench_idle(const BenchOptions& options);
void bench_cluster(const BenchOptions& options);
void bench_agents(const BenchOptions& options);
void bench_gossip(const BenchOptions& options);
void bench_simulate(const BenchOptions& options);
void bench_failovers(const BenchOptions& options);
void bench_timers(const BenchOptions& options);
void bench_run_index(const BenchOptions& options);
void bench_recovery(const BenchOptions& options);
void bench_restore(const BenchOptions& options);
void bench_costs(const BenchOptions& options);

}  // namespace dkron::bench
