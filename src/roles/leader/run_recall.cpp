#include "roles/leader/run_recall.h"

#include <algorithm>

#include "core/state/commands.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/checksum.h"
#include "lib/base/log.h"

namespace dkron::leader {
namespace {

// Launches of one moment may be committed in another order than that of their instants.
constexpr Duration kMargin = minutes(1);

}  // namespace

RunRecall::RunRecall(Services services)
    : services_(std::move(services)),
      turn_timer_(services_.runner.loop.make_timer()),
      patience_timer_(services_.runner.loop.make_timer()) {}

void RunRecall::start(OnDone done) {
  stop();
  const Instant recovered_at = services_.recovered_at();
  const Duration ago = services_.runner.clock.wall() - recovered_at;
  if (recovered_at.is_zero() || ago > kAskFor) return done({});
  is_asking_ = true;
  done_ = std::move(done);
  services_.runner.index.visit(
      [this](const state::JobSummary& job) { since_ = std::max(since_, job.last_instant); });
  if (!since_.is_zero()) since_ = since_ - kMargin;
  take(services_.own, services_.own_runs(since_));
  for (const auto& [name, peer] : services_.peers.all()) on_peer_change(name);
  if (unanswered_ == 0) return finish();
  patience_timer_->start(kPatience, [this] {
    log::warning(
        "dkron: Some nodes did not report their runs after the recovery; those runs may be "
        "launched again",
        {{"missing", unanswered_}});
    finish();
  });
}

void RunRecall::stop() {
  ++turn_;
  is_asking_ = false;
  done_ = nullptr;
  since_ = {};
  to_ask_.clear();
  asked_.clear();
  unanswered_ = 0;
  decided_ = {};
  found_.clear();
  turn_timer_->cancel();
  patience_timer_->cancel();
}

void RunRecall::on_peer_change(const std::string& name) {
  const cluster::Peer* peer = services_.peers.find(name);
  const bool can_tell = peer != nullptr && peer->is_alive() && peer->has_journal() &&
                        !peer->rpc_address.empty() && name != services_.own.node;
  if (!is_asking_ || !can_tell || !asked_.insert(name).second) return;
  ++unanswered_;
  if (done_ == nullptr) services_.launcher.await_reports(kPatience);
  to_ask_.push_back(name);
  if (to_ask_.size() == 1) turn_timer_->start(Duration(0), [this] { ask_next(); });
}

void RunRecall::ask_next() {
  for (std::size_t i = 0; i < kQuestionsPerTurn && !to_ask_.empty(); ++i) {
    const cluster::Peer* peer = services_.peers.find(to_ask_.front());
    to_ask_.pop_front();
    if (peer != nullptr) ask(*peer);
  }
  if (!to_ask_.empty()) turn_timer_->start(Duration(0), [this] { ask_next(); });
}

void RunRecall::ask(const cluster::Peer& peer) {
  services_.client.list_runs(peer.rpc_address, since_,
                             [this, turn = turn_, name = peer.name, journal = peer.journal](
                                 const Result<std::vector<model::KnownRun>>& runs) {
                               if (turn == turn_) on_answer(name, journal, runs);
                             });
}

void RunRecall::on_answer(const std::string& node, std::uint64_t journal,
                          const Result<std::vector<model::KnownRun>>& runs) {
  --unanswered_;
  if (runs) {
    take({node, journal}, *runs);
  } else {
    log::info("dkron: Could not list a node's runs", {{"node", node}, {"error", runs.error()}});
  }
  if (done_ == nullptr) {
    services_.launcher.add_decided(std::exchange(decided_, {}).jobs);
    if (unanswered_ == 0) services_.launcher.await_reports(Duration(0));
    return restore([] {});
  }
  if (unanswered_ == 0) finish();
}

void RunRecall::take(const state::RunTarget& node, const std::vector<model::KnownRun>& runs) {
  for (const model::KnownRun& run : runs) {
    state::JobSummary job;
    if (!services_.runner.index.find(run.key.uid, &job)) continue;
    // The number of a job that was lost may have been given to another.
    if (run.job != checksum64(job.name)) continue;
    if (run.scheduled_at > job.last_instant) {
      Instant& until = decided_.jobs[job.uid];
      until = std::max(until, run.scheduled_at);
    }
    // Of a later attempt the state knows the run, but for its very last moment.
    if (run.key.attempt != 1) continue;
    store::ManualRunCommand& command = found_[{job.uid, run.key.group}];
    command.set_name(job.name);
    command.set_group(run.key.group);
    command.set_is_recalled(true);
    if (!run.scheduled_at.is_zero())
      model::set_time(command.mutable_scheduled_at(), run.scheduled_at);
    state::add_targets(&command, {node});
  }
}

void RunRecall::finish() {
  patience_timer_->cancel();
  restore([this, done = std::exchange(done_, nullptr), decided = std::exchange(decided_, {})] {
    done(decided);
  });
}

void RunRecall::restore(std::function<void()> done) {
  if (found_.empty()) return done();
  const auto find_unknown = [this, turn = turn_, done, runs = std::exchange(found_, {}),
                             &store = services_.runner.store,
                             post = services_.runner.loop.poster()]() mutable {
    const auto rows = store.snapshot();
    std::erase_if(runs, [&rows](const auto& entry) {
      // What cannot be read is told where it matters.
      return state::has_run(*rows, entry.first.first, entry.first.second).value_or(true);
    });
    post([this, turn, done, runs = std::move(runs)]() mutable {
      if (turn == turn_) propose(std::move(runs), std::move(done));
    });
  };
  if (!services_.runner.workers.try_post(find_unknown)) done();
}

void RunRecall::propose(std::map<Run, store::ManualRunCommand> runs, std::function<void()> done) {
  if (runs.empty()) return done();
  std::vector<raft::Command> commands;
  for (auto& [run, command] : runs) {
    model::set_time(command.mutable_now(), services_.runner.clock.wall());
    commands.push_back(state::make_command(state::Kind::ManualRun, command));
  }
  log::warning("dkron: Recovered executions from nodes; only the lost servers had recorded them",
               {{"runs", runs.size()}});
  services_.runner.propose(
      std::move(commands),
      [turn = turn_, this, done = std::move(done)](const auto&) {
        if (turn == turn_) done();
      },
      false);
}

}  // namespace dkron::leader
