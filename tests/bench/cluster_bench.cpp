// Three servers on one machine: creating jobs through the leader and through a follower, and how
// long the cluster launches nothing when its leader is killed.
#include <algorithm>
#include <boost/json.hpp>
#include <string>

#include "benches.h"
#include "cluster.h"
#include "failover.h"
#include "http_load.h"
#include "job_load.h"
#include "lib/base/clock.h"
#include "polling.h"
#include "report.h"
#include "server_process.h"

namespace dkron::bench {
namespace {

namespace json = boost::json;

constexpr std::uint64_t kReadLimit = 60'000;
constexpr double kCreateSeconds = 6;

// A read that sees all that was committed before it: one round trip of raft each, to the disk of a
// majority and back.
LoadResult read_consistently(const ServerProcess& server, const std::string& job) {
  LoadOptions load;
  load.port = server.port();
  load.connections = 1;
  load.requests = kReadLimit;
  load.seconds = 3;
  load.make_request = [request = make_get("/v1/jobs/" + job + "?consistent=true")](std::uint64_t) {
    return request;
  };
  LoadResult result = run_load(load);
  if (result.errors > 0) note("errors while reading: " + result.first_error);
  return result;
}

// Instants of the job without a run.
int count_missed(const ServerProcess& server) {
  int missed = 0;
  for (const json::value& row : fetch_list(server, "/v1/jobs/tick/ledger?_start=0&_end=1000")) {
    const std::string outcome(row.at("outcome").as_string());
    if (outcome != "launched" && outcome != "late") ++missed;
  }
  return missed;
}

// One write every 0.3 s: what raft does between them must not delay the next one.
LoadResult create_behind_pauses(const ServerProcess& server) {
  LoadResult result;
  for (int i = 0; i < 20; ++i) {
    wait_seconds(0.3);
    const double begin = now_seconds();
    fetch(
        server.port(),
        make_post("/v1/jobs", "{\"name\":\"paused\",\"schedule\":\"@manually\",\"displayname\":\"" +
                                  std::to_string(i) + "\"}"));
    result.latencies_ms.push_back((now_seconds() - begin) * 1000);
  }
  std::sort(result.latencies_ms.begin(), result.latencies_ms.end());
  return result;
}

}  // namespace

void bench_cluster(const BenchOptions& options) {
  Cluster cluster(options.server, {});
  int leader = cluster.wait_leader();
  const int follower = (leader + 1) % cluster.size();
  report("3 servers: resident, idle leader", cluster[leader].resident_mb(), "MB", 55, -1, "75");
  report("3 servers: resident, idle follower", cluster[follower].resident_mb(), "MB", 55, -1, "75");
  const LoadResult one = measure_creation(cluster[leader], "one-", 1, kCreateSeconds);
  report("3 servers: create through the leader, 1 client, p99", one.percentile_ms(0.99), "ms", 0,
         0);
  const LoadResult trips = read_consistently(cluster[leader], "one-0");
  report("3 servers: raft round trip, median", trips.percentile_ms(0.5), "ms", 0, 0);
  report("3 servers: raft round trip, p99", trips.percentile_ms(0.99), "ms", 0, 0);
  const LoadResult paused = create_behind_pauses(cluster[leader]);
  report("3 servers: create behind a pause of 0.3 s, median", paused.percentile_ms(0.5), "ms", 0,
         0);
  report("3 servers: create behind a pause of 0.3 s, worst", paused.latencies_ms.back(), "ms", 0,
         0);
  report("3 servers: create through the leader, 32 clients",
         measure_creation(cluster[leader], "leader-", 32, kCreateSeconds).rate(), "/s", 10'000, 1,
         "736");
  report("3 servers: create through a follower, 32 clients",
         measure_creation(cluster[follower], "follower-", 32, kCreateSeconds).rate(), "/s", 10'000,
         1, "766");

  create_tick_job(cluster);
  const int kills = options.is_long ? 50 : 10;
  std::vector<double> gaps(kills);
  for (int i = 0; i < kills; ++i) gaps[i] = measure_failover(cluster, (i + 0.5) / kills);
  std::sort(gaps.begin(), gaps.end());
  report("leader killed until the next run starts, median", gaps[gaps.size() / 2], "s", 1.5, -1,
         "2.72");
  report("leader killed until the next run starts, worst", gaps.back(), "s", 0, 0);
  leader = cluster.wait_leader();
  report("instants that were not launched (policy all)", count_missed(cluster[leader]), "", 0, -1,
         "1-2 a fail-over");
}

}  // namespace dkron::bench
