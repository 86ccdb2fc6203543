// The rates of http, nats and kafka runs on one server. The executors take turns, so that a change
// in the machine's load affects all of them.
#include <librdkafka/rdkafka.h>
#include <librdkafka/rdkafka_mock.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <csignal>
#include <map>
#include <thread>

#include "benches.h"
#include "http_load.h"
#include "lib/base/file.h"
#include "lib/net/http/http_server.h"
#include "report.h"
#include "server_process.h"

namespace dkron::bench {
namespace {

// Per executor, each with one client. With few, Raft's batching delay would set all three rates.
constexpr int kBrokerJobs = 256;
constexpr int kBrokerTurns = 5;

// It picks a port, and writes its URL to a file in `directory`.
class NatsServer {
 public:
  explicit NatsServer(const std::filesystem::path& directory) {
    const std::string log = directory / "nats.log";
    const std::array<const char*, 10> words = {
        "nats-server",    "-a", "127.0.0.1", "-p", "-1", "-l", log.c_str(), "--ports_file_dir",
        directory.c_str()};
    auto* const* arguments = const_cast<char* const*>(words.data());
    if (::posix_spawnp(&pid_, words[0], nullptr, nullptr, arguments, environ) != 0 &&
        ::posix_spawn(&pid_, "/usr/sbin/nats-server", nullptr, nullptr, arguments, environ) != 0) {
      pid_ = 0;
      return;
    }
    const Path ports = directory / ("nats-server_" + std::to_string(pid_) + ".ports");
    for (int i = 0; i < 100 && url.empty(); ++i) {
      wait_seconds(0.1);
      const std::string text = read_file(ports, 4096).value_or("");
      if (text.ends_with('}')) url = boost::json::parse(text).at("nats").at(0).as_string();
    }
  }
  ~NatsServer() {
    if (pid_ == 0) return;
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
  }

  std::string url;  // Empty if it did not start.

 private:
  pid_t pid_ = 0;
};

void compare_executors(const ServerProcess& server, const boost::json::object& configs) {
  std::map<std::string, std::vector<double>> rates;
  for (const auto& entry : configs) {
    const std::string name = entry.key();
    rates[name] = {};
    for (int i = 0; i < kBrokerJobs; ++i) {
      const boost::json::object job = {{"name", name + std::to_string(i)},
                                       {"schedule", "@manually"},
                                       {"executor", name},
                                       {"executor_config", entry.value()}};
      fetch(server.port(), make_post("/v1/jobs", boost::json::serialize(job)));
    }
  }
  for (int turn = 0; turn < kBrokerTurns; ++turn) {
    for (auto& [name, measured] : rates) {
      const auto run = [path = "/v1/jobs/" + name](std::uint64_t i) {
        return make_post((path + std::to_string(i % kBrokerJobs)).append("/run?wait=true"), "");
      };
      const LoadResult result = run_load({server.port(), kBrokerJobs, 1'000'000, 3, run});
      if (result.errors > 0) note(std::string("errors: ").append(result.first_error));
      measured.push_back(result.rate());
    }
  }
  for (auto& [name, measured] : rates) std::ranges::sort(measured);
  for (const auto& [name, measured] : rates) {
    report(std::string(name).append(" runs"), measured[kBrokerTurns / 2], "/s",
           rates["http"][kBrokerTurns / 2], name == "http" ? 0 : 1);
  }
  std::int64_t failed = 0;
  const auto jobs = boost::json::parse(fetch(server.port(), make_get("/v1/jobs?_end=1000")));
  for (const auto& job : jobs.as_array()) failed += job.at("error_count").as_int64();
  report("failed runs among these", static_cast<double>(failed), "", 0, -1);
}

}  // namespace

void bench_brokers(const BenchOptions& options) {
  const ServerProcess server(options.server);
  const NatsServer nats(server.directory());
  if (nats.url.empty()) return note("nats-server did not start; run packaging/install-deps");
  net::Loop loop;
  net::HttpServerOptions web_options;
  web_options.host = "127.0.0.1";
  web_options.port = 0;
  const auto web = net::HttpServer::listen(loop, web_options, [](const auto&, const auto& respond) {
                     respond(net::Response());
                   }).value();
  std::thread web_thread([&loop] { loop.run(); });
  rd_kafka_conf_t* conf = rd_kafka_conf_new();
  rd_kafka_conf_set_log_cb(conf, nullptr);
  rd_kafka_t* owner = rd_kafka_new(RD_KAFKA_PRODUCER, conf, nullptr, 0);
  rd_kafka_mock_cluster_t* kafka = rd_kafka_mock_cluster_new(owner, 1);

  boost::json::object configs;
  configs["http"] = {{"method", "POST"},
                     {"url", "http://127.0.0.1:" + std::to_string(web->port())},
                     {"body", "hello"}};
  configs["nats"] = {{"url", nats.url}, {"subject", "bench"}, {"message", "hello"}};
  configs["kafka"] = {{"brokerAddress", rd_kafka_mock_cluster_bootstraps(kafka)},
                      {"topic", "bench"},
                      {"message", "hello"}};
  compare_executors(server, configs);

  rd_kafka_mock_cluster_destroy(kafka);
  rd_kafka_destroy(owner);
  loop.stop();
  web_thread.join();
}

}  // namespace dkron::bench
