// The measures of `compare` that concern Raft: writes and failover. A cluster has three servers,
// which stay up while the other build takes its turn.
#include <array>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "cluster.h"
#include "failover.h"
#include "job_load.h"
#include "measures.h"
#include "report.h"

namespace dkron::bench {
namespace {

constexpr int kCreatingClients = 32;
constexpr double kCreatingSeconds = 2;
constexpr int kKillsPerTurn = 8;

std::vector<std::unique_ptr<Cluster>> start_clusters(const Comparison& comparison) {
  std::vector<std::unique_ptr<Cluster>> clusters;
  for (const Build& build : comparison.builds())
    clusters.push_back(
        std::make_unique<Cluster>(build.binary, Cluster::Options{3, build.index, {}}));
  return clusters;
}

std::vector<double> take_follower_turn(Cluster& cluster, int pair) {
  std::array<double, 2> rates{};  // Through the leader, and through the server after it.
  for (int i = 0; i < 2; ++i) {
    const int offset = (i + pair) % 2;
    const ServerProcess& server = cluster[(cluster.wait_leader() + offset) % cluster.size()];
    const std::string prefix = "job-" + std::to_string(2 * pair + i) + "-";
    const LoadResult result = measure_creation(server, prefix, kCreatingClients, kCreatingSeconds);
    rates[offset] = static_cast<double>(result.answers - result.errors) / result.seconds;
  }
  return {rates[0], rates[1], rates[1] / rates[0]};
}

}  // namespace

void compare_create(const Comparison& comparison) {
  const std::vector<Figure> figures = {
      {"create: jobs per second on one server", Bound::RatioAtLeast, 1.5},
      {"create: server CPU per job (us)"}};
  comparison.measure(figures, [](const Build& build, int) {
    const ServerProcess server(build.binary);
    const double cpu_before = server.cpu_seconds();
    const LoadResult result = measure_creation(server, "job-", kCreatingClients, kCreatingSeconds);
    const auto jobs = static_cast<double>(result.answers - result.errors);
    return std::vector{jobs / result.seconds, (server.cpu_seconds() - cpu_before) / jobs * 1e6};
  });
}

void compare_follower(const Comparison& comparison) {
  const auto clusters = start_clusters(comparison);
  const std::vector<Figure> figures = {
      {"follower: jobs created per second through the leader", Bound::RatioAtLeast, 1.5},
      {"follower: jobs created per second through a follower"},
      {"follower: share of the leader's rate", Bound::AtLeast, 0.8}};
  comparison.measure(figures, [&clusters](const Build& build, int pair) {
    return take_follower_turn(*clusters[build.index], pair);
  });
}

// A turn has too few kills for a 95th percentile, so the figures are those of all kills of a build.
void compare_failover(const Comparison& comparison) {
  const auto clusters = start_clusters(comparison);
  for (const auto& cluster : clusters) create_tick_job(*cluster);
  const int kills = comparison.pairs() * kKillsPerTurn;
  std::vector<std::vector<double>> gaps(clusters.size());
  comparison.take_turns([&](const Build& build, int pair) {
    for (int kill = pair; kill < kills; kill += comparison.pairs()) {
      const double phase = (kill + 0.5) / kills;
      const double gap = measure_failover(*clusters[build.index], phase);
      std::fprintf(stderr, "  killed at %.2f of a second: next run after %.2f s\n", phase, gap);
      gaps[build.index].push_back(gap);
    }
  });
  std::vector<std::vector<double>> medians, tails, spreads;
  for (const std::vector<double>& of_build : gaps) {
    medians.push_back({median_of(of_build)});
    tails.push_back({percentile_of(of_build, 0.95)});
    spreads.push_back({tails.back()[0] / medians.back()[0]});
  }
  const std::string name = "failover: until the next run, ";
  const std::string count = " of " + std::to_string(kills) + " (s)";
  Comparison::print_row({name + "median" + count}, medians);
  Comparison::print_row({name + "p95" + count}, tails);
  Comparison::print_row({"failover: p95 / median", Bound::AtMost, 1.3}, spreads);
}

}  // namespace dkron::bench
