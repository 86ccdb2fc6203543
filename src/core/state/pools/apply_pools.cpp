// Saving and deleting pools. Each counts its jobs, so that none is deleted while it is in use.
#include "core/state/pools/pools.h"
#include "core/state/pools/rules.h"
#include "domain/model/rows.h"

namespace dkron::state {

Result<void> prepare_set_pool(const PrepareContext& context, store::Pool* pool) {
  model::set_time(pool->mutable_changed_at(), context.now);
  pool->set_changed_by(context.by);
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
  txn.put(pool_key(pool.name()), pool);
  txn.publish(PoolChanged{pool});
  return accept(pool);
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
