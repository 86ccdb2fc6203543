#include "coordination/recover/online/recovery_service.h"

#include <utility>

#include "coordination/recover/online/on_worker.h"
#include "coordination/recover/online/state_diff.h"
#include "coordination/recover/report.h"
#include "lib/base/log.h"
#include "lib/base/try.h"

namespace dkron::recover {

Result<void> check_order(const rpc::RecoveryOrder& order, const rpc::Standing& own) {
  if (own.has_leader) {
    return fail(ErrorCode::Conflict, "recovery refused: " + own.node_name +
                                         " has a leader again, so there is nothing to recover");
  }
  if (order.node_name == own.node_name && order.recovery_epoch == own.recovery_epoch &&
      order.log_end.is_of(own) && order.overruled_epoch >= own.fenced_by)
    return {};
  return fail(ErrorCode::Conflict, "recovery refused: " + order.node_name +
                                       " has changed since the plan was made. Make a new plan");
}

void LocalRecovery::inspect(rpc::OnReport done) {
  compute_on_worker(
      services_.workers(), services_.loop,
      [this, has_leader = services_.standing().has_leader, keys = services_.secret_keys(),
       now = services_.clock.wall()]() -> Result<std::string> {
        auto found = services_.inspect(now);
        if (!found) return fail(found.error());
        found->has_leader = has_leader;
        found->secret_keys = keys;
        return to_json(*found);
      },
      std::move(done));
}

void LocalRecovery::recover(rpc::RecoveryOrder order, rpc::OnDone done) {
  if (auto checked = check_order(order, services_.standing()); !checked) return done(checked);
  const auto begun = services_.begin_transition(order);
  if (begun) {
    log::warning("recovery: Starting an online recovery from this server",
                 {{"plan", order.plan_id}, {"by", order.by}});
  }
  done(begun);
}

void LocalRecovery::list_objects(std::string from, rpc::OnObjectPage done) {
  compute_on_worker(
      services_.workers(), services_.loop,
      [this, from = std::move(from), now = services_.clock.wall()] {
        return read_object_page(*services_.store.snapshot(), from, kPageBytes, now);
      },
      std::move(done));
}

void LocalRecovery::rejoin(std::string node_name, rpc::OnDone done) {
  const rpc::Standing own = services_.standing();
  if (node_name != own.node_name || own.fenced_by == 0)
    return done(fail(ErrorCode::Conflict, node_name + " is not fenced at " + own.address));
  services_.prepare_rejoin([this, done = std::move(done)](const Result<Reset>& way) {
    done(way ? services_.begin_transition(*way) : fail(way.error()));
  });
}

}  // namespace dkron::recover
