// dkron_bench: runs the named benchmarks, or compares two builds, and prints one table.
#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

#include "benches.h"
#include "measures.h"

namespace dkron::bench {
namespace {

template <class Argument>
using Catalog = std::vector<std::pair<std::string, void (*)(const Argument&)>>;

Catalog<BenchOptions> list_benches() {
  return {{"idle", bench_idle},           {"create", bench_create}, {"list", bench_list},
          {"runs", bench_runs},           {"life", bench_life},     {"overload", bench_overload},
          {"million", bench_million},     {"gossip", bench_gossip}, {"cluster", bench_cluster},
          {"agents", bench_agents},       {"access", bench_access}, {"brokers", bench_brokers},
          {"plugin", bench_plugin},       {"growth", bench_growth}, {"simulate", bench_simulate},
          {"failovers", bench_failovers}, {"costs", bench_costs},   {"recovery", bench_recovery},
          {"restore", bench_restore},     {"index", bench_run_index}, {"timers", bench_timers}};
}

Catalog<Comparison> list_measures() {
  return {{"http", compare_http},
          {"remote", compare_remote},
          {"fleet", compare_fleet},
          {"filter", compare_filter},
          {"create", compare_create},
          {"follower", compare_follower},
          {"failover", compare_failover},
          {"lag", compare_lag},
          {"arrival", compare_arrival},
          {"overload", compare_overload},
          {"replicated", compare_replicated},
          {"dormant", compare_dormant},
          {"burst", compare_burst},
          {"killed", compare_killed},
          {"spread", compare_spread}};
}

template <class Argument>
std::string join_names(const Catalog<Argument>& catalog) {
  std::string names;
  for (const auto& entry : catalog) names += " " + entry.first;
  return names;
}

[[noreturn]] void exit_with_usage(const std::string& problem) {
  std::fprintf(stderr,
               "bench: %s\n"
               "usage: dkron_bench --server=PATH [--baseline=PATH] [--long] [NAME ...]\n"
               "       dkron_bench --server=PATH compare (--baseline=PATH | --current-only)\n"
               "                   [--pairs=N] [--long] [MEASURE ...]\n"
               "names:%s\nmeasures:%s\n",
               problem.c_str(), join_names(list_benches()).c_str(),
               join_names(list_measures()).c_str());
  std::exit(2);
}

// The entries with these names, or all entries if there are no names.
template <class Argument>
Catalog<Argument> select_named(Catalog<Argument> catalog, const std::vector<std::string>& names) {
  if (names.empty()) return catalog;
  Catalog<Argument> selected;
  for (const std::string& name : names) {
    const auto entry = std::ranges::find(catalog, name, &Catalog<Argument>::value_type::first);
    if (entry == catalog.end()) exit_with_usage("unknown argument " + name);
    selected.push_back(*entry);
  }
  return selected;
}

void run_benches(const BenchOptions& options, const std::vector<std::string>& names) {
  const auto benches = select_named(list_benches(), names);
  std::printf("%-52s %12s %-6s %12s %-8s %s\n", "what", "measured", "", "aim", "", "original");
  for (const auto& [name, bench] : benches) bench(options);
}

void run_comparison(const BenchOptions& options, const std::vector<std::string>& names) {
  const auto measures = select_named(list_measures(), names);
  if (options.pairs < 1) exit_with_usage("--pairs must be a positive number");
  if (options.baseline.empty() && !options.is_current_only)
    exit_with_usage("compare needs --baseline or --current-only");
  const Comparison comparison(options);
  Comparison::print_header();
  for (const auto& [name, measure] : measures) {
    std::fprintf(stderr, "measuring %s\n", name.c_str());
    measure(comparison);
  }
}

}  // namespace
}  // namespace dkron::bench

int main(int argc, char** argv) {
  dkron::bench::BenchOptions options;
  std::vector<std::string> names;
  bool is_comparison = false;
  for (int i = 1; i < argc; ++i) {
    const std::string word = argv[i];
    const std::string value = word.substr(word.find('=') + 1);
    if (word.starts_with("--server=")) {
      options.server = value;
    } else if (word.starts_with("--baseline=")) {
      options.baseline = value;
    } else if (word.starts_with("--pairs=")) {
      options.pairs = std::atoi(value.c_str());
    } else if (word == "--current-only") {
      options.is_current_only = true;
    } else if (word == "--long") {
      options.is_long = true;
    } else if (word == "compare") {
      is_comparison = true;
    } else {
      names.push_back(word);
    }
  }
  if (options.server.empty()) dkron::bench::exit_with_usage("--server is required");
  if (is_comparison) {
    dkron::bench::run_comparison(options, names);
  } else {
    dkron::bench::run_benches(options, names);
  }
  return 0;
}
