// What a Core does in each turn of its loop: libraft has no callback for changes of state.
#include "lib/base/log.h"
#include "storage/raft/configuration.h"
#include "storage/raft/consensus/core_requests.h"
#include "storage/raft/errors.h"
#include "storage/raft/tracer.h"
#include "storage/raft/transport/address.h"

namespace dkron::raft {
namespace {

Status::Role role_of(struct raft& raft) {
  switch (raft_state(&raft)) {
    case RAFT_FOLLOWER: return Status::Role::Follower;
    case RAFT_CANDIDATE: return Status::Role::Candidate;
    case RAFT_LEADER: return Status::Role::Leader;
    default: return Status::Role::Unavailable;
  }
}

bool votes(const struct raft& raft) {
  for (unsigned i = 0; i < raft.configuration.n; ++i) {
    const struct raft_server& server = raft.configuration.servers[i];
    if (server.id == raft.id) return server.role == RAFT_VOTER;
  }
  return false;
}

// A non-voter starts no election, so libraft never forgets its leader.
bool has_lost_contact(const struct raft& raft, const GroupChanges& contacts, Duration now) {
  constexpr int kSilentTimeouts = 3;
  const std::span servers(raft.configuration.servers, raft.configuration.n);
  if (raft.state != RAFT_FOLLOWER || votes(raft) ||
      std::ranges::count(servers, raft.id, &raft_server::id) == 0)
    return false;
  return now - contacts.heard_at(raft.follower_state.current_leader.id) >
         milliseconds(raft.election_timeout) * kSilentTimeouts;
}

// libraft then refuses new entries, so the log does not show that nothing can be committed.
bool followers_lack_space(const struct raft& raft) {
  unsigned voters = 0;
  unsigned full = 0;
  for (unsigned i = 0; i < raft.configuration.n; ++i) {
    const struct raft_server& server = raft.configuration.servers[i];
    if (server.role != RAFT_VOTER) continue;
    ++voters;
    if (server.id != raft.id && progressGetCapacity(&raft, i) < raft.capacity_threshold) ++full;
  }
  return voters - full <= voters / 2;
}

std::string leader_name_of(struct raft& raft) {
  raft_id id = 0;
  const char* address = nullptr;
  raft_leader(&raft, &id, &address);
  if (id == 0 || address == nullptr) return "";
  return split_server_address(address).node_name;
}

}  // namespace

void Core::on_turn() {
  if ((!is_started_ && !fatal_) || is_closing_) return;
  raft_.tracer = log_tracer_if_enabled();  // A reload can change the level.
  if (!fatal_ && raft_state(&raft_) == RAFT_UNAVAILABLE) {
    set_fatal(start_error(RAFT_IOERR, raft_errmsg(&raft_), options_.directory));
  }
  if (fatal_) {
    report_fatal();
  } else {
    snapshots_.update();
    changes_.turn();
  }
  publish_status();
  tell_commit();
  changes_.flush();
  if (is_stopping_) pump();  // What it waits for may be on disk now.
}

// Followers apply what they know to be committed, and learn it from the next message. Where none
// follows by itself, they would wait for the heartbeat, and so would a write that one of them has
// passed on.
void Core::tell_commit() {
  const auto has_news = [this] {
    return status_.role == Status::Role::Leader && !status_.followers.empty() &&
           status_.commit_index > told_commit_ && in_flight_.empty();
  };
  if (is_telling_ || !has_news()) return;
  is_telling_ = true;
  tell_timer_->start(Duration(0), [this, has_news] {
    is_telling_ = false;
    if (fatal_ || is_closing_ || !has_news()) return;
    told_commit_ = status_.commit_index;
    guards_.send_heartbeats(raft_.io);
  });
}

void Core::watch_stalls() {
  stall_timer_->start(stall_watch_.period(), [this] { watch_stalls(); });
  const bool leads = is_started_ && !fatal_ && !is_closing_ && raft_state(&raft_) == RAFT_LEADER;
  if (!stall_watch_.turn(leads, options_.clock->steady())) return;
  log::error("raft: The leader's main loop is stalled; transferring leadership",
             {{"waited", options_.stall_limit}});
  changes_.transfer_leadership({}, [](const Result<void>& result) {
    if (!result) log::error("raft: Could not transfer leadership", {{"error", result.error()}});
  });
}

void Core::report_fatal() {
  if (is_fatal_reported_) return;
  is_fatal_reported_ = true;
  fail_waiting(*refusal());
  // What is in flight may be in the log of others. Its requests stay with libraft until the end.
  for (const auto& request : in_flight_) {
    finish(request->slices,
           fail(ErrorCode::OutcomeUnknown, "this server stopped: " + fatal_->message));
  }
  if (options_.on_fatal) {
    options_.post([on_fatal = options_.on_fatal, error = *fatal_] { on_fatal(error); });
  }
}

Status Core::read_status() const {
  Status now;
  if (!is_started_) {
    now.role = fatal_ ? Status::Role::Unavailable : Status::Role::Outside;
    return now;
  }
  auto& raft = const_cast<struct raft&>(raft_);  // Its readers take no const.
  now.role = fatal_ ? Status::Role::Unavailable : role_of(raft);
  now.term = raft_current_term(&raft);
  now.commit_index = raft_commit_index(&raft);
  now.applied_index = raft_last_applied(&raft);
  now.last_log_index = raft_last_index(&raft);
  const auto& trail = raft.trail;  // A ring with one record for each term in the log.
  now.last_log_term = trail.front == trail.back
                          ? trail.snapshot.term
                          : trail.records[(trail.back + trail.size - 1) % trail.size].term;
  now.last_snapshot_index = snapshots_.last_index();
  now.log_bytes = snapshots_.bytes_since_last();
  now.entries_in_flight = in_flight_.size();
  now.leader_name = fatal_ || has_lost_contact(raft, changes_, options_.clock->steady())
                        ? ""
                        : leader_name_of(raft);
  now.has_leader = !now.leader_name.empty();
  now.configuration_index = raft.configuration_uncommitted_index != 0
                                ? raft.configuration_uncommitted_index
                                : raft.configuration_committed_index;
  if (now.role != Status::Role::Leader) return now;
  for (unsigned i = 0; i < raft.configuration.n; ++i) {
    const raft_id id = raft.configuration.servers[i].id;
    if (id == raft.id) continue;
    Status::Follower follower{id, 0, changes_.is_catching_up(id), changes_.heard_at(id)};
    raft_index match_index = 0;
    raft_match_index(&raft, id, &match_index);
    follower.match_index = match_index;
    now.followers.push_back(follower);
  }
  return now;
}

std::vector<std::uint64_t> Core::silent_voters(bool has_leader) {
  if (has_leader || !is_started_) {
    leaderless_since_.reset();
    return {};
  }
  const Duration now = options_.clock->steady();
  if (!leaderless_since_) leaderless_since_ = now;
  const Duration limit = Node::kSilence * options_.multiplier;
  if (now - *leaderless_since_ < limit)
    return {};  // The first requests for votes are on their way.
  return changes_.silent_for(limit);
}

// A leader may know an entry to be committed by the others before its own disk has it.
void Core::note_commit(std::uint64_t index) {
  const std::uint64_t held = std::min<std::uint64_t>(index, raft_.last_stored);
  if (held <= noted_commit_) return;
  noted_commit_ = held;
  environment_.on_commit(held);
}

void Core::observe_role(const Status& now) const {
  if (options_.observer == nullptr || now.role == status_.role) return;
  using Role = Status::Role;
  if (status_.role == Role::Follower && now.role == Role::Candidate)
    options_.observer->count(Observer::Count::HeartbeatTimeouts);
  // Who hears of another leader has its term, and who was removed no vote.
  const bool gave_up = status_.role == Role::Leader && now.role == Role::Follower &&
                       now.term == status_.term && votes(raft_);
  if (gave_up) options_.observer->count(Observer::Count::LeaseTimeouts);
}

void Core::publish_status() {
  Status now = read_status();
  now.silent = silent_voters(now.has_leader);
  if (is_started_) {
    now.disk_problem =
        disk_watch_.update(options_.clock->steady(), now.last_log_index, raft_.last_stored);
  }
  observe_role(now);
  // A configuration is replaced, never changed in place without one of these moving.
  const ConfigurationStamp stamp = {raft_.configuration_committed_index,
                                    raft_.configuration_uncommitted_index, raft_.configuration.n};
  const bool is_new_configuration = stamp != configuration_stamp_;
  const bool is_event = now.role != status_.role || now.term != status_.term ||
                        now.leader_name != status_.leader_name || is_new_configuration;
  now.configuration = std::move(status_.configuration);
  if (is_new_configuration) now.configuration = servers_of(raft_.configuration);
  configuration_stamp_ = stamp;
  progress_watch_.update({options_.clock->steady(), raft_.last_stored, guards_.leader_commit(),
                          now.role == Status::Role::Leader && followers_lack_space(raft_)},
                         &now);
  const bool is_change = is_event || now != status_;
  const bool has_new_lag = now.is_behind != status_.is_behind;
  note_commit(now.commit_index);
  status_ = std::move(now);
  if (!is_change) return;
  shared_.status.set(status_);
  if ((is_event || has_new_lag) && options_.on_change) options_.post(options_.on_change);
}

}  // namespace dkron::raft
