// The life of a run: requests instead of processes, outputs that do not end, many runs ended at
// once.
#include <atomic>
#include <boost/json.hpp>
#include <chrono>
#include <cstdio>
#include <string>
#include <thread>

#include "benches.h"
#include "http_load.h"
#include "lib/base/clock.h"
#include "lib/net/http/http_server.h"
#include "report.h"
#include "run_figures.h"
#include "server_process.h"

namespace dkron::bench {
namespace {

namespace json = boost::json;

// What the jobs ask: answers "ok" from a thread of its own.
class Target {
 public:
  Target() {
    std::atomic<std::uint16_t> port{0};
    thread_ = std::thread([this, &port] {
      net::HttpServerOptions options;
      options.host = "127.0.0.1";
      options.port = 0;
      auto server = net::HttpServer::listen(loop_, options,
                                            [this](const net::Request&, net::Responder responder) {
                                              ++requests_;
                                              net::Response response;
                                              response.body = "ok";
                                              responder(std::move(response));
                                            });
      port = server ? (*server)->port() : 1;
      port.notify_one();
      loop_.run();
    });
    port.wait(0);
    port_ = port;
  }
  ~Target() {
    loop_.stop();
    thread_.join();
  }
  std::string url() const { return "http://127.0.0.1:" + std::to_string(port_) + "/"; }
  std::uint64_t requests() const { return requests_; }

 private:
  net::Loop loop_;
  std::uint16_t port_ = 0;
  std::atomic<std::uint64_t> requests_{0};
  std::thread thread_;
};

std::size_t count_busy(const ServerProcess& server) {
  return json::parse(fetch(server.port(), make_get("/v1/busy"))).as_array().size();
}

double seconds_since(std::chrono::steady_clock::time_point start) {
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
}

void bench_requests(const BenchOptions& options) {
  constexpr int kJobs = 1'000;
  Target target;
  ServerProcess server(options.server);
  post_jobs(server, kJobs,
            "\"schedule\":\"* * * * * *\",\"executor\":\"http\",\"executor_config\":{\"method\":"
            "\"GET\",\"url\":\"" +
                target.url() +
                "\"},\"processors\":{\"files\":{\"forward\":\"true\",\"log_dir\":\"" +
                server.directory().string() + "\"}}");
  wait_seconds(5);
  const double resident = server.resident_mb();
  const Instant from = system_clock().wall();
  const std::string memory = watch_memory(server, options.is_long ? 600 : 20);
  const RunFigures runs = read_runs(server, kJobs, from, system_clock().wall() - seconds(2));
  const std::string name = "1,000 requests every second, outputs to files";
  report(name + ", start lag p99", runs.lag_ms(0.99), "ms", 250, -1);
  report(name + ", growth of resident memory", server.resident_mb() - resident, "MB", 0, 0);
  note(name + ": " + describe(runs.outcomes) + ", " + std::to_string(runs.failed) +
       " failed; resident " + memory);
}

// One run that writes as fast as it can; only the last part of it is kept.
void bench_output(const BenchOptions& options) {
  constexpr double kGigabytes = 4;
  ServerProcess server(options.server);
  post_jobs(server, 1,
            "\"schedule\":\"@manually\",\"executor\":\"shell\",\"executor_config\":{\"command\":"
            "\"head -c 4G /dev/zero\"}");
  const auto start = std::chrono::steady_clock::now();
  fetch(server.port(), make_post("/v1/jobs/run-0/run?wait=true", ""));
  report("output of one run", kGigabytes * 1024 / seconds_since(start), "MiB/s", 200, 1);
  report("resident behind it", server.resident_mb(), "MB", 0, 0);
}

void bench_cancel(const BenchOptions& options) {
  constexpr std::size_t kRuns = 1'000;
  ServerProcess server(options.server);
  post_jobs(server, 1,
            "\"schedule\":\"@manually\",\"executor\":\"shell\",\"executor_config\":{\"command\":"
            "\"sleep 1000\"}");
  LoadOptions load;
  load.port = server.port();
  load.connections = 16;
  load.requests = kRuns;
  load.make_request = [](std::uint64_t) { return make_post("/v1/jobs/run-0/run", ""); };
  run_load(load);
  while (count_busy(server) < kRuns) wait_seconds(0.1);
  const auto start = std::chrono::steady_clock::now();
  fetch(server.port(), make_post("/v1/jobs/run-0/cancel", ""));
  while (count_busy(server) > 0) wait_seconds(0.02);
  report("1,000 runs canceled, until all are over", seconds_since(start), "s", 2, -1);
}

}  // namespace

void bench_life(const BenchOptions& options) {
  bench_requests(options);
  bench_output(options);
  bench_cancel(options);
}

}  // namespace dkron::bench
