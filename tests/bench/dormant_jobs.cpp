#include "dormant_jobs.h"

#include <fmt/format.h>

#include "child_process.h"
#include "core/state/jobs/rules.h"
#include "domain/model/rows.h"
#include "job_load.h"
#include "polling.h"
#include "report.h"
#include "storage/store/keys.h"

namespace dkron::bench {
namespace {

constexpr std::int64_t kDormantJobsPerCommit = 1'000;
constexpr std::int64_t kDormantSpanSeconds = std::int64_t{364} * 86'400;
constexpr std::int64_t kDormantStrideSeconds = 1'000'003;  // A prime, which scatters the times.
constexpr double kSettledSeconds = 8;  // Longer than the pause of runner::DueIndexer.
constexpr double kSettledCpuShare = 0.03;

// Copies the first job with the state machine's own rule, which also maintains the cluster row. The
// copies have the log index of the original, so the applied index stays valid.
Result<void> write_dormant_jobs(const Path& directory, std::int64_t count, std::int64_t earliest) {
  DK_ASSIGN(const auto disk, store::Store::open(directory));
  DK_ASSIGN(const auto original, state::find_message<store::JobDefinition>(
                                     disk->reader(), store::keys::definition(dormant_name(0))));
  if (!original) return fail(ErrorCode::NotFound, "the first job is not in the store");
  store::SetJobCommand command;
  *command.mutable_definition() = *original;
  model::set_time(command.mutable_now(), system_clock().wall());
  for (std::int64_t number = 1; number < count;) {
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

}  // namespace

std::string dormant_name(std::int64_t number) {
  return fmt::format("timer-{:08}", number);
}

void copy_dormant_job(const ServerProcess& stopped, std::int64_t count, std::int64_t earliest) {
  const auto written = write_dormant_jobs(stopped.directory() / "data" / "store", count, earliest);
  if (!written) fatal("cannot write the jobs: " + written.error().message);
}

void wait_until_settled(const ServerProcess& server) {
  const bool is_idle = try_wait_until(kDormantTimeoutSeconds, 0, [&server] {
    const double before = server.cpu_seconds();
    wait_seconds(kSettledSeconds);
    return server.cpu_seconds() - before < kSettledCpuShare * kSettledSeconds;
  });
  if (!is_idle) note("dormant: the server did not become idle");
}

}  // namespace dkron::bench
