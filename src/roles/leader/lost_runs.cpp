#include "roles/leader/lost_runs.h"

#include <map>
#include <set>
#include <utility>

#include "core/runner/report.h"
#include "core/state/commands.h"
#include "core/state/features.h"
#include "core/state/runs/lost_attempts.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/base/try.h"

namespace dkron::leader {
namespace {

constexpr const char* kLostBeforeStart = "the run was recorded as lost before it started";

// The attempts on `nodes`, and all that have expired.
Result<std::vector<store::LostAttempt>> select_lost_attempts(const store::Reader& reader,
                                                             const std::set<std::string>& nodes,
                                                             Instant now) {
  std::vector<store::LostAttempt> attempts;
  std::map<std::string, std::size_t> counts;
  DK_TRY(state::scan_prefix<store::LostAttempt>(
      reader, std::string(state::kLostAttemptRows),
      [&](std::string_view, store::LostAttempt&& attempt) {
        const bool is_expired = now - model::get_time(attempt.lost_at()) > LostRuns::kMaxAge;
        if ((is_expired || nodes.contains(attempt.node())) &&
            ++counts[attempt.node()] <= LostRuns::kAttemptsPerNode)
          attempts.push_back(std::move(attempt));
        return attempts.size() < LostRuns::kAttemptsPerRound;
      }));
  return attempts;
}

model::Execution never_started_result(const store::LostAttempt& attempt, Instant now) {
  model::Execution result;
  result.node_name = attempt.node();
  result.group = attempt.group();
  result.attempt = attempt.attempt();
  result.finished_at = now;
  result.never_started = true;
  result.output = "not started: the run was recorded as lost, and the journal of node " +
                  attempt.node() + " shows that it never started";
  result.output_bytes = result.output.size();
  return result;
}

}  // namespace

LostRuns::LostRuns(runner::Services services, const cluster::PeerTable& peers,
                   rpc::RunClient& client)
    : services_(std::move(services)), peers_(peers), client_(client) {}

void LostRuns::start() {
  term_.begin();
  start_round_soon();
}

void LostRuns::stop() {
  term_.end();
  is_due_ = false;
  round_ = {};
}

void LostRuns::on_change(const state::AttemptFinished& change) {
  if (change.execution.lost) on_peer_change(change.execution.node_name);
}

void LostRuns::on_peer_change(const std::string& name) {
  if (can_ask(name)) start_round_soon();
}

// An outdated node may end an attempt that it is still running.
bool LostRuns::can_ask(const std::string& node) const {
  const cluster::Peer* peer = peers_.find(node);
  return peer != nullptr && peer->is_alive() && !peer->rpc_address.empty() && peer->has_journal() &&
         !peer->program().is_outdated();
}

void LostRuns::start_round_soon() {
  if (term_.is_active() && !std::exchange(is_due_, true) && round_.open_steps == 0)
    schedule_round(kShortPause);
}

void LostRuns::schedule_round(Duration pause) {
  term_.after(pause, [this] { start_round(); });
}

void LostRuns::start_round() {
  DK_ASSERT(term_.is_active() && round_.open_steps == 0);
  is_due_ = false;
  round_ = {.started_at = services_.clock.wall(), .open_steps = 1};
  std::set<std::string> nodes;
  for (const auto& [name, peer] : peers_.all()) {
    if (can_ask(name)) nodes.insert(name);
  }
  const bool is_posted = term_.read(
      [now = round_.started_at, nodes = std::move(nodes), reader = &services_.store.reader()] {
        return select_lost_attempts(*reader, nodes, now);
      },
      [this](const Result<std::vector<store::LostAttempt>>& attempts) {
        if (attempts) ask_nodes(*attempts);
        end_step(!attempts);
      });
  if (!is_posted) end_step(true);
}

void LostRuns::ask_nodes(const std::vector<store::LostAttempt>& attempts) {
  is_due_ |= !attempts.empty();
  round_.open_steps += attempts.size();
  for (const store::LostAttempt& attempt : attempts) {
    if (round_.started_at - model::get_time(attempt.lost_at()) > kMaxAge) {
      settle(attempt, false);
    } else if (!can_ask(attempt.node())) {
      end_step(true);
    } else {
      const model::RunKey run{attempt.uid(), attempt.group(), attempt.attempt()};
      client_.stop_run(peers_.find(attempt.node())->rpc_address,
                       {attempt.node(), run, kLostBeforeStart, attempt.journal(), true},
                       term_.guard([this, attempt](const Result<bool>& never_started) {
                         if (!never_started) return end_step(true);
                         settle(attempt, *never_started);
                       }));
    }
  }
}

// The result alone would leave the row of a job that has been deleted.
void LostRuns::settle(const store::LostAttempt& attempt, bool never_started) {
  std::vector<raft::Command> commands;
  if (never_started) {
    const Instant now = services_.clock.wall();
    commands.push_back(runner::done_command(attempt.uid(), never_started_result(attempt, now), now,
                                            services_.random));
  }
  store::ForgetLostAttemptsCommand forget;
  *forget.add_attempts() = attempt;
  commands.push_back(state::make_command(state::Kind::ForgetLostAttempts, forget));
  term_.propose(
      std::move(commands),
      [this](const Result<std::vector<raft::Outcome>>& outcomes) {
        end_step(!outcomes || outcomes->back().code != ErrorCode::Ok);
      },
      true);
}

void LostRuns::end_step(bool has_failed) {
  DK_ASSERT(round_.open_steps > 0);
  round_.has_failed |= has_failed;
  if (--round_.open_steps > 0) return;
  if (round_.has_failed) return schedule_round(kErrorPause);
  schedule_round(is_due_ ? kShortPause : kIdlePause);
}

}  // namespace dkron::leader
