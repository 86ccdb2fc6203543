// Saving, pausing and deleting pools. Each counts its jobs, so that none is deleted while in use.
#include "core/state/features.h"
#include "core/state/pools/pools.h"
#include "core/state/pools/rules.h"
#include "domain/model/rows.h"
#include "lib/base/error_detail.h"
#include "storage/store/generations.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

// Only the copy of a pool, which a recovery makes, has a pause or a resume of its own. It may pause
// the pool, but it ends only a pause that is older than its resume.
void carry_over_pause(const store::Pool& stored, store::Pool* pool) {
  const Instant resumed_at = model::get_time(pool->resumed_at());
  const bool is_resumed = pool->has_resumed_at() && !pool->has_pause() &&
                          resumed_at > model::get_time(stored.pause().since());
  if (stored.has_pause() && !is_resumed) *pool->mutable_pause() = stored.pause();
  if (stored.has_resumed_at() && resumed_at < model::get_time(stored.resumed_at()))
    *pool->mutable_resumed_at() = stored.resumed_at();
}

}  // namespace

Result<void> prepare_set_pool(const PrepareContext& context, store::Pool* pool) {
  model::set_time(pool->mutable_changed_at(), context.now);
  pool->set_changed_by(context.by);
  DK_ASSIGN(const auto cluster,
            read_message<store::ClusterState>(context.reader, store::keys::kCluster));
  if (pool->has_pause() && cluster_version_of(cluster) < kPoolPauseVersion) {
    return fail(ErrorCode::Conflict,
                "a paused pool requires cluster version " + std::to_string(kPoolPauseVersion) +
                    "; upgrade all servers",
                ErrorDetail::ClusterVersionTooLow);
  }
  return validate_pool(*pool);
}

Result<Outcome> apply_set_pool(Txn& txn, const store::Pool& command) {
  DK_ASSIGN(const auto stored, find_pool(txn.batch(), command.name()));
  DK_ASSIGN(const auto count, count_rows(txn.batch(), std::string(kPoolRows)));
  if (!stored && count >= kPoolsLimit)
    return refuse(ErrorCode::Conflict, "there are already 1000 pools, which is the limit");
  store::Pool pool = command;
  pool.DiscardUnknownFields();  // See author.h.
  pool.set_jobs(stored ? stored->jobs() : 0);
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kPoolPauseVersion) {
    pool.clear_pause();
    pool.clear_resumed_at();
  } else if (stored) {
    carry_over_pause(*stored, &pool);
  }
  txn.put(pool_key(pool.name()), pool);
  txn.publish(PoolChanged{pool});
  return accept(pool);
}

Result<void> prepare_pause_pool(const PrepareContext& context, store::PausePoolCommand* command) {
  model::set_time(command->mutable_now(), context.now);
  command->set_by(context.by.empty() ? "unknown" : context.by);
  return {};
}

Result<Outcome> apply_pause_pool(Txn& txn, const store::PausePoolCommand& command) {
  DK_ASSIGN(auto pool, find_pool(txn.batch(), command.name()));
  if (!pool) return refuse(ErrorCode::NotFound, "pool " + command.name() + " not found");
  if (pool->has_pause() == command.paused()) return Outcome{};
  if (command.paused()) {
    pool->mutable_pause()->set_by(command.by());
    *pool->mutable_pause()->mutable_since() = command.now();
  } else {
    pool->clear_pause();
    *pool->mutable_resumed_at() = command.now();
  }
  txn.put(pool_key(pool->name()), *pool);
  txn.publish(PoolChanged{*pool});
  return accept(*pool);
}

Result<void> carry_over_pool_pauses(Txn& txn, std::uint32_t generation) {
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version < kKeptHoldsVersion) return {};
  store::GenerationBatch restored(txn.batch(), generation);
  DK_ASSIGN(const auto pools, list_pools(txn.batch()));
  for (const store::Pool& current : pools) {
    DK_ASSIGN(auto pool, find_pool(restored, current.name()));
    if (!pool || !current.has_pause()) continue;
    *pool->mutable_pause() = current.pause();
    restored.put(pool_key(pool->name()), to_row_bytes(*pool));
  }
  return {};
}

Result<Outcome> apply_delete_pool(Txn& txn, const store::DeletePoolCommand& command) {
  DK_ASSIGN(const auto pool, find_pool(txn.batch(), command.name()));
  if (!pool) return refuse(ErrorCode::NotFound, "pool " + command.name() + " not found");
  if (const std::uint64_t jobs = pool->jobs(); jobs > 0) {
    return refuse(ErrorCode::Conflict, "the pool " + command.name() + " is used by " +
                                           std::to_string(jobs) + (jobs == 1 ? " job" : " jobs"));
  }
  txn.batch().erase(pool_key(command.name()));
  txn.publish(PoolChanged{*pool, true});
  return Outcome{};
}

Result<Outcome> move_to_pool(Txn& txn, const std::string& before, const std::string& after) {
  if (before == after) return Outcome{};
  DK_ASSIGN(auto entered, find_pool(txn.batch(), after));
  if (entered) {
    entered->set_jobs(entered->jobs() + 1);
    txn.put(pool_key(after), *entered);
  } else if (!after.empty()) {
    return refuse(ErrorCode::NotFound, "pool " + after + " not found");
  }
  DK_ASSIGN(auto left, find_pool(txn.batch(), before));
  if (left && left->jobs() > 0) {
    left->set_jobs(left->jobs() - 1);
    txn.put(pool_key(before), *left);
  }
  return Outcome{};
}

}  // namespace dkron::state
