// Proposals, barriers and the end of a Core.
#include "storage/raft/consensus/core.h"

#include <algorithm>

#include "lib/base/assert.h"
#include "lib/base/log.h"
#include "storage/raft/consensus/core_requests.h"
#include "storage/raft/errors.h"
#include "storage/raft/log/entry.h"

namespace dkron::raft {
namespace {

const Error& shutting_down() {
  static const Error error{ErrorCode::Unavailable, "this server is shutting down"};
  return error;
}

}  // namespace

std::optional<Error> Core::refusal() const {
  if (fatal_) return Error{ErrorCode::Unavailable, "this server stopped: " + fatal_->message};
  if (is_stopping_) return shutting_down();
  if (is_started_) return std::nullopt;
  return Error{ErrorCode::Unavailable, "this server has not bootstrapped or joined a cluster yet"};
}

void Core::take_proposals() {
  if (const auto error = refusal()) return fail_waiting(*error);
  pump();
}

void Core::empty_inbox() {
  for (auto& proposal : shared_.inbox.take()) queue_.push(std::move(proposal));
}

void Core::barrier(std::function<void(Result<void>)> callback) {
  empty_inbox();
  barriers_.push_back({queue_.pushed(), std::move(callback)});
  if (const auto error = refusal()) return fail_waiting(*error);
  pump();
}

void Core::snapshot(Snapshots::Callback callback) {
  snapshots_.request(std::move(callback));
  if (const auto error = refusal()) return snapshots_.fail_requests(*error);
  snapshots_.update();
}

void Core::add_server(std::string node_name, std::string address, Node::OnDone done) {
  changes_.add_server(std::move(node_name), std::move(address), std::move(done));
  changes_turn();
}

void Core::promote(std::string node_name, Node::OnDone done) {
  changes_.promote(std::move(node_name), std::move(done));
  changes_turn();
}

void Core::demote(const std::string& node_name, Node::OnDone done) {
  changes_.demote(node_name, std::move(done));
  changes_turn();
}

void Core::remove_server(std::uint64_t id, Node::OnDone done) {
  changes_.remove_server(id, std::move(done));
  changes_turn();
}

void Core::transfer_leadership(Successor successor, Node::OnDone done) {
  changes_.transfer_leadership(std::move(successor), std::move(done));
  changes_turn();
}

void Core::changes_turn() {
  if (const auto error = refusal()) {
    changes_.fail_waiting(*error);
    changes_.flush();
  } else {
    changes_.turn();  // on_turn() does the rest.
  }
}

void Core::pump() {
  empty_inbox();
  if ((fatal_ || is_closing_) && !queue_.is_empty()) fail_waiting(*refusal());
  while (!fatal_ && !is_closing_ && !queue_.is_empty() &&
         in_flight_.size() < static_cast<std::size_t>(Node::kEntriesInFlight) && !must_linger()) {
    submit(queue_.take_group());
  }
  // on_entry_done() comes back here.
  if (in_flight_.size() == static_cast<std::size_t>(Node::kEntriesInFlight)) shared_.inbox.expect();
  submit_barrier();
  if (is_stopping_ && !is_closing_ && is_drained()) close_raft();
}

bool Core::must_linger() {
  const auto until = queue_.lingers_until();
  if (!until || !barriers_.empty() || is_stopping_) return false;
  const Duration left = *until - options_.clock->steady();
  if (left <= Duration::zero()) return false;
  linger_timer_->start(left, [this] { pump(); });
  return true;
}

void Core::submit(Group group) {
  shared_.queued_bytes -= group.commands_bytes;
  std::vector<const Command*> commands;
  for (const Slice& slice : group.slices) {
    for (std::size_t i = 0; i < slice.count; ++i) {
      commands.push_back(&slice.proposal->commands[slice.first + i]);
    }
  }
  struct raft_buffer buffer = {};
  buffer.len = entry_size(group.commands_bytes);
  buffer.base = raft_malloc(buffer.len);
  DK_ASSERT(buffer.base != nullptr);
  encode_entry(commands, {raft_commit_index(&raft_), machine_.applied_index(), machine_.history()},
               static_cast<char*>(buffer.base));

  auto request = std::make_unique<EntryRequest>();
  request->core = this;
  request->request.data = request.get();
  const auto on_done = [](struct raft_apply* done, int status, void*) noexcept {
    auto* entry = static_cast<EntryRequest*>(done->data);
    entry->core->on_entry_done(entry, status);
  };
  const int status = raft_apply(&raft_, &request->request, &buffer, 1, on_done);
  if (status == 0) {
    told_commit_ = raft_commit_index(&raft_);
    if (options_.observer != nullptr) {
      options_.observer->set(Observer::Level::DispatchedCommands,
                             static_cast<double>(commands.size()));
    }
    for (Slice& slice : group.slices) slice.proposal->was_accepted = true;
    request->slices = std::move(group.slices);
    in_flight_.push_back(std::move(request));
    return;
  }
  if (status == RAFT_NOTLEADER || status == RAFT_NOSPACE) {
    raft_free(buffer.base);
    finish(group.slices, fail(refused_error(status)));
  } else {
    // The library has freed the buffer, and may have gone half of the way.
    finish(group.slices, fail(lost_error(status)));
  }
}

void Core::on_entry_done(EntryRequest* request, int status) noexcept {
  const auto found = std::find_if(in_flight_.begin(), in_flight_.end(),
                                  [&](const auto& r) { return r.get() == request; });
  DK_ASSERT(found != in_flight_.end());
  const std::unique_ptr<EntryRequest> done = std::move(*found);
  in_flight_.erase(found);
  if (status == 0 && done->outcomes) {
    finish(done->slices, std::move(*done->outcomes));
  } else {
    finish(done->slices, fail(lost_error(status == 0 ? RAFT_CANCELED : status)));
  }
  pump();
}

void Core::submit_barrier() {
  if (barrier_in_flight_ || barriers_.empty() || fatal_ || is_closing_) return;
  auto request = std::make_unique<BarrierRequest>();
  std::erase_if(barriers_, [&](WaitingBarrier& waiting) {
    if (waiting.after > queue_.left()) return false;
    request->callbacks.push_back(std::move(waiting.callback));
    return true;
  });
  if (request->callbacks.empty()) return;
  request->core = this;
  request->request.data = request.get();
  const auto on_done = [](struct raft_barrier* done, int status) noexcept {
    static_cast<BarrierRequest*>(done->data)->core->on_barrier_done(status);
  };
  barrier_in_flight_ = std::move(request);
  const int status = raft_barrier(&raft_, &barrier_in_flight_->request, on_done);
  if (status == 0 && options_.observer != nullptr)
    options_.observer->count(Observer::Count::Barriers);
  if (status != 0) on_barrier_done(status);
}

void Core::on_barrier_done(int status) noexcept {
  const std::unique_ptr<BarrierRequest> done = std::move(barrier_in_flight_);
  Result<void> result = status == 0 ? Result<void>() : fail(refused_error(status));
  if (fatal_) result = fail(*refusal());  // Not everything before it was applied.
  options_.post([callbacks = std::move(done->callbacks), result] {
    for (const auto& callback : callbacks) callback(result);
  });
  pump();
}

void Core::finish(std::vector<Slice>& slices, Result<std::vector<Outcome>> outcomes) {
  std::vector<Answer> answers;
  std::size_t freed_bytes = 0;
  queue_.finish(slices, std::move(outcomes), answers, freed_bytes);
  shared_.queued_bytes -= freed_bytes;
  answers_->put(std::move(answers), std::exchange(slices, {}));
}

void Core::fail_waiting(const Error& error) {
  empty_inbox();
  std::vector<Answer> answers;
  std::size_t freed_bytes = 0;
  queue_.fail_all(error, answers, freed_bytes);
  shared_.queued_bytes -= freed_bytes;
  answers_->put(std::move(answers), {});
  for (WaitingBarrier& waiting : barriers_) {
    options_.post([callback = std::move(waiting.callback), error] { callback(fail(error)); });
  }
  barriers_.clear();
  snapshots_.fail_requests(error);
  changes_.fail_waiting(error);
}

// A leader applies what the others have stored, maybe before its own disk has it; the state would
// then survive with entries that its log does not know.
bool Core::is_drained() const {
  if (fatal_) return true;
  return queue_.is_empty() && in_flight_.empty() && barriers_.empty() && !barrier_in_flight_ &&
         raft_.last_applied <= raft_.last_stored;
}

void Core::stop(Stop how) {
  if (is_closing_) return;
  is_stopping_ = true;
  stop_ = how;
  if (how == Stop::Abrupt || !is_started_ || is_drained()) {
    close_raft();
    return;
  }
  drain_timer_->start(kDrainLimit, [this] {
    if (!is_closing_) close_raft();
  });
  pump();
}

void Core::close_raft() {
  is_closing_ = true;
  fail_waiting(shutting_down());
  changes_.close(shutting_down());
  if (stop_ == Stop::Orderly && is_started_ && !fatal_) {
    auto written = environment_.write_acknowledged(raft_.last_stored);
    if (!written)
      log::error("raft: Could not record the last log index", {{"error", written.error()}});
  }
  environment_.stop();
  if (!has_raft_) {
    finish_close();
    return;
  }
  raft_close(&raft_, [](struct raft* raft) noexcept {
    static_cast<Core*>(raft->fsm->data)->finish_close();
  });
}

void Core::finish_close() {
  DK_ASSERT(in_flight_.empty() && !barrier_in_flight_);
  linger_timer_.reset();
  drain_timer_.reset();
  stall_timer_.reset();
  tell_timer_.reset();
  status_ = Status{};
  shared_.status.set(status_);
  changes_.flush();
  environment_.on_closed();
}

}  // namespace dkron::raft
