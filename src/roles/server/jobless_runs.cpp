#include "roles/server/jobless_runs.h"

#include <limits>
#include <memory>
#include <vector>

#include "lib/base/checksum.h"

namespace dkron::server {
namespace {

// Nodes tell all runs that are not over, and of the others those launched behind this.
constexpr Instant kNever = Instant::from_unix_nanos(std::numeric_limits<std::int64_t>::max());

// Answers when the last node has.
struct Count {
  explicit Count(JoblessRuns::OnCount d) : done(std::move(d)) {}
  ~Count() { done(runs); }
  Count(const Count&) = delete;
  Count& operator=(const Count&) = delete;

  JoblessRuns::OnCount done;
  std::uint32_t runs = 0;
};

}  // namespace

void JoblessRuns::cancel(const std::string& job_name, const std::string& by, OnCount done) {
  const auto count = std::make_shared<Count>(std::move(done));
  const std::string why = "by " + by;
  const auto is_meant = [this, job = checksum64(job_name)](const model::KnownRun& run) {
    state::JobSummary summary;
    return run.job == job && !services_.index.find(run.key.uid, &summary);
  };
  for (const model::KnownRun& run : services_.own.runs().list_known(kNever)) {
    if (!is_meant(run)) continue;
    services_.own.stop(run.key, why);
    ++count->runs;
  }
  for (const auto& [name, peer] : services_.peers.all()) {
    const bool can_tell = peer.is_alive() && peer.has_journal() && !peer.rpc_address.empty();
    if (!can_tell || name == services_.own_name) continue;
    services_.client.list_runs(
        peer.rpc_address, kNever,
        [this, count, why, is_meant, name = name,
         address = peer.rpc_address](const Result<std::vector<model::KnownRun>>& runs) {
          if (!runs) return;
          for (const model::KnownRun& run : *runs) {
            if (!is_meant(run)) continue;
            services_.client.stop_run(address, {name, run.key, why},
                                      [count](const Result<bool>& stopped) {
                                        if (stopped) ++count->runs;
                                      });
          }
        });
  }
}

}  // namespace dkron::server
