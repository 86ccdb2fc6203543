// What authentication and job rules cost. An open and a secured server take turns.
#include <algorithm>
#include <boost/json.hpp>
#include <functional>
#include <string>
#include <vector>

#include "benches.h"
#include "http_load.h"
#include "report.h"
#include "server_process.h"

namespace dkron::bench {
namespace {

constexpr std::size_t kTokens = 10'000;
constexpr int kTurns = 7;
constexpr double kTurnSeconds = 1.5;
constexpr int kClients = 32;

using MakeRequest = std::function<std::string(std::uint64_t)>;

std::string with_token(std::string request, const std::string& secret) {
  return request.insert(request.find("\r\n") + 2, "Authorization: Bearer " + secret + "\r\n");
}

std::string secret_from(const ServerProcess& server, const std::string& request) {
  return std::string(boost::json::parse(fetch(server.port(), request)).at("secret").as_string());
}

LoadResult load(const ServerProcess& server, int clients, std::uint64_t requests, double seconds,
                MakeRequest make_request) {
  LoadResult result =
      run_load({server.port(), clients, requests, seconds, std::move(make_request)});
  if (result.errors > 0) note("errors: " + result.first_error);
  return result;
}

// Half of the jobs belong to the team of the tokens. Without an owner, each token would become it,
// and only the secured server would have a change to store.
std::string post_team_job(std::uint64_t number) {
  return make_post("/v1/jobs", R"({"schedule":"0 0 3 1 1 *","executor":"shell",)"
                               R"("executor_config":{"command":"true"},"owner":"me","name":")" +
                                   std::string(number % 2 == 0 ? "billing-" : "other-") +
                                   std::to_string(number) + "\"}");
}

class AccessBench {
 public:
  explicit AccessBench(const std::string& binary)
      : open_(binary),
        secured_(binary, std::vector<std::string>{"--acl-enabled"}),
        admin_(secret_from(secured_, make_post("/v1/acl/bootstrap", ""))) {
    fetch(secured_.port(),
          with_token(make_post("/v1/acl/policies/billing",
                               R"({"job":{"billing-*":{"capabilities":["read","write"]}}})"),
                     admin_));
    const std::string create =
        with_token(make_post("/v1/acl/tokens", R"({"policies":["billing"]})"), admin_);
    while (secrets_.size() < kTokens) secrets_.push_back(secret_from(secured_, create));
  }

  void add_jobs(std::uint64_t from, std::uint64_t to) {
    const auto post = [from](std::uint64_t i) { return post_team_job(from + i); };
    load(open_, kClients, to - from, 120, post);
    load(secured_, kClients, to - from, 120, [&](auto i) { return with_token(post(i), admin_); });
  }

  // Both servers get the same requests, each with another token.
  void compare(const std::string& name, const MakeRequest& request) {
    const auto rate = [&](const ServerProcess& server) {
      const auto next = [&](auto i) { return with_token(request(i), secrets_[i % kTokens]); };
      return load(server, kClients, UINT32_MAX, kTurnSeconds, next).rate();
    };
    std::vector<double> shares;
    for (int turn = 0; turn < kTurns; ++turn) {
      const double open = rate(open_);
      const double secured = rate(secured_);
      shares.push_back(100 * secured / open);
    }
    report(name + " with 10,000 tokens, share of open", median_of(shares), "%", 90, 1);
  }

  void report_page(const std::string& jobs) {
    const auto page = [this](auto) { return with_token(make_get(kPage), secrets_.front()); };
    report("a team's page of 50 out of " + jobs + ", p50",
           load(secured_, 1, 20'000, 3, page).percentile_ms(0.5), "ms", 1, -1);
  }

  static constexpr const char* kPage = "/v1/jobs?_start=1000&_end=1050";

 private:
  ServerProcess open_;
  ServerProcess secured_;
  const std::string admin_;
  std::vector<std::string> secrets_;
};

}  // namespace

void bench_access(const BenchOptions& options) {
  AccessBench bench(options.server);
  bench.add_jobs(0, 10'000);
  bench.compare("get a job", [](std::uint64_t i) {
    return make_get("/v1/jobs/billing-" + std::to_string(i * 2 % 10'000));
  });
  bench.compare("list 50 jobs", [](std::uint64_t) { return make_get(AccessBench::kPage); });
  bench.compare("save a job", [](std::uint64_t i) { return post_team_job(i * 2 % 10'000); });
  bench.report_page("10,000");
  bench.add_jobs(10'000, 100'000);
  bench.report_page("100,000");
}

}  // namespace dkron::bench
