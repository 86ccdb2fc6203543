#include "coordination/recover/online/recovery_service.h"

#include <utility>

#include "coordination/recover/online/on_worker.h"
#include "coordination/recover/report.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/log.h"

namespace dkron::recover {
namespace {

// Covers the computed fields that a job carries on the wire.
constexpr std::size_t kJobOverheadBytes = 256;

Result<rpc::JobPage> read_job_page(const store::Reader& state, const std::string& from) {
  rpc::JobPage page;
  std::size_t size_bytes = 0;
  const auto add = [&](model::Job job) {
    if (size_bytes >= LocalRecovery::kPageBytes) {
      page.next = job.name;
      return false;
    }
    job.dependent_jobs.clear();  // It has no size limit, and is not part of the definition.
    size_bytes += model::to_definition(job).ByteSizeLong() + kJobOverheadBytes;
    page.jobs.push_back(std::move(job));
    return true;
  };
  if (auto visited = state::visit_jobs(state, add, from); !visited) return fail(visited.error());
  return page;
}

}  // namespace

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
      [this, has_leader = services_.standing().has_leader,
       now = services_.clock.wall()]() -> Result<std::string> {
        auto found = services_.inspect(now);
        if (!found) return fail(found.error());
        found->has_leader = has_leader;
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

void LocalRecovery::list_jobs(std::string from, rpc::OnJobPage done) {
  compute_on_worker(
      services_.workers(), services_.loop,
      [this, from = std::move(from)] { return read_job_page(*services_.store.snapshot(), from); },
      std::move(done));
}

void LocalRecovery::rejoin(std::string node_name, rpc::OnDone done) {
  const rpc::Standing own = services_.standing();
  if (node_name != own.node_name || own.fenced_by == 0)
    return done(fail(ErrorCode::Conflict, node_name + " is not fenced at " + own.address));
  const std::optional<Reset> way = services_.way_to_rejoin();
  if (!way) {
    return done(fail(ErrorCode::Conflict,
                     own.node_name +
                         " cannot reach a leader of the recovered cluster, so it may hold the last "
                         "copy of the jobs. Start that cluster or repair the network first. If it "
                         "is permanently lost, run `dkron recover --api-addr` on this server"));
  }
  done(services_.begin_transition(*way));
}

}  // namespace dkron::recover
