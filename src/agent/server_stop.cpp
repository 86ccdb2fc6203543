// How a server goes: leadership first, then its runs, its vote, its membership, its port.
#include <algorithm>

#include "agent/server_daemon.h"
#include "base/log.h"
#include "cluster/voters.h"

namespace dkron::agent {
namespace {

constexpr Duration kHandOverLimit = cluster::HandOver::kWaitLimit + seconds(5);
constexpr Duration kGiveUpVoteLimit = seconds(8);
constexpr Duration kRemovalPause = milliseconds(500);
constexpr Duration kCloseLimit = seconds(3);
constexpr Duration kVoterAnswerLimit = seconds(2);
constexpr Duration kSparedPause = seconds(1);
constexpr int kSparedTriesOfWarning = 30;

// Runs the first of its calls only.
std::function<void()> once(std::function<void()> task) {
  return [task = std::make_shared<std::function<void()>>(std::move(task))] {
    if (const auto first = std::exchange(*task, nullptr)) first();
  };
}

}  // namespace

// Answered first; the process goes behind the answer.
void ServerDaemon::leave(bool force, rpc::OnDone done) {
  is_leave_forced_ |= force;
  if (is_stopping_ && how_ == Stop::Leave) return done({});
  if (is_stopping_) {
    return done(fail(ErrorCode::Conflict, "this server is going down already and keeps its vote"));
  }
  const auto decide = [this, done = std::move(done)](Result<void> allowed) {
    if (allowed && !is_stopping_) {
      log::info("agent: Called member stop, now stopping");
      core_.loop().post([this] { core_.options().on_leave(); });
    }
    done(std::move(allowed));
  };
  if (force) return decide({});
  ask_voters(Draining::IsAway, [this, decide](std::size_t there) { decide(may_leave(there)); });
}

// Members are known to be dead only after seconds, so it is asked who is there now.
void ServerDaemon::ask_voters(Draining draining, std::function<void(std::size_t there)> done) {
  struct Round {
    std::size_t open = 0;
    std::size_t there = 0;
    std::unique_ptr<net::Timer> timer;
    std::function<void(std::size_t)> done;
    void end() {
      timer.reset();
      if (const auto callback = std::exchange(done, nullptr)) callback(there);
    }
  };
  const auto round = std::make_shared<Round>();
  round->done = std::move(done);
  for (const raft::Server& server : raft_->status().configuration) {
    if (!server.is_voter || server.node_name == config().node_name) continue;
    const cluster::Peer* peer = core_.peers().find(server.node_name);
    if (peer != nullptr && peer->is_draining && draining == Draining::IsAway) continue;
    ++round->open;
    core_.client().standing(core_.peers().rpc_address(server.node_name, server.address), {},
                            [round](const Result<rpc::Standing>& answer) {
                              if (answer) ++round->there;
                              if (--round->open == 0) round->end();
                            });
  }
  if (round->open == 0) return round->end();
  round->timer = core_.loop().make_timer();
  round->timer->start(kVoterAnswerLimit, [round] {
    const auto kept = round;  // The timer holds this function.
    kept->end();
  });
}

Result<void> ServerDaemon::may_leave(std::size_t there) const {
  const raft::Status status = raft_->status();
  const std::string& name = config().node_name;
  const bool votes =
      std::any_of(status.configuration.begin(), status.configuration.end(),
                  [&name](const raft::Server& s) { return s.node_name == name && s.is_voter; });
  cluster::Voters others = cluster::count_voters(status, core_.peers(), name, name);
  others.alive = std::min(others.alive, there);
  if (!votes || others.total == 0 || others.have_majority()) return {};
  return fail(ErrorCode::Conflict, "the cluster would lose its quorum: of the other " +
                                       std::to_string(others.total) + " voting servers " +
                                       std::to_string(others.alive) +
                                       " are alive; bring them back or remove the dead ones first");
}

void ServerDaemon::stop(Stop how, std::function<void(std::size_t)> stopped) {
  if (std::exchange(is_stopping_, true)) return;
  how_ = how;
  stopped_ = std::move(stopped);
  founder_->stop();
  hand_over();
}

bool ServerDaemon::has_successor() const {
  const std::string& name = config().node_name;
  return cluster::count_voters(raft_->status(), core_.peers(), name, name).alive > 0;
}

// Another leader launches what is due from now on, before this server's own runs have ended.
void ServerDaemon::hand_over() {
  control_->refuse_new();
  const auto next = once([this] {
    stop_timer_->cancel();
    office_->stop_launching();
    hand_on();
    core_.drain([this](std::size_t left) {
      runs_left_ = left;
      if (how_ == Stop::Pause) return tell_leave();
      removal_timer_ = core_.loop().make_timer();
      wait_until_spared(0);
    });
  });
  if (raft_->status().role != raft::Status::Role::Leader || !has_successor()) return next();
  log::info("dkron: handing leadership over");
  has_handed_over_ = true;
  stop_timer_->start(kHandOverLimit, next);
  hand_over_->start("", [next](const Result<void>& transferred) {
    if (!transferred) {
      log::warning("dkron: no other server took the leadership", {{"error", transferred.error()}});
    }
    next();
  });
}

// Still the leader while it goes down, or again: it launches nothing any more, so another must
// lead, as soon as there is one. When all servers go down together each would give the leadership
// to the next, so who has tried it before first lets them tell.
void ServerDaemon::hand_on() {
  if (!office_->is_held()) return;
  const bool is_again = std::exchange(has_handed_over_, true);
  hand_on_timer_ = core_.loop().make_timer();
  hand_on_timer_->start(is_again ? Core::kTellTime : Duration(0), [this] {
    if (!office_->is_held()) return;
    if (!has_successor()) return hand_on();
    hand_over_->start("", [this](const Result<void>& transferred) {
      if (transferred) return;
      log::debug("dkron: no other server took the leadership", {{"error", transferred.error()}});
      hand_on();
    });
  });
}

// Servers may have died while the runs drained. A removal that those who stay cannot commit would
// leave them without a leader, and this server's return would not help them. Others that drain
// count here, or servers that leave together would wait for each other. The wait lasts as long as
// it keeps the cluster at work, and nobody wants the process to end.
void ServerDaemon::wait_until_spared(int tries) {
  if (is_leave_forced_) return give_up_vote();
  ask_voters(Draining::IsThere, [this, tries](std::size_t there) {
    const auto allowed = may_leave(there);
    if (allowed) return give_up_vote();
    if (core_.options().is_urged() || !leaderless_->is_leader_near()) {
      log::warning("dkron: this server ends, and keeps its vote", {{"reason", allowed.error()}});
      how_ = Stop::Pause;
      return tell_leave();
    }
    if (tries % kSparedTriesOfWarning == 0) {
      log::warning(
          "dkron: this server stays until its vote can be spared, or until `dkron leave --force`",
          {{"reason", allowed.error()}});
    }
    removal_timer_->start(kSparedPause, [this, tries] { wait_until_spared(tries + 1); });
  });
}

void ServerDaemon::give_up_vote() {
  const auto next = once([this] {
    stop_timer_->cancel();
    tell_leave();
  });
  stop_timer_->start(kGiveUpVoteLimit, next);
  ask_for_removal(next);
}

// Through an election, too: those who stay may be no majority while this vote counts.
void ServerDaemon::ask_for_removal(const Task& next) {
  if (leaves_for_good_) return;  // Its time is over.
  const auto on_answer = [this, next](const Result<void>& removed) {
    if (removed || removed.error().code == ErrorCode::NotFound) return next();
    if (has_successor() && leaderless_->is_leader_near()) {
      return removal_timer_->start(kRemovalPause, [this, next] { ask_for_removal(next); });
    }
    next();
  };
  const std::string leader = leader_address();
  if (leader.empty()) return on_answer(fail(ErrorCode::Unavailable, "no other server leads"));
  core_.client().remove_peer(
      leader, config().node_name, true, [on_answer](const Result<void>& removed) {
        if (!removed && removed.error().code != ErrorCode::NotFound)
          log::warning("dkron: this server's vote was not given up", {{"error", removed.error()}});
        on_answer(removed);
      });
}

// Who goes for good says so in its tags: the leader then takes its vote away, should it still have
// one.
void ServerDaemon::tell_leave() {
  if (how_ == Stop::Leave) {
    leaves_for_good_ = true;
    core_.refresh_tags();
  }
  wind_down();
}

// The other members hear of it, and clients get the answers that they wait for.
void ServerDaemon::wind_down() {
  control_->give_up_waiting();
  open_parts_ = 2;
  const auto part_closed = [this] {
    if (--open_parts_ == 0) close();
  };
  core_.membership().leave(how_, part_closed);
  // A client that does not read its answer must not hold the process.
  const auto http_closed = once(part_closed);
  stop_timer_->start(kCloseLimit, http_closed);
  http_->stop(http_closed);
}

void ServerDaemon::close_raft() {
  if (store_ != nullptr) store_->stop_waiting();
  if (raft_ != nullptr) raft_->close();
}

void ServerDaemon::close() {
  stop_timer_->cancel();
  const auto stopped = std::exchange(stopped_, nullptr);
  if (!stopped) return;
  core_.stop_network();
  if (raft_->status().has_leader) led_periods_.end(system_clock().wall());
  close_raft();
  stopped(runs_left_);
}

}  // namespace dkron::agent
