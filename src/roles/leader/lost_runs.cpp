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

struct LostRuns::Round {
  Instant started_at;
  std::size_t open_steps = 1;  // Reading the attempts is the first.
  bool has_failed = false;
};

LostRuns::LostRuns(runner::Services services, const cluster::PeerTable& peers,
                   rpc::RunClient& client)
    : services_(std::move(services)),
      peers_(peers),
      client_(client),
      timer_(services_.loop.make_timer()) {}

void LostRuns::start() {
  is_running_ = true;
  start_round_soon();
}

void LostRuns::stop() {
  is_running_ = false;
  is_due_ = false;
  round_.reset();
  timer_->cancel();
}

void LostRuns::on_change(const state::AttemptFinished& change) {
  if (change.execution.lost) on_peer_change(change.execution.node_name);
}

void LostRuns::on_peer_change(const std::string& name) {
  if (can_ask(name)) start_round_soon();
}

// An older node would end an attempt that it is still running.
bool LostRuns::can_ask(const std::string& node) const {
  const cluster::Peer* peer = peers_.find(node);
  return peer != nullptr && peer->is_alive() && !peer->rpc_address.empty() &&
         peer->max_version >= state::kUnstartedRunsVersion;
}

void LostRuns::start_round_soon() {
  if (is_running_ && !std::exchange(is_due_, true) && round_ == nullptr)
    schedule_round(kShortPause);
}

void LostRuns::schedule_round(Duration pause) {
  timer_->start(pause, [this] { start_round(); });
}

void LostRuns::start_round() {
  DK_ASSERT(is_running_ && round_ == nullptr);
  is_due_ = false;
  round_ = std::make_shared<Round>(Round{services_.clock.wall()});
  std::set<std::string> nodes;
  for (const auto& [name, peer] : peers_.all()) {
    if (can_ask(name)) nodes.insert(name);
  }
  const bool is_posted = services_.workers.try_post(
      [this, round = round_, now = round_->started_at, nodes = std::move(nodes),
       reader = &services_.store.reader(), post = services_.loop.poster()] {
        post([this, round, attempts = select_lost_attempts(*reader, nodes, now)] {
          if (attempts && round == round_) ask_nodes(round, *attempts);
          end_step(round, !attempts);
        });
      });
  if (!is_posted) end_step(RoundPtr(round_), true);
}

void LostRuns::ask_nodes(const RoundPtr& round, const std::vector<store::LostAttempt>& attempts) {
  is_due_ |= !attempts.empty();
  round->open_steps += attempts.size();
  for (const store::LostAttempt& attempt : attempts) {
    if (round->started_at - model::get_time(attempt.lost_at()) > kMaxAge) {
      settle(round, attempt, false);
    } else if (!can_ask(attempt.node())) {
      end_step(round, true);
    } else {
      const model::RunKey run{attempt.uid(), attempt.group(), attempt.attempt()};
      client_.stop_run(peers_.find(attempt.node())->rpc_address,
                       {attempt.node(), run, kLostBeforeStart, attempt.journal(), true},
                       [this, round, attempt](const Result<bool>& never_started) {
                         if (!never_started) return end_step(round, true);
                         settle(round, attempt, *never_started);
                       });
    }
  }
}

// The result alone would leave the row of a job that has been deleted.
void LostRuns::settle(const RoundPtr& round, const store::LostAttempt& attempt,
                      bool never_started) {
  if (round != round_) return;
  std::vector<raft::Command> commands;
  if (never_started) {
    const Instant now = services_.clock.wall();
    commands.push_back(runner::done_command(attempt.uid(), never_started_result(attempt, now), now,
                                            services_.random));
  }
  store::ForgetLostAttemptsCommand forget;
  *forget.add_attempts() = attempt;
  commands.push_back(state::make_command(state::Kind::ForgetLostAttempts, forget));
  services_.propose(
      std::move(commands),
      [this, round](const Result<std::vector<raft::Outcome>>& outcomes) {
        end_step(round, !outcomes || outcomes->back().code != ErrorCode::Ok);
      },
      true);
}

void LostRuns::end_step(const RoundPtr& round, bool has_failed) {
  if (round != round_) return;
  DK_ASSERT(round->open_steps > 0);
  round->has_failed |= has_failed;
  if (--round->open_steps > 0) return;
  round_.reset();
  if (round->has_failed) return schedule_round(kErrorPause);
  schedule_round(is_due_ ? kShortPause : kIdlePause);
}

}  // namespace dkron::leader
