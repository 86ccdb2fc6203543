#include "roles/leader/remote_runs.h"

#include <algorithm>
#include <optional>

#include "core/needs/dkron4_settings.h"
#include "core/needs/former_defaults.h"
#include "core/runner/admission.h"
#include "domain/secrets/vault.h"
#include "lib/base/assert.h"
#include "lib/base/error_detail.h"
#include "lib/base/log.h"
#include "roles/leader/dispatch_errors.h"
#include "roles/leader/remote_attempt.h"
#include "roles/leader/run_request.h"

namespace dkron::leader {
namespace {

// The words that the original stores for a run whose stream broke (spec grpc 4).
constexpr std::string_view kBrokenStream =
    "grpc: Error on execution streaming, agent connection was abruptly terminated: ";

node::RunKey key_of(const state::AttemptOpened& opened) {
  return {opened.job->uid, opened.group, opened.attempt};
}

}  // namespace

RemoteRuns::RemoteRuns(Services services)
    : services_(std::move(services)),
      orphans_(services_.peers, services_.client),
      turn_timer_(services_.loop.make_timer()),
      announce_timer_(services_.loop.make_timer()),
      look_timer_(services_.loop.make_timer()) {}

RemoteRuns::~RemoteRuns() = default;

void RemoteRuns::dispatch(const state::AttemptOpened& opened) {
  const node::RunKey key = key_of(opened);
  auto [entry, is_new] = nodes_[opened.node].try_emplace(key);
  if (!is_new) return;
  entry->second = std::make_unique<Attempt>();
  Attempt& attempt = *entry->second;
  attempt.opened = opened;
  attempt.last = unstarted_execution(opened);
  attempt.ordered_at = services_.clock.steady();
  attempt.may_run = !opened.is_first_order;
  if (!opened.canceled_by.empty())
    attempt.stop_because = node::kCanceledByPrefix + opened.canceled_by;
  const runner::Backlog before = backlog(opened.node);
  const bool is_one_too_many =
      !attempt.may_run && before.is_unresponsive && runner::Admission::room(before, waiting()) == 0;
  ++waiting_[opened.node].count;
  if (services_.peers.is_alive(opened.node)) ++waiting_sum_;
  if (size_++ == 0) look_timer_->start(kLookEvery, [this] { look(); });
  if (is_one_too_many) {
    return fail_unbegun(attempt, "not started: node " + opened.node +
                                     " is unresponsive and already has " +
                                     std::to_string(before.waiting) + " runs waiting");
  }
  to_order_.emplace_back(opened.node, key);
  order_next();
}

void RemoteRuns::order_next() {
  while (!to_order_.empty() && ordered_ < kOrdersPerTurn) {
    const auto [node, key] = std::move(to_order_.front());
    to_order_.pop_front();
    if (ordered_++ == 0) {
      turn_timer_->start(Duration(0), [this] {
        ordered_ = 0;
        order_next();
      });
    }
    if (Attempt* attempt = find(node, key)) order(*attempt);
  }
}

void RemoteRuns::order(Attempt& attempt, bool is_reattach) {
  if (attempt.stream != nullptr || attempt.has_ended() || attempt.phase == Attempt::Phase::Moving)
    return;
  const std::string node = attempt.opened.node;
  const cluster::Peer* peer = services_.peers.find(node);
  if (peer == nullptr || !peer->is_alive() || peer->rpc_address.empty()) return;
  const needs::Program program = peer->program();
  if (program.is_dkron4 && attempt.may_run) {
    return await_result(attempt,
                        "the leader changed, and a Dkron 4 agent cannot report on an earlier run; "
                        "it may still be running");
  }
  if (attempt.opened.journal != 0 && peer->has_journal() &&
      attempt.opened.journal != peer->journal) {
    give_up(attempt, std::string(node::kJournalLost));
    return;
  }
  // A run that has started only has to be followed to its end.
  needs::Needs needs;
  if (!attempt.has_started()) {
    needs = needs::of_run(*attempt.opened.job, needs::traits_of(attempt.opened));
    if (const std::string why = needs::why_unfit(needs, program); !why.empty())
      return leave_unfit_node(attempt, "node " + node + " " + why + "; upgrade it");
  }
  // A dispatch would start a canceled run that the node does not have yet.
  if (attempt.is_canceled() && !is_reattach) {
    if (!attempt.troubled_since) attempt.troubled_since = services_.clock.steady();
    return tell_to_stop(attempt);
  }
  rpc::RunRequest request = make_run_request(attempt.opened, attempt.last, services_.identity());
  if (program.is_dkron4 || program.version < state::kSafeDefaultsVersion)
    needs::spell_out_executor_defaults(&request.job);
  if (program.is_dkron4) {
    services_.simplify(&request.job);
    needs::translate_for_dkron4(attempt.opened, &request.job);
  }
  request.launch->required_version = needs::required_version(needs);
  if (!std::exchange(attempt.has_expired, false) && attempt.is_waiting() && !is_reattach)
    request.launch->start_by = start_deadline(request.job, attempt.ordered_at);
  request.uses_dispatch_stream = !program.is_dkron4 && !program.is_outdated();
  if (services_.vault != nullptr)
    request.launch->secrets = services_.vault->open(request.job.secrets);
  const node::RunKey key = key_of(attempt.opened);
  ++attempt.tries;
  if (attempt.is_waiting()) {
    auto& silent_since = waiting_.at(node).silent_since;
    if (!silent_since) silent_since = services_.clock.steady();
  }
  attempt.stream =
      services_.client.run(peer->rpc_address, std::move(request),
                           {[this, node, key](model::Execution execution) {
                              on_message(node, key, std::move(execution));
                            },
                            [this, node, key](const Result<void>& end) { on_end(node, key, end); },
                            [this, node, key](model::Execution result, rpc::OnDone done) {
                              on_result(node, key, std::move(result), std::move(done));
                            }});
}

Instant RemoteRuns::start_deadline(const model::Job& job, std::optional<Duration> since) const {
  Duration limit = start_timeout(job);
  if (job.max_run_time > Duration(0)) limit = std::min(limit, job.max_run_time);
  return services_.clock.wall() + (since ? *since + limit - services_.clock.steady() : limit);
}

// For a node that may have the run, but must not be sent it: a Dkron 4 agent starts whatever it is
// given, however often, and an unfit node would start a run that never reached it.
void RemoteRuns::await_result(Attempt& attempt, const std::string& why) {
  answered(attempt);  // No answer will come.
  if (attempt.trouble.empty()) attempt.trouble = why;
  if (!attempt.troubled_since) attempt.troubled_since = services_.clock.steady();
}

// The job was edited or the node's program has changed since the node was chosen.
void RemoteRuns::leave_unfit_node(Attempt& attempt, const std::string& why) {
  if (attempt.may_run) return await_result(attempt, why);
  if (std::exchange(attempt.was_unfit, true) || !attempt.stop_because.empty())
    return fail_unbegun(attempt, why);
  offer_elsewhere(attempt);
}

void RemoteRuns::on_message(const std::string& node, const node::RunKey& key,
                            model::Execution execution) {
  Attempt* attempt = find(node, key);
  if (attempt == nullptr) return;
  if (attempt->is_waiting()) waiting_.at(node).silent_since = services_.clock.steady();
  answered(*attempt);
  attempt->troubled_since.reset();
  if (std::exchange(attempt->is_withdrawn, false)) attempt->stop_because.clear();
  if (attempt->tries > 1 && !attempt->may_run) {
    log::info("grpc: AgentRun succeeded after retry",
              {{"job", attempt->last.job_name}, {"node", node}, {"attempt", attempt->tries}});
  }
  attempt->tries = 0;
  attempt->may_run = true;
  attempt->set_identity(&execution);
  const bool is_news = attempt->last.started_at.is_zero() && !execution.started_at.is_zero();
  // Dkron 4 sends only what is new, and nobody can ask it for the rest.
  const cluster::Peer* peer = services_.peers.find(node);
  if (execution.finished_at.is_zero() && peer != nullptr && !peer->has_journal()) {
    execution.output_bytes = attempt->last.output_bytes + execution.output.size();
    execution.output.insert(0, attempt->last.output);
  }
  if (execution.finished_at.is_zero() && execution.output.size() > kTailBytes) {
    execution.output.erase(0, execution.output.size() - kTailBytes);
  }
  attempt->last = std::move(execution);
  if (is_news) services_.on_began(key.uid, attempt->last);
  if (!is_news || !attempt->last.finished_at.is_zero()) return;
  if (to_announce_.empty())
    announce_timer_->start(kAnnounceAfter, [this] { announce_long_runs(); });
  to_announce_.push_back({services_.clock.steady() + kAnnounceAfter, node, key});
}

void RemoteRuns::on_result(const std::string& node, const node::RunKey& key,
                           model::Execution result, rpc::OnDone done) {
  Attempt* attempt = find(node, key);
  DK_ASSERT(attempt != nullptr);  // It owns the stream.
  attempt->may_run = true;
  attempt->set_identity(&result);
  services_.on_result(key.uid, std::move(result), std::move(done));
}

void RemoteRuns::announce_long_runs() {
  const Duration now = services_.clock.steady();
  while (!to_announce_.empty() && to_announce_.front().due <= now) {
    const Announcement announcement = std::move(to_announce_.front());
    to_announce_.pop_front();
    const Attempt* attempt = find(announcement.node, announcement.key);
    if (attempt != nullptr && !attempt->has_ended()) {
      services_.on_started(announcement.key.uid, attempt->last);
    }
  }
  if (to_announce_.empty()) return;
  announce_timer_->start(to_announce_.front().due - now, [this] { announce_long_runs(); });
}

void RemoteRuns::on_end(const std::string& node, const node::RunKey& key, const Result<void>& end) {
  Attempt* attempt = find(node, key);
  if (attempt == nullptr) return;
  attempt->stream.reset();
  if (!attempt->last.finished_at.is_zero()) return report(*attempt, attempt->last);
  if (!end && end.error().detail == ErrorDetail::DispatchExpired && attempt->stop_because.empty()) {
    attempt->has_expired = true;
    --attempt->tries;
    return order(*attempt);
  }
  if (!end && is_refusal(end.error().code, services_.peers.find(node)))
    return fail_unbegun(*attempt, end.error().message);
  const bool may_have_started = end || !has_not_come(end.error().code);
  attempt->may_run |= may_have_started;
  // Otherwise the node delivers the result by itself, or has done so.
  if (!attempt->troubled_since) {
    attempt->troubled_since = services_.clock.steady();
    log::debug("agent: A run's stream ended", {{"job_name", attempt->last.job_name},
                                               {"node", node},
                                               {"error", end ? Error{} : end.error()}});
  }
  attempt->trouble = end                ? "the node closed the run's stream without a result"
                     : may_have_started ? std::string(kBrokenStream) + end.error().message
                                        : "the node is unreachable: " + end.error().message;
  if (may_offer_again(*attempt)) return order_later(*attempt);
  log::error("grpc: AgentRun failed after all retry attempts", {{"job", attempt->last.job_name},
                                                                {"node", node},
                                                                {"total_attempts", attempt->tries},
                                                                {"error", attempt->trouble}});
  give_up(*attempt, attempt->trouble);
}

// Counted while nobody can have begun it; whose stream broke is followed for as long as may be.
bool RemoteRuns::may_offer_again(const Attempt& attempt) const {
  return attempt.may_run || attempt.opened.job->wait_for_node > Duration(0) ||
         services_.has_node_window(attempt.opened) || !services_.offers.retries ||
         attempt.tries <= *services_.offers.retries;
}

void RemoteRuns::order_later(Attempt& attempt) {
  const std::string node = attempt.opened.node;
  const node::RunKey key = key_of(attempt.opened);
  const auto& [retries, first, longest] = services_.offers;
  const int doublings = std::clamp(attempt.tries - 1, 0, 20);
  const Duration pause =
      std::max(std::min(first * (std::int64_t{1} << doublings), longest), kShortestPause);
  if (!attempt.may_run) {
    log::warning("grpc: Retrying AgentRun after failure", {{"job", attempt.last.job_name},
                                                           {"node", node},
                                                           {"attempt", attempt.tries + 1},
                                                           {"backoff", format_duration(pause)},
                                                           {"error", attempt.trouble}});
  }
  if (attempt.again_timer == nullptr) attempt.again_timer = services_.loop.make_timer();
  attempt.again_timer->start(pause, [this, node, key] {
    if (Attempt* found = find(node, key)) order(*found);
  });
}

void RemoteRuns::offer_elsewhere(Attempt& attempt) {
  if (!attempt.was_never_delivered() || !attempt.stop_because.empty()) return;
  attempt.enter(Attempt::Phase::Moving);
  services_.on_unbegun(attempt.opened,
                       [this, node = attempt.opened.node, key = key_of(attempt.opened)] {
                         Attempt* staying = find(node, key);
                         if (staying == nullptr) return;
                         if (staying->phase == Attempt::Phase::Moving)
                           staying->enter(Attempt::Phase::Waiting);
                         order(*staying);
                       });
}

void RemoteRuns::answered(Attempt& attempt) {
  if (!attempt.is_waiting()) return;
  attempt.enter(Attempt::Phase::Running);
  waits_no_more(attempt.opened.node);
}

void RemoteRuns::waits_no_more(const std::string& node) {
  const auto found = waiting_.find(node);
  if (found == waiting_.end()) return;
  if (services_.peers.is_alive(node)) --waiting_sum_;
  if (--found->second.count == 0) waiting_.erase(found);
}

std::size_t RemoteRuns::waiting() const {
  if (summed_at_ == services_.peers.revision()) return waiting_sum_;
  summed_at_ = services_.peers.revision();
  waiting_sum_ = 0;
  for (const auto& [node, waits] : waiting_) {
    if (services_.peers.is_alive(node)) waiting_sum_ += waits.count;
  }
  return waiting_sum_;
}

runner::Backlog RemoteRuns::backlog(const std::string& node) const {
  const auto found = waiting_.find(node);
  if (found == waiting_.end() || !services_.peers.is_alive(node)) return {};
  return {found->second.count, silence_of(node) >= kUnresponsiveAfter};
}

// ---- Ending one early

void RemoteRuns::cancel(const std::string& node, const node::RunKey& key, const std::string& why) {
  Attempt* attempt = find(node, key);
  if (attempt == nullptr || attempt->has_ended()) return;
  attempt->stop_because = why;
  attempt->is_withdrawn = false;
  tell_to_stop(*attempt);
}

void RemoteRuns::tell_to_stop(Attempt& attempt) {
  const std::string& node = attempt.opened.node;
  const cluster::Peer* peer = services_.peers.find(node);
  // A node of the original knows no way.
  if (peer == nullptr || !peer->is_alive() || !peer->has_journal()) return;
  if (std::exchange(attempt.is_stopping, true)) return;
  const node::RunKey key = key_of(attempt.opened);
  // A withdrawal that crosses the start must not end the work, unless that start hangs.
  const Duration now = services_.clock.steady();
  const bool is_hung = now - attempt.starting_since.value_or(now) >= kStartGrace;
  services_.client.stop_run(
      peer->rpc_address,
      {node, key, attempt.stop_because, attempt.opened.journal, attempt.is_withdrawn && !is_hung},
      [this, node, key](const Result<bool>& never_begins) {
        Attempt* stopped = find(node, key);
        if (stopped != nullptr) on_stopped(*stopped, never_begins);
      });
}

// Without an answer, and when the run goes on, the node is told again at the next look.
void RemoteRuns::on_stopped(Attempt& attempt, const Result<bool>& never_begins) {
  attempt.is_stopping = false;
  if (!never_begins || attempt.has_ended()) return;
  if (!attempt.starting_since) attempt.starting_since = services_.clock.steady();
  if (!*never_begins) return order(attempt, /*is_reattach=*/true);
  if (attempt.is_canceled() && attempt.has_started())
    return give_up(attempt, attempt.stop_because + "; the node has no record of the run's start");
  end_unstarted(attempt);
}

void RemoteRuns::end_unstarted(Attempt& attempt) {
  attempt.last.never_started = true;
  fail_unbegun(attempt, "canceled before it began: " + attempt.stop_because);
}

// ---- What does not end by itself

void RemoteRuns::look() {
  for (auto& [name, attempts] : nodes_) {
    const cluster::Peer* peer = services_.peers.find(name);
    for (auto& [key, attempt] : attempts) look(peer, *attempt);
  }
  orphans_.stop_all();
  if (size_ > 0 || !orphans_.empty()) look_timer_->start(kLookEvery, [this] { look(); });
}

void RemoteRuns::look(const cluster::Peer* peer, Attempt& attempt) {
  if (attempt.has_ended()) return propose_end(attempt);
  const Duration now = services_.clock.steady();
  const bool is_gone = peer == nullptr || !peer->is_alive();
  const Duration timeout = start_timeout(*attempt.opened.job);
  attempt.was_away |= is_gone;
  if (attempt.is_waiting() && attempt.stop_because.empty() && !is_gone &&
      now - attempt.ordered_at >= timeout) {
    attempt.stop_because = "the node did not start the run within " + format_duration(timeout);
    attempt.is_withdrawn = true;
  }
  if (attempt.is_canceled() && attempt.was_never_delivered()) return end_unstarted(attempt);
  if (!attempt.stop_because.empty()) tell_to_stop(attempt);
  const bool has_failed = peer == nullptr || peer->status == gossip::MemberStatus::Failed;
  if (has_failed && !attempt.stop_because.empty()) {
    // Nobody waits for a node to come back only to hear that it is to end something.
    if (!attempt.is_withdrawn) orphans_.add(attempt.opened, attempt.stop_because);
    return give_up(attempt, attempt.stop_because + "; node " + attempt.opened.node + " is down");
  }
  if (!is_gone && !attempt.stop_because.empty() && !peer->has_journal()) {
    return give_up(
        attempt,
        attempt.stop_because + "; a Dkron 4 agent cannot cancel a run, so it may still be running");
  }
  if (is_gone) offer_elsewhere(attempt);
  // Who left in good order still finishes what it runs.
  const bool is_finishing = peer != nullptr && peer->status != gossip::MemberStatus::Failed &&
                            attempt.stream != nullptr && !attempt.is_waiting();
  if (is_gone && !is_finishing && !attempt.troubled_since) {
    // A retry has its time too, however long the node is gone.
    attempt.troubled_since = peer != nullptr ? std::max(peer->gone_since, attempt.ordered_at) : now;
  }
  if (!attempt.troubled_since || now - *attempt.troubled_since < timeout) return;
  // A stream to a node that gossip lost keeps nothing alive: it may hang in a dead connection.
  if (is_gone && !is_finishing) {
    give_up(attempt, "node " + attempt.opened.node + " is down");
  } else if (attempt.stream == nullptr || attempt.is_waiting()) {
    give_up(attempt, attempt.trouble.empty() ? "the node did not respond" : attempt.trouble);
  }
}

void RemoteRuns::give_up(Attempt& attempt, const std::string& why) {
  log::warning(
      "agent: Marking run as lost",
      {{"job_name", attempt.last.job_name}, {"node", attempt.opened.node}, {"reason", why}});
  model::Execution execution = attempt.last;
  execution.success = false;
  execution.lost = true;
  execution.finished_at = services_.clock.wall();
  execution.output = why + (execution.output.empty() ? "" : "\n" + execution.output);
  report(attempt, std::move(execution));
}

void RemoteRuns::fail_unbegun(Attempt& attempt, std::string why) {
  model::Execution execution = attempt.last;
  execution.success = false;
  execution.finished_at = services_.clock.wall();
  execution.never_started |= !attempt.may_run;
  execution.output = std::move(why);
  report(attempt, std::move(execution));
}

void RemoteRuns::report(Attempt& attempt, model::Execution execution) {
  if (attempt.is_waiting()) waits_no_more(attempt.opened.node);
  attempt.stream.reset();
  if (!attempt.has_ended()) attempt.enter(Attempt::Phase::Ended);
  attempt.last = std::move(execution);
  propose_end(attempt);
}

// One at a time: a disk that is slow to take the first would get ever more of them.
void RemoteRuns::propose_end(Attempt& attempt) {
  if (attempt.phase == Attempt::Phase::Proposed) return;
  attempt.enter(Attempt::Phase::Proposed);
  services_.on_result(
      attempt.opened.job->uid, attempt.last,
      [this, node = attempt.opened.node, key = key_of(attempt.opened)](const auto&) {
        Attempt* found = find(node, key);
        if (found != nullptr && found->has_ended()) found->enter(Attempt::Phase::Ended);
      });
}

// ---- News

void RemoteRuns::on_peer_change(const std::string& name) {
  if (!services_.peers.is_alive(name)) {
    if (const auto gone = nodes_.find(name); gone != nodes_.end()) {
      for (const auto& [key, attempt] : gone->second) offer_elsewhere(*attempt);
    }
    return;
  }
  orphans_.stop_on(name);
  const auto found = nodes_.find(name);
  if (found == nodes_.end()) return;
  for (auto& [key, attempt] : found->second) {
    // It was gone for a while; what counts from now on is whether it answers.
    if (std::exchange(attempt->was_away, false)) {
      attempt->ordered_at = services_.clock.steady();
      if (attempt->is_waiting()) waiting_.at(name).silent_since = attempt->ordered_at;
    }
    attempt->troubled_since.reset();
    if (attempt->stream != nullptr) continue;
    attempt->troubled_since = services_.clock.steady();
    to_order_.emplace_back(name, key);
  }
  order_next();
}

void RemoteRuns::on_change(const state::AttemptFinished& change) {
  const model::Execution& execution = change.execution;
  const node::RunKey key{change.uid, execution.group, execution.attempt};
  // When its node comes back it may still be running there, beside the retry.
  const Attempt* attempt = find(execution.node_name, key);
  if (execution.lost && change.has_retry && attempt != nullptr)
    orphans_.add(attempt->opened, "the attempt was recorded as lost and is being retried");
  erase(execution.node_name, key);
}

void RemoteRuns::on_change(const state::AttemptMoved& change) {
  const Attempt* attempt = find(change.node, {change.uid, change.group, change.attempt});
  if (attempt == nullptr) return;
  log::info("agent: Reassigning run: node failed before it started",
            {{"job_name", attempt->last.job_name}, {"node", change.node}});
  erase(change.node, {change.uid, change.group, change.attempt});
}

void RemoteRuns::on_change(const state::JobDeleted& change) {
  std::vector<std::pair<std::string, node::RunKey>> gone;
  for (const auto& [name, attempts] : nodes_) {
    for (auto at = attempts.lower_bound({change.uid, INT64_MIN, 0});
         at != attempts.end() && at->first.uid == change.uid; ++at) {
      gone.emplace_back(name, at->first);
    }
  }
  for (const auto& [name, key] : gone) erase(name, key);
}

void RemoteRuns::on_change(const state::DeletedRunChanged& change) {
  const store::DeletedRun& run = change.run;
  if (!change.is_open) erase(run.node(), {run.uid(), run.group(), run.attempt()});
}

void RemoteRuns::stop() {
  nodes_.clear();
  size_ = 0;
  waiting_.clear();
  summed_at_.reset();
  orphans_.clear();
  look_timer_->cancel();
  to_order_.clear();
  ordered_ = 0;
  turn_timer_->cancel();
  to_announce_.clear();
  announce_timer_->cancel();
}

std::vector<model::Execution> RemoteRuns::running() const {
  std::vector<model::Execution> running;
  for (const auto& [name, attempts] : nodes_) {
    for (const auto& [key, attempt] : attempts) {
      if (attempt->last.started_at.is_zero() || attempt->has_ended()) continue;
      running.push_back(attempt->last);
    }
  }
  return running;
}

std::vector<std::string> RemoteRuns::unanswered() const {
  std::vector<std::string> names;
  for (const auto& [name, attempts] : nodes_) {
    const bool is_unanswered = std::any_of(attempts.begin(), attempts.end(), [](const auto& entry) {
      return entry.second->last.started_at.is_zero() && !entry.second->has_ended();
    });
    if (is_unanswered) names.push_back(name);
  }
  return names;
}

RemoteRuns::Attempt* RemoteRuns::find(const std::string& node, const node::RunKey& key) {
  const auto attempts = nodes_.find(node);
  if (attempts == nodes_.end()) return nullptr;
  const auto found = attempts->second.find(key);
  return found == attempts->second.end() ? nullptr : found->second.get();
}

void RemoteRuns::erase(const std::string& node, const node::RunKey& key) {
  const auto attempts = nodes_.find(node);
  if (attempts == nodes_.end()) return;
  const auto found = attempts->second.find(key);
  if (found == attempts->second.end()) return;
  const bool was_waiting = found->second->is_waiting();
  attempts->second.erase(found);
  if (attempts->second.empty()) nodes_.erase(attempts);
  --size_;
  if (was_waiting) waits_no_more(node);
}

}  // namespace dkron::leader
