#include "core/runner/conflicts.h"

#include "core/state/views.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"

namespace dkron::runner {
namespace {

// Follows a run from the queue through its turn to its start, so that it is seen even if it
// advances between two reads.
Result<void> add_conflicts_with(const store::Reader& reader, const model::Job& job,
                                std::uint64_t uid, Conflicts* conflicts) {
  namespace keys = store::keys;
  DK_ASSIGN(const auto row, reader.get(keys::state(uid)));
  store::JobState state;
  if (!row || !state.ParseFromString(*row)) return {};
  conflicts->versions[uid] = state.version();
  bool is_by_node = job.concurrency_scope == "node" && uid != job.uid;
  if (is_by_node) {
    DK_ASSIGN(const auto other, state::find_job_definition(reader, state.name()));
    is_by_node = other && other->concurrency_scope == "node";
  }
  conflicts->is_everywhere |= state.is_queued() && !is_by_node;
  // The turn of a queued run is a follow-up with a negative group.
  DK_TRY(reader.scan(keys::follow_up(uid, INT64_MIN), keys::follow_up(uid, 0),
                     [&](std::string_view, std::string_view) {
                       conflicts->is_everywhere = true;
                       return false;
                     }));
  const std::string runs = keys::groups_of(uid);
  return reader.scan(runs, keys::end_of(runs), [&](std::string_view, std::string_view value) {
    store::OpenGroup run;
    conflicts->is_everywhere |=
        !is_by_node || !run.ParseFromArray(value.data(), static_cast<int>(value.size()));
    for (const store::Target& target : run.targets()) {
      if (target.phase() != store::Target::FINAL) conflicts->nodes.insert(target.node());
    }
    return !conflicts->is_everywhere;
  });
}

}  // namespace

Result<Conflicts> read_conflicts(const store::Reader& reader, const model::Job& job) {
  Conflicts conflicts;
  store::KeyedJobs jobs;
  jobs.add_uids(job.uid);
  if (!job.concurrency_key.empty()) {
    DK_ASSIGN(jobs, state::read_keyed_jobs(reader, job.concurrency_key));
  }
  for (const std::uint64_t uid : jobs.uids())
    DK_TRY(add_conflicts_with(reader, job, uid, &conflicts));
  for (const std::string& key :
       {std::string(store::keys::kDeletedRunsByName) + job.name,
        std::string(store::keys::kDeletedRunsByKey) + job.concurrency_key}) {
    DK_ASSIGN(const auto runs_of_deleted_jobs, reader.get(key));
    conflicts.is_everywhere |= runs_of_deleted_jobs.has_value();
  }
  return conflicts;
}

}  // namespace dkron::runner
