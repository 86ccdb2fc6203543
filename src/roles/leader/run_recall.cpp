#include "roles/leader/run_recall.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/state/cluster/regions.h"
#include "core/state/reports/journal_report.h"
#include "core/state/runs/node_reports.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/checksum.h"
#include "lib/base/log.h"

namespace dkron::leader {
namespace {

// Launches of one moment may be committed in another order than that of their instants.
constexpr Duration kMargin = minutes(1);

// A step shows that its root was launched, perhaps for a time that is still due here. Returns the
// latest such launch of each root.
Result<std::map<std::uint64_t, Instant>> find_unknown_roots(
    const store::Reader& reader, const std::vector<store::RecallRunCommand>& runs) {
  std::set<std::pair<std::uint64_t, std::int64_t>> recalled;
  for (const store::RecallRunCommand& run : runs) recalled.emplace(run.uid(), run.group());
  std::map<std::uint64_t, Instant> launches;
  for (const store::RecallRunCommand& run : runs) {
    const store::Root& root = run.root();
    if (!run.has_root() || recalled.contains({root.uid(), root.group()})) continue;
    const Instant launch = Instant::from_unix_nanos(root.group());
    DK_ASSIGN(const auto job,
              state::read_message<store::JobState>(reader, store::keys::state(root.uid())));
    if (!job.has_next() || model::get_time(job.next()) > launch) continue;
    DK_ASSIGN(const bool is_known, state::has_run(reader, root.uid(), root.group()));
    if (!is_known) launches[root.uid()] = std::max(launches[root.uid()], launch);
  }
  return launches;
}

}  // namespace

RunRecall::RunRecall(Services services) : services_(std::move(services)) {}

bool RunRecall::is_recent() const {
  const Instant recovered_at = services_.own.recovered_at();
  return !recovered_at.is_zero() && services_.runner.clock.wall() - recovered_at <= kAskFor;
}

void RunRecall::start(OnDone done) {
  stop();
  term_.begin();
  if (!is_recent()) return done({});
  services_.runner.index.visit(
      [this](const state::JobSummary& job) { since_ = std::max(since_, job.last_instant); });
  const auto restore = state::read_restore(services_.runner.store.reader());
  const auto lost = state::find_lost_history(services_.runner.store.reader());
  // While jobs are still loading, that time can be too early. It must not reach back to the runs
  // that a restore has undone.
  const Instant earliest =
      restore ? model::get_time(restore->decided_until()) + kMargin : Instant();
  if (!restore || !lost || (services_.runner.index.is_loading() && since_ <= earliest))
    return term_.after(kRetryPause, [this, done] { start(done); });
  lost_ = *lost;
  // An earlier leader may have moved the jobs on, without having heard every node.
  if (lost_) since_ = std::min(since_, std::max(lost_->since, earliest));
  is_asking_ = true;
  is_collecting_ = true;
  done_ = std::move(done);
  if (!since_.is_zero()) since_ = std::min(since_, services_.own.recovered_at()) - kMargin;
  take(services_.own.node, services_.own.list_runs(since_));
  for (const auto& [name, peer] : services_.peers.all()) on_peer_change(name);
  // A takeover does not wait for the lost region: the times that it may have run are never
  // launched.
  if (state::is_takeover_at(services_.runner.store.reader(), services_.own.recovered_at()))
    std::erase_if(unanswered_,
                  [this](const auto& name) { return services_.peers.is_standby(name); });
  if (unanswered_.empty()) return record();
  patience_alarm_.after(kPatience, [this] {
    log::warning(
        "dkron: Some nodes did not report their runs after the recovery; work that they could "
        "have run is owed until they do",
        {{"missing", unanswered_.size()}});
    record();
  });
}

void RunRecall::stop() {
  term_.end();
  is_asking_ = false;
  done_ = nullptr;
  since_ = {};
  to_ask_.clear();
  asked_.clear();
  unanswered_.clear();
  batch_.clear();
  decided_ = {};
  found_.clear();
  journals_.Clear();
  batch_journals_.Clear();
}

void RunRecall::on_peer_change(const std::string& name) {
  const cluster::Peer* peer = services_.peers.find(name);
  const bool can_tell = peer != nullptr && peer->is_alive() && peer->has_journal() &&
                        !peer->rpc_address.empty() && name != services_.own.node.node;
  if (!is_asking_ || !can_tell || !asked_.insert(name).second) return;
  unanswered_.insert(name);
  if (!is_collecting_) hold_launches(kPatience);
  to_ask_.push_back(name);
  turn_alarm_.after(Duration(0), [this] { ask_next(); });
}

void RunRecall::hold_launches(Duration timeout) {
  services_.launcher.await_reports(timeout);
  services_.runs.await_reports(timeout);
}

void RunRecall::ask_next() {
  for (std::size_t i = 0; i < kQuestionsPerTurn && !to_ask_.empty(); ++i) {
    const std::string name = std::move(to_ask_.front());
    to_ask_.pop_front();
    if (services_.peers.is_alive(name)) {
      ask(*services_.peers.find(name));
    } else {  // It is asked when it returns.
      asked_.erase(name);
      unanswered_.erase(name);
    }
  }
  if (!to_ask_.empty()) turn_alarm_.after(Duration(0), [this] { ask_next(); });
}

void RunRecall::ask(const cluster::Peer& peer) {
  // After a failover, the state no longer shows how stale the survivor was.
  const Instant since =
      is_collecting_ ? since_ : std::min(since_, services_.own.recovered_at() - kAskFor);
  services_.client.list_runs(peer.rpc_address, since,
                             term_.guard([this, name = peer.name, journal = peer.journal](
                                             const Result<std::vector<model::KnownRun>>& runs) {
                               on_answer(name, journal, runs);
                             }));
}

void RunRecall::on_answer(const std::string& node, std::uint64_t journal,
                          const Result<std::vector<model::KnownRun>>& runs) {
  if (runs) {
    take({node, journal}, *runs);
  } else if (runs.error().code != ErrorCode::Unsupported && is_recent()) {
    log::debug("dkron: Could not list a node's runs", {{"node", node}, {"error", runs.error()}});
    to_ask_.push_back(node);
    if (to_ask_.size() == 1) turn_alarm_.after(kRetryPause, [this] { ask_next(); });
    return;
  }
  unanswered_.erase(node);
  if (done_ == nullptr) services_.launcher.add_decided(std::exchange(decided_, {}).jobs);
  if (!is_collecting_ || unanswered_.empty()) record();
}

void RunRecall::take(const state::RunTarget& node, const std::vector<model::KnownRun>& runs) {
  if (auto journal = lost_ ? state::describe_journal(*lost_, node, runs) : std::nullopt)
    *journals_.add_journals() = std::move(*journal);
  for (const model::KnownRun& run : runs) {
    state::JobSummary job;
    if (!services_.runner.index.find(run.key.uid, &job)) continue;
    // The number of a job that was lost may have been given to another.
    if (run.job != checksum64(job.name)) continue;
    // A step is given the time of its pipeline run, which is no scheduled time of its own job.
    const bool has_time = !run.scheduled_at.is_zero() &&
                          (!job.has_parent || run.origin.cause != model::RunOrigin::Cause::Parent);
    if (has_time && run.scheduled_at > job.last_instant) {
      Instant& until = decided_.jobs[job.uid];
      until = std::max(until, run.scheduled_at);
    }
    store::RecallRunCommand& command = found_[{run.key.group, job.uid}];
    command.set_uid(job.uid);
    command.set_group(run.key.group);
    if (has_time) model::set_time(command.mutable_scheduled_at(), run.scheduled_at);
    if (command.cause() == 0) command.set_cause(static_cast<std::uint32_t>(run.origin.cause));
    if (run.origin.root_uid != 0) {
      command.mutable_root()->set_uid(run.origin.root_uid);
      command.mutable_root()->set_group(run.origin.root_group);
    }
    auto* attempt = command.add_attempts();
    attempt->set_node(node.node);
    attempt->set_journal(node.journal);
    attempt->set_attempt(run.key.attempt);
    attempt->set_target_number(run.origin.target_number);
    if (!run.started_at.is_zero()) model::set_time(attempt->mutable_started_at(), run.started_at);
  }
}

void RunRecall::record() {
  is_collecting_ = false;
  patience_alarm_.cancel();
  if (!batch_.empty() || !batch_journals_.journals().empty()) return;
  while (!found_.empty() && batch_.size() < kRunsPerProposal) {
    batch_.push_back(std::move(found_.extract(found_.begin()).mapped()));
    model::set_time(batch_.back().mutable_now(), services_.runner.clock.wall());
    batch_.back().set_is_late(done_ == nullptr);
  }
  if (found_.empty()) batch_journals_.Swap(&journals_);
  if (!batch_.empty() || !batch_journals_.journals().empty()) return record_batch();
  if (unanswered_.empty()) hold_launches(Duration(0));
  if (done_ != nullptr) std::exchange(done_, nullptr)(std::exchange(decided_, {}));
}

void RunRecall::record_batch() {
  if (done_ == nullptr) hold_launches(kPatience);
  const bool is_accepted = term_.read(
      [runs = batch_, &store = services_.runner.store] {
        const auto reader = store.snapshot();
        return std::pair(state::plan_recall(*reader, runs), find_unknown_roots(*reader, runs));
      },
      [this](auto plan) {
        if (!plan.second) return propose(fail(plan.second.error()));
        for (const auto& [uid, until] : *plan.second)
          decided_.jobs[uid] = std::max(decided_.jobs[uid], until);
        if (done_ == nullptr) services_.launcher.add_decided(*plan.second);
        propose(std::move(plan.first));
      });
  if (!is_accepted) propose(fail(ErrorCode::Overloaded, "all worker threads are busy"));
}

void RunRecall::propose(Result<std::vector<raft::Command>> commands) {
  const auto on_outcomes = [this](const Result<std::vector<raft::Outcome>>& outcomes) {
    if (!outcomes) {
      log::warning("dkron: Could not record the runs that nodes reported; retrying",
                   {{"error", outcomes.error()}});
      return term_.after(kRetryPause, [this] { record_batch(); });
    }
    const int others = batch_journals_.journals().empty() ? 0 : 1;
    const auto count = std::ranges::count(*outcomes, ErrorCode::Ok, &raft::Outcome::code) - others;
    if (count > 0)
      log::warning(
          "dkron: Recovered executions from nodes; only the lost servers had recorded them",
          {{"runs", static_cast<std::size_t>(count)}});
    batch_.clear();
    batch_journals_.Clear();
    record();
  };
  if (!commands) return on_outcomes(fail(commands.error()));
  if (!batch_journals_.journals().empty())
    commands->push_back(state::make_command(state::Kind::RecordJournals, batch_journals_));
  if (commands->empty()) return on_outcomes({});
  term_.propose(std::move(*commands), on_outcomes);
}

}  // namespace dkron::leader
