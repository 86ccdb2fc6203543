#include "roles/leader/leader.h"

#include <utility>
#include <variant>

#include "core/runner/node_waits.h"
#include "core/state/cluster/regions.h"
#include "extensions/executor/dropped.h"
#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "roles/leader/executor_need.h"

namespace dkron::leader {

Leader::Leader(Services services)
    : services_(std::move(services)),
      remote_(remote_services()),
      nodes_(services_.make_nodes(remote_)),
      runner_services_{services_.loop,
                       services_.clock,
                       services_.workers,
                       services_.store,
                       services_.index,
                       *nodes_,
                       services_.propose,
                       services_.server_zone,
                       services_.random,
                       services_.counters,
                       services_.definitions,
                       [this] { return is_outage_unrecorded_ && is_outage_unrecorded_(); },
                       std::bind_front(executor::describe_dropped, std::cref(services_.executors))},
      engine_(runner_services_, {.launch = services_.launch_options}),
      recall_({runner_services_, services_.own_server, services_.peers, services_.client,
               engine_.launcher(), engine_.runner()}),
      journals_(
          {runner_services_, services_.own_server, services_.peers, services_.client, recall_}),
      lost_runs_(runner_services_, services_.peers, services_.client),
      roster_({runner_services_, services_.peers, services_.cluster_version,
               [this](const std::string& node) {
                 const raft::Status status = services_.raft.status();
                 return !services_.peers.is_standby(node) &&
                        std::ranges::contains(status.configuration, node, &raft::Server::node_name);
               }}),
      office_({services_.raft, runner_services_, engine_, services_.cluster_version,
               [this] { start_duties(); }, [this] { stop_duties(); }, &services_.timings,
               std::bind_front(&RunRecall::start, &recall_), services_.on_elected,
               services_.version_of_all_servers}),
      control_({runner_services_, engine_.groups(), services_.executors, services_.peers,
                [this] { return is_established() && !services_.is_stalled(); },
                [this] { return services_.raft.status().leader_name; }, services_.check_processor,
                services_.check_workers}),
      results_(runner_services_, services_.peers, services_.node_name, services_.process_output),
      members_timer_(services_.loop.make_timer()) {}

RemoteRuns::Services Leader::remote_services() {
  return {.loop = services_.loop,
          .clock = services_.clock,
          .peers = services_.peers,
          .client = services_.client,
          .identity = [this] { return services_.raft.identity(); },
          .lost_after = services_.lost_run_timeout,
          .on_began = std::bind_front(&Leader::on_run_began, this),
          .on_started = std::bind_front(&Leader::on_run_started, this),
          .on_result =
              [this](std::uint64_t uid, model::Execution execution, rpc::OnDone done) {
                services_.deliver_result({std::move(execution), uid},
                                         rpc::ignore_response(std::move(done)));
              },
          .on_unbegun = [this](const state::AttemptOpened& attempt,
                               Task stays) { engine_.runner().move(attempt, std::move(stays)); },
          .offers = services_.dispatch_retries,
          .simplify = [this](model::Job* job) { simplify_settings(job, services_.executors); },
          .vault = services_.vault,
          .has_node_window =
              [this](const state::AttemptOpened& attempt) {
                return runner::has_node_window(runner_services_.index, attempt);
              }};
}

void Leader::add_duty(Duty duty) {
  duties_.push_back(std::move(duty));
}

void Leader::await_outage_records(std::function<bool()> is_unrecorded) {
  DK_ASSERT(!is_outage_unrecorded_);
  is_outage_unrecorded_ = std::move(is_unrecorded);
}

void Leader::start_duties() {
  lost_runs_.start();
  journals_.start();
  roster_.start();
  for (const Duty& duty : duties_) {
    if (duty.start) duty.start();
  }
}

void Leader::stop_duties() {
  for (const Duty& duty : duties_) {
    if (duty.stop) duty.stop();
  }
  recall_.stop();
  lost_runs_.stop();
  journals_.stop();
  roster_.stop();
  remote_.stop();
}

void Leader::update_witness_duties() {
  const raft::Status status = services_.raft.status();
  const std::uint64_t term = status.role == raft::Status::Role::Leader ? status.term : 0;
  const std::uint64_t before = std::exchange(witness_term_, term);
  if (before == term) return;
  for (const Duty& duty : duties_) {
    if (duty.runs_on_witness && before != 0 && duty.stop) duty.stop();
    if (duty.runs_on_witness && term != 0 && duty.start) duty.start();
  }
}

void Leader::on_peer_change(const std::string& name) {
  recall_.on_peer_change(name);
  remote_.on_peer_change(name);
  lost_runs_.on_peer_change(name);
  journals_.on_peer_change(name);
  roster_.on_peer_change();
}

void Leader::on_raft_change() {
  const Duration now = services_.clock.steady();
  if (!wait_for_members_until_) {
    // Just after a takeover, the members of the lost region will not appear.
    const Instant recovered_at = services_.own_server.recovered_at();
    const bool is_takeover = recovered_at + minutes(1) > services_.clock.wall() &&
                             state::is_takeover_at(services_.store.reader(), recovered_at);
    wait_for_members_until_ = now + (is_takeover ? kMembersTimeout / 4 : kMembersTimeout);
  }
  if (!has_members_ && services_.has_checked_epoch())
    has_members_ = now >= *wait_for_members_until_ || services_.has_met_members();
  if (has_members_)
    return services_.is_witness ? update_witness_duties() : office_.on_role_change();
  members_timer_->start(kMembersPoll, [this] { on_raft_change(); });
}

void Leader::on_applied(const state::Change& change) {
  engine_.on_change(change, [this, &change] {
    state::notify(control_, change);
    state::notify(remote_, change);
    state::notify(lost_runs_, change);
    state::notify(roster_, change);
  });
  if (std::holds_alternative<state::StateReplaced>(change)) office_.on_state_replaced();
  if (is_established()) log_change(change);
}

void Leader::on_job_loaded(const state::JobChanged& job) {
  engine_.on_job_loaded(job);
}

void Leader::on_run_began(std::uint64_t uid, const model::Execution& execution) {
  services_.on_run_began(uid, execution);
  if (!is_established() || !execution.finished_at.is_zero()) return;
  const Duration now = services_.clock.steady();
  if (now - prompt_starts_since_ >= seconds(1)) {
    prompt_starts_since_ = now;
    prompt_starts_ = 0;
  }
  if (++prompt_starts_ <= kPromptStartsPerSecond || control_.is_awaited(execution.group))
    results_.record_start(uid, execution, [](const auto&) {}, false);
}

// A start that is not recorded is only not shown: the result carries it too.
void Leader::on_run_started(std::uint64_t uid, const model::Execution& execution) {
  if (!is_established()) return;
  results_.record_start(uid, execution,
                        telemetry::timed(services_.timings.set_execution, [](const auto&) {}));
}

// Alerts written for Dkron 4 match these lines.
void Leader::log_change(const state::Change& change) const {
  const auto* finished = std::get_if<state::AttemptFinished>(&change);
  if (finished != nullptr && finished->execution.node_name.empty() &&
      finished->execution.canceled_by.empty()) {
    log::error("job: Error running job",
               {{"job", finished->execution.job_name},
                {"error", finished->was_waiting ? "the run got no slot" : "no node matches"}});
  }
  if (const auto* disabled = std::get_if<state::JobAutoDisabled>(&change)) {
    log::warning("job: Disabled the job",
                 {{"job", disabled->job_name}, {"reason", disabled->reason}});
  }
  if (const auto* overdue = std::get_if<state::SuccessOverdue>(&change)) {
    log::warning("job: No successful run within the expected time",
                 {{"job", overdue->job_name}, {"within", format_duration(overdue->within)}});
  }
  if (const auto* alert = std::get_if<state::Alert>(&change)) {
    const bool is_missed = alert->news == model::News::DeadlineMissed;
    if (is_missed || alert->news == model::News::DeadlineAtRisk) {
      log::warning(is_missed ? "job: Missed a deadline" : "job: A deadline is at risk",
                   {{"job", alert->job_name}, {"reason", alert->reason}});
    }
  }
  const auto* skipped = std::get_if<state::InstantsSkipped>(&change);
  if (skipped != nullptr && skipped->reason == store::LedgerRow::CONCURRENCY) {
    log::info("job: Skipping concurrent execution (found running execution in storage)",
              {{"job", skipped->job_name}});
  }
}

}  // namespace dkron::leader
