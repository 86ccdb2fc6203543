#include "deadlines/night_cluster.h"

#include <utility>

#include "core/runner/report.h"
#include "core/state/command_table.h"
#include "core/state/commands.h"
#include "core/state/invariants.h"
#include "core/state/jobs/plan_save.h"
#include "core/state/machine.h"
#include "core/state/txn.h"
#include "domain/model/pipeline_context.h"
#include "lib/base/assert.h"
#include "lib/base/log.h"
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
      const auto kind = static_cast<state::Kind>(commands.front().kind);
      const bool is_unreliable =
          kind == state::Kind::UpdateDeadlines || kind == state::Kind::FinishOwed ||
          kind == state::Kind::UpdateIncidents || kind == state::Kind::UpdateOutbox;
      if (!is_unreliable || !happens(random_, 100)) return done(apply(commands));
      if (happens(random_, 500)) apply(commands);
      done(fail(ErrorCode::OutcomeUnknown, "the response was lost"));
    });
  };
  const telemetry::Counter unread = metrics_.counter("unread");
  return {lane_, clock_,  lane_,           *store_, index_,
          *this, propose, TimeZone::utc(), random_, {unread, unread, unread}};
}

void NightCluster::at(Instant time, Task task) {
  timers_.push_back(lane_.make_timer());
  timers_.back()->start(time - now(), std::move(task));
}

void NightCluster::pass(Duration length) {
  const Instant end = now() + length;
  loop_.run_tasks();
  while (loop_.run_next_timer(end)) continue;
  clock_.advance(end - now());
}

void NightCluster::check_invariants() {
  for (const std::string& violation : must(state::check_invariants(store_->reader())))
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

Result<std::string> NightCluster::write(state::Kind kind,
                                        const google::protobuf::Message& message) {
  DK_ASSERT(has_leader());
  const state::CommandInfo& info = *state::find_command(kind);
  log::info("sim: A user writes", {{"at", format_rfc3339(now())},
                                   {"kind", std::string(info.name)},
                                   {"command", message.ShortDebugString()}});
  raft::Command command = state::make_command(kind, message);
  if (info.is_client_write()) {
    DK_ASSIGN(command.payload,
              info.prepare({reader(), now(), TimeZone::utc(), "a user"}, command.payload));
  }
  const raft::Outcome outcome = apply({command}).front();
  if (outcome.code != ErrorCode::Ok) return fail(outcome.code, outcome.message);
  return outcome.payload;
}

void NightCluster::lose_leader(Duration length) {
  if (++outages_ == 1) on_leadership(false);
  engine_.stop();
  at(now() + length, [this] {
    if (--outages_ == 0) elect();
  });
}

void NightCluster::elect() {
  elected_at_ = now();
  engine_.start({}, [](const Result<runner::Engine::Started>& started) { must(started); });
  on_leadership(true);
}

std::vector<raft::Outcome> NightCluster::apply(const std::vector<raft::Command>& commands) {
  state::Changes changes;
  state::Txn txn(store_->batch(), ++log_index_, changes);
  std::vector<raft::Outcome> outcomes;
  outcomes.reserve(commands.size());
  for (const raft::Command& one : commands)
    outcomes.push_back(must(state::apply_command(txn, {one.kind, one.version, 0, one.payload})));
  txn.finish();
  must(store_->commit());
  for (const state::Change& change : changes) {
    if (const auto* job = std::get_if<state::JobChanged>(&change)) index_.apply(*job);
    if (const auto* alert = std::get_if<state::Alert>(&change)) on_alert(*alert);
    engine_.on_change(change);
    on_change(change);
  }
  return outcomes;
}

void NightCluster::dispatch(const state::AttemptOpened& attempt) {
  if (!started_.emplace(attempt.group, attempt.attempt).second) return;
  const Process process = on_start(attempt);
  model::Execution result;
  result.job_name = attempt.job->name;
  result.node_name = attempt.node;
  result.group = attempt.group;
  result.attempt = attempt.attempt;
  result.started_at = now();
  if (process.loss != Loss::None) {
    model::Execution lost = result;
    lost.lost = true;
    lost.finished_at = now() + process.length / 2;
    at(lost.finished_at, [this, uid = attempt.job->uid, lost] { report(uid, lost); });
  }
  result.success = process.succeeds;
  result.values = process.values;
  running_[{attempt.group, attempt.attempt}] = {attempt.job->uid, result, process.loss};
  at(now() + process.length,
     std::bind_front(&NightCluster::end_process, this, attempt.group, attempt.attempt));
}

// A process that is about to end may still succeed.
void NightCluster::cancel(const state::CancelOrdered& order) {
  at(now() + seconds(2), [this, order] {
    const auto process = running_.find({order.group, order.attempt});
    if (process == running_.end()) return;
    process->second.result.success = false;
    process->second.result.canceled_by = order.by;
    end_process(order.group, order.attempt);
  });
}

void NightCluster::end_process(std::int64_t group, std::uint32_t attempt) {
  const auto ended = running_.extract({group, attempt});
  if (!ended) return;
  Running& process = ended.mapped();
  process.result.finished_at = now();
  on_end(process.result);
  if (process.loss != Loss::Final) report(process.uid, process.result);
}

void NightCluster::report(std::uint64_t uid, const model::Execution& result) {
  submit([this, uid, result] { return runner::done_command(uid, result, now(), random_); });
}

}  // namespace dkron::sim
