// The benchmark `recovery`: each way to recover, with a million timers and without them, in turns.
//
// Each cluster has two servers, of which one is lost. The survivor's data is kept, and each turn
// starts from a copy of it. RECOVERY_TIMERS=n sets another number.
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>

#include "benches.h"
#include "child_process.h"
#include "dormant_jobs.h"
#include "job_load.h"
#include "lib/net/http/http_client.h"
#include "polling.h"
#include "report.h"

namespace dkron::bench {
namespace {

constexpr int kRecurringJobs = 10'000;
constexpr std::size_t kRecoveryTurns = 3;
constexpr double kRecoveryTimeoutSeconds = 120;

using RecoveryTimes = std::map<std::string, std::vector<double>>;  // In seconds, by what.

class LostCluster {
 public:
  LostCluster(const std::string& binary, std::int64_t timers, bool has_standby, int number)
      : has_standby_(has_standby), ip_(ip_of(number, 2)) {
    const std::vector joins{ip_of(number, 1), ip_};
    const int voters = has_standby ? 1 : 2;
    ServerProcess lost(binary, {"s1", joins[0], true, voters, joins});
    // A recovery restarts the API, so its port must not be a random one.
    std::vector<std::string> arguments{"--http-addr=127.0.0.1:" +
                                       std::to_string(20'000 + ::getpid() % 5'000 * 2 + number)};
    if (has_standby)
      arguments.insert(arguments.end(), {"--region=west", "--federation-mode=passive"});
    survivor_ = std::make_unique<ServerProcess>(
        binary, ServerProcess::Place{"s2", ip_, true, voters, joins}, arguments);
    wait_until_ready(*survivor_);
    const std::int64_t earliest = save_first_jobs(lost);
    for (ServerProcess* server : {survivor_.get(), &lost}) server->stop();
    for (ServerProcess* server : {survivor_.get(), &lost})
      copy_dormant_job(*server, timers, earliest);
    for (ServerProcess* server : {&lost, survivor_.get()}) server->revive();
    wait_until_ready(*survivor_);
    wait_until_settled(lost);
    wait_until_settled(*survivor_);
    save_job(lost, job_with("tick", "@every 1s"));
    wait_until("the survivor has a run", kRecoveryTimeoutSeconds, 0.1,
               [this] { return !last_tick().is_zero(); });
    lost.kill();
    survivor_->stop();
    std::filesystem::rename(data(), original());
  }

  void recover_online(RecoveryTimes* times) {
    reset_data();
    survivor_->revive();
    wait_until("the survivor has loaded its jobs", kRecoveryTimeoutSeconds, 0.1, [this] {
      return !fetch(survivor_->port(), make_get("/v1/jobs?_end=1")).empty() &&
             !post("/v1/recovery/plan", "{}").empty();
    });
    const std::string way = has_standby_ ? "takeover" : "online";
    const double asked_at = now_seconds();
    const auto plan = boost::json::parse(post("/v1/recovery/plan", "{}"));
    (*times)[way + ": the plan"].push_back(now_seconds() - asked_at);
    const double confirmed_at = now_seconds();
    const boost::json::object confirmation{{"id", plan.at("id")}, {"paused", false}};
    if (post("/v1/recovery/apply", boost::json::serialize(confirmation)).empty())
      fatal("the recovery was refused");
    (*times)[way + ": until the next run"].push_back(seconds_until_run(confirmed_at));
    if (has_standby_) (*times)["scheduler resume"].push_back(time_resume());
    survivor_->kill();
  }

  void recover_with_peers_file(RecoveryTimes* times) {
    reset_data();
    std::ofstream(data() / "raft" / "peers.json")
        << R"([{"id": "s2", "address": ")" << ip_ << R"(:6868"}])";
    const double started_at = now_seconds();
    survivor_->revive();
    (*times)["peers.json: until the next run"].push_back(seconds_until_run(started_at));
    survivor_->kill();
  }

 private:
  static std::string ip_of(int cluster, int server) {
    return "127." + std::to_string(200 + cluster) + "." + std::to_string(::getpid() % 250) + "." +
           std::to_string(server);
  }

  static boost::json::object job_with(const std::string& name, const std::string& schedule) {
    boost::json::object job = shell_job();
    job["name"] = name;
    job["schedule"] = schedule;
    return job;
  }

  // The recurring jobs are not due during the measurement.
  static std::int64_t save_first_jobs(const ServerProcess& server) {
    save_jobs(server, 0, kRecurringJobs, [](int) { return job_with("", "@every 6h"); });
    const std::int64_t earliest = whole_second_in(2 * 86'400);
    save_job(server, job_with(dormant_name(0), "@at " + format_unix_time(earliest)));
    wait_until_settled(server);
    return earliest;
  }

  std::filesystem::path data() const { return survivor_->directory() / "data"; }
  std::filesystem::path original() const { return survivor_->directory() / "original"; }

  void reset_data() const {
    std::filesystem::remove_all(data());
    std::filesystem::copy(original(), data(), std::filesystem::copy_options::recursive);
  }

  std::string post(const std::string& path, const std::string& body) const {
    return fetch(survivor_->port(), make_post(path, body));
  }

  Instant last_tick() const {
    net::FetchOptions request;
    request.url = "http://127.0.0.1:" + std::to_string(survivor_->port()) + "/v1/jobs/tick";
    const auto response = net::http_fetch(request);
    if (!response || response->status != 200) return {};
    const boost::json::value time = boost::json::parse(response->body).at("last_success");
    return time.is_string() ? parse_rfc3339(time.as_string()).value_or(Instant()) : Instant();
  }

  double seconds_until_run(double since) const {
    wait_until("a job runs again", kRecoveryTimeoutSeconds, 0.02, [this, since] {
      const Instant time = last_tick();
      return !time.is_zero() && to_seconds(time - Instant::from_unix(0)) > since;
    });
    return now_seconds() - since;
  }

  double time_resume() const {
    wait_until_ready(*survivor_);
    wait_until_settled(*survivor_);  // It loads the distant jobs after the recovery.
    if (post("/v1/scheduler/pause", "{}").empty()) fatal("the pause was refused");
    const double asked_at = now_seconds();
    if (post("/v1/scheduler/resume", "{}").empty()) fatal("the resume was refused");
    return now_seconds() - asked_at;
  }

  const bool has_standby_;
  const std::string ip_;
  std::unique_ptr<ServerProcess> survivor_;
};

}  // namespace

void bench_recovery(const BenchOptions& options) {
  const char* given = std::getenv("RECOVERY_TIMERS");
  const std::int64_t timers = given != nullptr ? std::stoll(given) : 1'000'000;
  std::array<RecoveryTimes, 2> times;  // Without the timers, and with them.
  for (const bool has_standby : {false, true}) {
    std::array clusters{LostCluster(options.server, 1, has_standby, 0),
                        LostCluster(options.server, timers, has_standby, 1)};
    for (std::size_t turn = 0; turn < kRecoveryTurns * clusters.size(); ++turn) {
      LostCluster& cluster = clusters.at(turn % 2);
      cluster.recover_online(&times.at(turn % 2));
      if (!has_standby) cluster.recover_with_peers_file(&times.at(turn % 2));
    }
  }
  for (const auto& [what, plain] : times[0]) {
    const double with_timers = median_of(times[1].at(what));
    report("recovery: " + what, median_of(plain), "s", 0, 0);
    report("  with " + std::to_string(timers) + " timers", with_timers, "s", 0, 0);
    report("  ratio", with_timers / median_of(plain), "", 2, -1);
  }
}

}  // namespace dkron::bench
