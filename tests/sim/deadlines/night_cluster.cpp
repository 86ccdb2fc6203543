#include "deadlines/night_cluster.h"

#include <utility>

#include "core/runner/report.h"
#include "core/state/commands.h"
#include "core/state/invariants.h"
#include "core/state/jobs/plan_save.h"
#include "core/state/machine.h"
#include "core/state/txn.h"
#include "domain/model/pipeline_context.h"
#include "report.h"
#include "sim_time.h"

namespace dkron::sim {

NightCluster::NightCluster(Instant start, Random& random) : random_(random), clock_(start) {
  store::SetClusterVersionCommand version;
  version.set_version(state::kMaxClusterVersion);
  apply({state::make_command(state::Kind::SetClusterVersion, version)});
  elect();
  loop_.run_tasks();
}

runner::Services NightCluster::services() {
  const auto propose = [this](std::vector<raft::Command> commands, raft::ProposeCallback done,
                              bool) {
    lane_.post([this, commands = std::move(commands), done = std::move(done)] {
      const bool is_update = commands.front().kind == std::uint16_t(state::Kind::UpdateDeadlines);
      if (!is_update || !happens(random_, 100)) return done(apply(commands));
      if (happens(random_, 500)) apply(commands);
      done(fail(ErrorCode::OutcomeUnknown, "the response was lost"));
    });
  };
  const telemetry::Counter unread = metrics_.counter("unread");
  return {lane_, clock_,  lane_,           store_,  index_,
          *this, propose, TimeZone::utc(), random_, {unread, unread, unread}};
}

void NightCluster::at(Instant time, Task task) {
  timers_.push_back(lane_.make_timer());
  timers_.back()->start(time - now(), std::move(task));
}

void NightCluster::run_until(Instant end) {
  loop_.run_tasks();
  while (loop_.run_next_timer(end)) continue;
  for (const std::string& violation : must(state::check_invariants(store_.reader())))
    fail_simulation(violation);
}

void NightCluster::save(const model::Job& job) {
  must(model::validate(job, TimeZone::utc()));
  apply({state::make_command(state::Kind::SetJob,
                             must(state::plan_save(job, nullptr, TimeZone::utc(), now())))});
}

// Like a node, it finds a new leader only some time after the election.
void NightCluster::submit(const std::function<raft::Command()>& make) {
  if (outages_ > 0) return at(now() + seconds(10), [this, make] { submit(make); });
  apply({make()});
}

void NightCluster::lose_leader(Duration length) {
  ++outages_;
  engine_.stop();
  at(now() + length, [this] {
    if (--outages_ == 0) elect();
  });
}

void NightCluster::elect() {
  engine_.start({}, [](const Result<runner::Engine::Started>& started) { must(started); });
}

std::vector<raft::Outcome> NightCluster::apply(const std::vector<raft::Command>& commands) {
  state::Changes changes;
  state::Txn txn(store_.batch(), ++log_index_, changes);
  std::vector<raft::Outcome> outcomes;
  outcomes.reserve(commands.size());
  for (const raft::Command& one : commands)
    outcomes.push_back(must(state::apply_command(txn, {one.kind, one.version, 0, one.payload})));
  txn.finish();
  must(store_.commit());
  for (const state::Change& change : changes) {
    if (const auto* job = std::get_if<state::JobChanged>(&change)) index_.apply(*job);
    if (const auto* alert = std::get_if<state::Alert>(&change)) on_alert(*alert);
    engine_.on_change(change);
  }
  return outcomes;
}

void NightCluster::dispatch(const state::AttemptOpened& attempt) {
  if (!started_.insert(attempt.group).second) return;
  const Process process = on_start(
      attempt.job->name, attempt.pipeline ? attempt.pipeline->scheduled_at : attempt.scheduled_at);
  model::Execution result;
  result.job_name = attempt.job->name;
  result.node_name = attempt.node;
  result.group = attempt.group;
  result.attempt = attempt.attempt;
  result.started_at = now();
  result.finished_at = now() + process.length;
  result.success = process.succeeds;
  at(result.finished_at, [this, uid = attempt.job->uid, result] {
    submit([this, uid, result] { return runner::done_command(uid, result, now(), random_); });
  });
}

}  // namespace dkron::sim
