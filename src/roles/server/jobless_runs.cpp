#include "roles/server/jobless_runs.h"

#include <limits>
#include <memory>
#include <vector>

#include "lib/base/checksum.h"

namespace dkron::server {
namespace {

// Nodes tell all runs that are not over, and of the others those launched behind this.
constexpr Instant kNever = Instant::from_unix_nanos(std::numeric_limits<std::int64_t>::max());

// Of one node, which accepts only a limited number of calls at a time.
constexpr std::size_t kStopsAtOnce = 64;

// Answers when the last node has.
struct Count {
  explicit Count(JoblessRuns::OnCount d) : done(std::move(d)) {}
  ~Count() { done(result()); }
  Count(const Count&) = delete;
  Count& operator=(const Count&) = delete;

  // A node that does not respond is no sign that a job of this name ever existed.
  Result<std::uint32_t> result() const {
    if (failure.empty() || !has_found_runs) return runs;
    return fail(ErrorCode::OutcomeUnknown, "canceled " + std::to_string(runs) +
                                               " runs, but others may remain: " + failure +
                                               "; repeat the request");
  }

  JoblessRuns::OnCount done;
  std::uint32_t runs = 0;
  bool has_found_runs = false;
  std::string failure;
};

// The runs that one node still has to be told to stop.
struct PendingStops {
  rpc::Client& client;
  std::string node;
  std::string address;
  std::string why;
  std::shared_ptr<Count> count;
  std::vector<model::RunKey> runs{};
};

void stop_next_run(const std::shared_ptr<PendingStops>& stops) {
  if (stops->runs.empty()) return;
  const model::RunKey run = stops->runs.back();
  stops->runs.pop_back();
  stops->client.stop_run(
      stops->address, {stops->node, run, stops->why}, [stops](const Result<bool>& stopped) {
        if (!stopped) {
          stops->count->failure = "node " + stops->node + ": " + stopped.error().message;
          return;
        }
        ++stops->count->runs;
        stop_next_run(stops);
      });
}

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
    count->has_found_runs = true;
  }
  for (const auto& [name, peer] : services_.peers.all()) {
    const bool can_tell = peer.is_alive() && peer.has_journal() && !peer.rpc_address.empty();
    if (!can_tell || name == services_.own_name) continue;
    services_.client.list_runs(
        peer.rpc_address, kNever,
        [this, count, why, is_meant, name = name,
         address = peer.rpc_address](const Result<std::vector<model::KnownRun>>& runs) {
          if (!runs) {
            count->failure = "node " + name + ": " + runs.error().message;
            return;
          }
          const auto stops = std::make_shared<PendingStops>(
              PendingStops{services_.client, name, address, why, count});
          for (const model::KnownRun& run : *runs) {
            if (is_meant(run)) stops->runs.push_back(run.key);
          }
          count->has_found_runs |= !stops->runs.empty();
          for (std::size_t i = 0; i < kStopsAtOnce; ++i) stop_next_run(stops);
        });
  }
}

}  // namespace dkron::server
