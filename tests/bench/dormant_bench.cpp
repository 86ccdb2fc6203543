// Ten million one-off jobs that are not due: a server's memory, and how soon it schedules again
// after a restart. The API would take too long, so they are written into a stopped server's store.
#include <fmt/format.h>

#include "benches.h"
#include "child_process.h"
#include "core/state/jobs/rules.h"
#include "domain/model/rows.h"
#include "job_load.h"
#include "nginx.h"
#include "polling.h"
#include "report.h"
#include "storage/store/keys.h"

namespace dkron::bench {
namespace {

constexpr std::int64_t kDormantJobs = 10'000'000;
constexpr std::int64_t kDormantJobsPerCommit = 1'000;
constexpr std::int64_t kDormantSpanSeconds = std::int64_t{364} * 86'400;
constexpr std::int64_t kDormantStrideSeconds = 1'000'003;  // A prime, which scatters the times.
constexpr double kDormantTimeoutSeconds = 600;
constexpr double kSettledSeconds = 3;
constexpr double kSettledCpuShare = 0.1;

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
  for (std::int64_t number = 1; number < kDormantJobs;) {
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
  note("dormant: writing " + std::to_string(kDormantJobs) + " one-off jobs");
  const auto written = write_dormant_jobs(server.directory() / "data" / "store", earliest);
  if (!written) fatal("cannot write the jobs: " + written.error().message);
  note("dormant: waiting for the store's compactions");
  server.revive();
  wait_until_settled(server);
  if (fetch_field(server, "/v1/jobs/" + dormant_name(kDormantJobs - 1), "name").empty())
    fatal("the server does not have the jobs that were written");
}

double time_restart_until_run(ServerProcess& server, boost::json::object job) {
  job["name"] = "tick";
  job["schedule"] = "@every 1s";
  save_job(server, job);
  server.stop();
  const Instant began = system_clock().wall();
  server.revive();
  wait_until("a job runs again", kDormantTimeoutSeconds, 0.02, [&] {
    const auto success = parse_rfc3339(fetch_field(server, "/v1/jobs/tick", "last_success"));
    return success && *success > began;
  });
  return to_seconds(system_clock().wall() - began);
}

}  // namespace

void bench_dormant(const BenchOptions& options) {
  const Nginx nginx;
  ServerProcess server(options.server);
  load_dormant_jobs(server, nginx.job());
  report("dormant: from a restart until a job has run", time_restart_until_run(server, nginx.job()),
         "s", 10, -1);
  wait_until_settled(server);
  report("dormant: resident memory when idle", server.resident_mb(), "MB", 2'000, -1);
  report("dormant: peak resident memory since the restart", server.peak_resident_mb(), "MB", 0, 0);
  server.kill();
}

}  // namespace dkron::bench
