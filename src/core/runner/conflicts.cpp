#include "core/runner/conflicts.h"

#include "core/state/runs/rules.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::runner {
namespace {

// Reads the turn before the runs, so that a run is seen even if it starts between the two reads.
Result<void> add_conflicts_with(const store::Reader& reader, const model::Job& job,
                                std::uint64_t uid, Conflicts* conflicts) {
  namespace keys = store::keys;
  DK_ASSIGN(const auto row, state::read_message<store::JobState>(reader, keys::state(uid)));
  bool is_by_node = job.concurrency_scope == "node" && uid != job.uid;
  if (is_by_node) {
    DK_ASSIGN(const auto other, state::find_job_definition(reader, row.name()));
    is_by_node = other && other->concurrency_scope == "node";
  }
  DK_ASSIGN(const auto turns, state::read_turns(reader, uid));
  conflicts->is_everywhere |= !turns.empty();
  return state::scan_prefix<store::OpenGroup>(reader, keys::groups_of(uid),
                                              [&](std::string_view, const auto& run) {
                                                conflicts->is_everywhere |= !is_by_node;
                                                for (const store::Target& target : run.targets()) {
                                                  if (target.phase() != store::Target::FINAL)
                                                    conflicts->nodes.insert(target.node());
                                                }
                                                return !conflicts->is_everywhere;
                                              });
}

Result<void> add_conflicts_with_others(const store::Reader& reader, const model::Job& job,
                                       Conflicts* conflicts) {
  DK_ASSIGN(const auto deleted, state::find_deleted_rivals(reader, model::to_definition(job)));
  conflicts->is_everywhere |= !deleted.list().empty();
  DK_ASSIGN(const auto jobs, state::read_keyed_jobs(reader, job.concurrency_key));
  for (const std::uint64_t uid : jobs.uids()) {
    if (uid != job.uid) DK_TRY(add_conflicts_with(reader, job, uid, conflicts));
  }
  return {};
}

}  // namespace

Result<Conflicts> read_conflicts(const store::Reader& reader, const model::Job& job) {
  DK_ASSIGN(const auto own,
            state::read_message<store::JobState>(reader, store::keys::state(job.uid)));
  Conflicts conflicts;
  // A free place in the queue loses no time. Waiting outside it could starve behind a busy job.
  if (job.concurrency != "queue" || own.is_queued())
    DK_TRY(add_conflicts_with_others(reader, job, &conflicts));
  // A queued run goes first, unless a restore below version 9 has left it nothing to wait for.
  conflicts.is_everywhere |= own.is_queued() && !conflicts.nodes.empty();
  DK_TRY(add_conflicts_with(reader, job, job.uid, &conflicts));
  return conflicts;
}

}  // namespace dkron::runner
