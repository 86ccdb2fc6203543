// A thousand agents: how long they take to become members, what they cost the leader, and how fast
// it has them run jobs. And what one real agent needs.
#include <sys/resource.h>

#include <array>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <memory>
#include <string>

#include "agent_fleet.h"
#include "base/clock.h"
#include "base/log.h"
#include "benches.h"
#include "http_load.h"
#include "report.h"
#include "server_process.h"

namespace dkron::bench {
namespace {

constexpr int kAgents = 1000;
constexpr int kFleetServers = 3;
constexpr double kLookEvery = 0.1;  // Rarely, since a look costs the leader something as well.
constexpr double kQuietSeconds = 30;
constexpr double kMeasureSeconds = 20;
constexpr int kTickingJobs = 2000;

// The text behind `mark` up to the next quote, comma or brace.
std::string field(const std::string& json, const std::string& mark) {
  const auto at = json.find(mark);
  if (at == json.npos) return "";
  const auto begin = at + mark.size();
  return json.substr(begin, json.find_first_of("\",}", begin) - begin);
}

double wait_until(const char* what, double limit_seconds, const std::function<bool()>& holds) {
  const double began = now_seconds();
  while (!holds()) {
    if (now_seconds() - began > limit_seconds) {
      std::fprintf(stderr, "bench: not within %.0f s: %s\n", limit_seconds, what);
      std::exit(1);
    }
    wait_seconds(kLookEvery);
  }
  return now_seconds() - began;
}

class Servers {
 public:
  Servers(const std::string& binary, const std::string& network) {
    for (int i = 1; i <= kFleetServers; ++i) ips_.push_back(network + "1." + std::to_string(i));
    for (int i = 0; i < kFleetServers; ++i) {
      nodes_[i] = std::make_unique<ServerProcess>(
          binary,
          ServerProcess::Place{"s" + std::to_string(i + 1), ips_[i], true, kFleetServers, ips_},
          std::vector<std::string>{"--profile=lan"});
    }
    wait_until("the servers elect a leader", 30, [this] { return leader_index() >= 0; });
  }

  const std::vector<std::string>& ips() const { return ips_; }
  ServerProcess& leader() {
    wait_until("a leader is there", 30, [this] { return leader_index() >= 0; });
    return *nodes_[leader_index()];
  }

 private:
  int leader_index() const {
    const std::string answer = fetch(nodes_[0]->port(), make_get("/health/ready"));
    const std::string name = field(answer, "\"leader\":\"");
    return name.size() == 2 ? name[1] - '1' : -1;
  }

  std::vector<std::string> ips_;
  std::array<std::unique_ptr<ServerProcess>, kFleetServers> nodes_;
};

std::string job(const std::string& name, const std::string& schedule, const std::string& more) {
  return make_post("/v1/jobs", "{\"name\":\"" + name + "\",\"schedule\":\"" + schedule +
                                   "\",\"executor\":\"shell\",\"executor_config\":{\"command\":"
                                   "\"/bin/true\"}" +
                                   more + "}");
}

void report_agent(const std::string& when, const ServerProcess& agent) {
  report("agent " + when + ": resident", agent.resident_mb(), "MB", 35, -1);
  report("agent " + when + ": anonymous part", agent.anonymous_mb(), "MB", 12, -1);
}

void measure_idle(const ServerProcess& leader) {
  wait_seconds(kQuietSeconds);
  const double before = leader.cpu_seconds();
  wait_seconds(kMeasureSeconds);
  const double share = (leader.cpu_seconds() - before) / kMeasureSeconds;
  report("1,000 agents: leader, idle, CPU", share * 100, "%", 0, 0);
  report("1,000 agents: leader, idle, resident", leader.resident_mb(), "MB", 0, 0);
}

// From the due instant until all results are committed.
void measure_run_on_all(const ServerProcess& leader, const std::string& name) {
  const std::int64_t due = system_clock().wall().unix_nanos() / 1'000'000'000 + 3;
  const std::string at = "@at " + format_rfc3339(Instant::from_unix(due));
  if (fetch(leader.port(), job(name, at, ",\"keep_executions\":2000")).empty()) {
    std::fprintf(stderr, "bench: the job was refused\n");
    std::exit(1);
  }
  wait_until("a job runs on all nodes", 120, [&] {
    const std::string answer = fetch(leader.port(), make_get("/v1/jobs/" + name));
    return std::atoi(field(answer, "\"success_count\":").c_str()) >= kAgents + kFleetServers;
  });
  report("1,000 agents: the " + name + " job on all, from due to recorded",
         now_seconds() - static_cast<double>(due), "s", 0, 0);
}

void measure_rate(const ServerProcess& leader, const AgentFleet& fleet) {
  LoadOptions load;
  load.port = leader.port();
  load.connections = 16;
  load.requests = kTickingJobs;
  load.make_request = [](std::uint64_t i) {
    return job("tick" + std::to_string(i), "@every 1s", ",\"tags\":{\"fleet\":\"yes:1\"}");
  };
  run_load(load);
  wait_seconds(5);
  const std::uint64_t before = fleet.results_taken();
  const double cpu_before = leader.cpu_seconds();
  wait_seconds(kMeasureSeconds);
  report("1,000 agents: runs on one node each",
         static_cast<double>(fleet.results_taken() - before) / kMeasureSeconds, "/s", 0, 0);
  report("1,000 agents: leader's CPU meanwhile",
         (leader.cpu_seconds() - cpu_before) / kMeasureSeconds * 100, "%", 0, 0);
  report("1,000 agents: leader's resident memory then", leader.resident_mb(), "MB", 0, 0);
}

// Every agent has three sockets here, and the leader's connections to it.
void raise_descriptor_limit() {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

}  // namespace

void bench_agents(const BenchOptions& options) {
  log::set_level(log::Level::Error);
  const std::string network = "127." + std::to_string(100 + ::getpid() % 100) + ".";
  Servers servers(options.server, network);
  const ServerProcess real(options.server,
                           {"real", network + "1.9", false, 0, {servers.ips().front()}},
                           {"--profile=lan"});
  wait_seconds(5);
  report_agent("of a small cluster", real);

  raise_descriptor_limit();
  const AgentFleet fleet({kAgents, network, servers.ips()});
  ServerProcess& leader = servers.leader();
  const std::string all = std::to_string(kAgents + kFleetServers + 1);
  const double joined = wait_until("all agents are members", 600, [&] {
    const std::string status = fetch(leader.port(), make_get("/v1"));
    return field(status, "\"members\":\"") == all && field(status, "\"failed\":\"") == "0";
  });
  report("1,000 agents: until the leader sees all alive", joined, "s", 0, 0);
  measure_idle(leader);
  report_agent("among 1,000 others", real);
  measure_run_on_all(leader, "first");
  measure_run_on_all(leader, "second");
  measure_rate(leader, fleet);
}

}  // namespace dkron::bench
