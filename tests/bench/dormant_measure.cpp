// The measure `dormant` of `compare`: restarts with ten million one-off jobs that are not due.
//
// The API would take too long, so the jobs are written into a stopped server's store, at its
// cluster version. The server then adds its own indexes. DORMANT_JOBS=n sets another number.
#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "child_process.h"
#include "core/state/jobs/rules.h"
#include "domain/model/rows.h"
#include "job_load.h"
#include "measures.h"
#include "nginx.h"
#include "polling.h"
#include "report.h"
#include "storage/store/keys.h"

namespace dkron::bench {
namespace {

constexpr std::int64_t kDormantJobsPerCommit = 1'000;
constexpr std::int64_t kDormantSpanSeconds = std::int64_t{364} * 86'400;
constexpr std::int64_t kDormantStrideSeconds = 1'000'003;  // A prime, which scatters the times.
constexpr double kDormantTimeoutSeconds = 600;
constexpr double kSettledSeconds = 8;  // Longer than the pause of runner::DueIndexer.
constexpr double kSettledCpuShare = 0.03;

std::int64_t dormant_jobs() {
  const char* jobs = std::getenv("DORMANT_JOBS");
  return jobs != nullptr ? std::stoll(jobs) : 10'000'000;
}

std::string dormant_name(std::int64_t number) {
  return fmt::format("timer-{:08}", number);
}

// Copies the first job with the state machine's own rule, which also maintains the cluster row. The
// copies have the log index of the original, so the applied index stays valid.
Result<void> write_dormant_jobs(const Path& directory, std::int64_t earliest) {
  DK_ASSIGN(const auto disk, store::Store::open(directory));
  DK_ASSIGN(const auto original, state::find_message<store::JobDefinition>(
                                     disk->reader(), store::keys::definition(dormant_name(0))));
  if (!original) return fail(ErrorCode::NotFound, "the first job is not in the store");
  store::SetJobCommand command;
  *command.mutable_definition() = *original;
  model::set_time(command.mutable_now(), system_clock().wall());
  for (std::int64_t number = 1; number < dormant_jobs();) {
    state::Changes changes;
    state::Txn txn(disk->batch(), original->revision(), changes);
    do {
      const std::int64_t due = earliest + number * kDormantStrideSeconds % kDormantSpanSeconds;
      command.mutable_definition()->set_name(dormant_name(number));
      command.mutable_definition()->set_schedule("@at " + format_unix_time(due));
      model::set_time(command.mutable_next(), Instant::from_unix(due));
      DK_ASSIGN(const auto outcome, state::apply_set_job(txn, command));
      if (outcome.code != ErrorCode::Ok) return fail(outcome.code, outcome.message);
    } while (++number % kDormantJobsPerCommit != 0);
    txn.finish();
    DK_TRY(disk->commit());
  }
  return disk->flush();
}

void wait_until_settled(const ServerProcess& server) {
  const bool is_idle = try_wait_until(kDormantTimeoutSeconds, 0, [&server] {
    const double before = server.cpu_seconds();
    wait_seconds(kSettledSeconds);
    return server.cpu_seconds() - before < kSettledCpuShare * kSettledSeconds;
  });
  if (!is_idle) note("dormant: the server did not become idle");
}

void load_dormant_jobs(ServerProcess& server, boost::json::object job) {
  const std::int64_t earliest = whole_second_in(86'400);
  job["name"] = dormant_name(0);
  job["schedule"] = "@at " + format_unix_time(earliest);
  save_job(server, job);
  server.stop();
  note("dormant: writing " + std::to_string(dormant_jobs()) + " one-off jobs");
  const auto written = write_dormant_jobs(server.directory() / "data" / "store", earliest);
  if (!written) fatal("cannot write the jobs: " + written.error().message);
  note("dormant: waiting for the indexes and compactions");
  server.revive();
  wait_until_settled(server);
  if (fetch_field(server, "/v1/jobs/" + dormant_name(dormant_jobs() - 1), "name").empty())
    fatal("the server does not have the jobs that were written");
  job["name"] = "tick";
  job["schedule"] = "@every 1s";
  save_job(server, job);
  server.stop();
}

std::vector<double> time_dormant_restart(ServerProcess& server) {
  const Instant began = system_clock().wall();
  double slowest_s = 0;
  const auto seconds_until = [&](const char* what, const std::function<bool()>& condition) {
    wait_until(what, kDormantTimeoutSeconds, 0.01, [&] {
      const double asked_at = now_seconds();
      const bool holds = condition();
      slowest_s = std::max(slowest_s, now_seconds() - asked_at);
      return holds;
    });
    return to_seconds(system_clock().wall() - began);
  };
  server.revive();
  const double until_run = seconds_until("a job runs again", [&] {
    const auto success = parse_rfc3339(fetch_field(server, "/v1/jobs/tick", "last_success"));
    return success && *success > began;
  });
  const double until_ready = seconds_until("the server is ready", [&] {
    return fetch_field(server, "/health/ready", "status") == "ready";
  });
  const double memory_mb = server.peak_resident_mb();
  server.stop();
  return {until_run, until_ready, slowest_s * 1'000, memory_mb};
}

}  // namespace

void compare_dormant(const Comparison& comparison) {
  const Nginx nginx;
  std::vector<std::unique_ptr<ServerProcess>> servers;
  for (const Build& build : comparison.builds()) {
    servers.push_back(std::make_unique<ServerProcess>(build.binary));
    load_dormant_jobs(*servers.back(), nginx.job());
  }
  comparison.measure(
      {{"dormant: from a restart until a job has run (s)", Bound::AtMost, 3},
       {"dormant: until the server is ready (s)"},
       {"dormant: slowest response meanwhile (ms)"},
       {"dormant: peak memory (MB)", Bound::AtMost, 2'000}},
      [&servers](const Build& build, int) { return time_dormant_restart(*servers[build.index]); });
}

}  // namespace dkron::bench
