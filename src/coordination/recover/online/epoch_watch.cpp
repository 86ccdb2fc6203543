#include "coordination/recover/online/epoch_watch.h"

#include <utility>

#include "lib/base/assert.h"

namespace dkron::recover {

// A server that waits for the others of its peers.json is not part of any cluster.
bool is_superseded(const rpc::Standing& own, const rpc::Standing& other) {
  return own.cluster_id != 0 && other.cluster_id == own.cluster_id && !other.is_waiting &&
         other.latest_epoch() > own.recovery_epoch;
}

EpochWatch::EpochWatch(Services services)
    : services_(std::move(services)), timer_(services_.loop.make_timer()) {}

void EpochWatch::start(std::function<std::vector<std::string>()> known) {
  DK_ASSERT(known != nullptr);
  known_ = std::move(known);
  for (const std::string& address : known_()) on_hint(address);
  poll();
}

bool EpochWatch::is_checking_again() {
  if (known_ == nullptr) return false;
  const Instant before = std::exchange(awake_at_, services_.clock.wall());
  if (before.is_zero() || awake_at_ - before <= kLongStall) return recheck_.has_value();
  Recheck next{awake_at_, open_, {}, recheck_ ? std::move(recheck_->tasks) : std::vector<Task>()};
  for (const std::string& address : known_()) on_hint(address);
  if (recheck_ || !has_checked()) recheck_ = std::move(next);
  return recheck_.has_value();
}

void EpochWatch::after_check(Task task) {
  DK_ASSERT(recheck_.has_value());
  recheck_->tasks.push_back(std::move(task));
}

void EpochWatch::on_hint(const std::string& address) {
  probe(address);
  if (open_.contains(address)) required_.insert(address);
}

void EpochWatch::on_request(const rpc::Standing& asker) {
  const rpc::Standing own = services_.standing();
  // Without the second condition, two fenced servers would call each other back forever.
  if (is_superseded(own, asker) && asker.latest_epoch() > own.latest_epoch())
    on_hint(asker.address);
}

void EpochWatch::poll() {
  timer_->start(kInterval, [this] { poll(); });
  is_checking_again();  // Every round shows that this server is awake.
  for (const std::string& address : services_.addresses()) probe(address);
}

void EpochWatch::probe(const std::string& address) {
  const rpc::Standing own = services_.standing();
  if (own.cluster_id == 0 || address.empty() || address == own.address) return;
  if (open_.size() >= kOpenProbesLimit || !open_.insert(address).second) return;
  const rpc::LogEnd end{own.last_index, own.log_term};
  const auto done = [this, address, end](Result<rpc::Standing> response) {
    // The response judged the log as it was when the request was sent.
    if (response && !end.is_of(services_.standing())) response->resets_asker = false;
    on_probed(address, response);
  };
  services_.client.probe(address, own, kTimeout, done);
}

void EpochWatch::on_probed(const std::string& address, const Result<rpc::Standing>& response) {
  is_checking_again();  // This may be the first event after a stall.
  open_.erase(address);
  // It stays required, so that a server that is being fenced never counts as checked.
  if (response && is_superseded(services_.standing(), *response))
    return services_.on_superseded(*response);
  const bool was_required = required_.erase(address) > 0;
  services_.on_response(address, response);
  if (!recheck_) return;
  if (must_ask_again(address, response.has_value()) && was_required) on_hint(address);
  if (!has_checked()) return;
  const std::vector<Task> tasks = std::move(recheck_->tasks);
  recheck_.reset();
  for (const Task& task : tasks) task();
}

// A response from before the stall says nothing of the server now. Neither does an error that comes
// at once, because the stall may have broken the connection.
bool EpochWatch::must_ask_again(const std::string& address, bool has_responded) {
  constexpr int kTries = 3;
  if (recheck_->outdated.erase(address) > 0) return true;
  return !has_responded && awake_at_ - recheck_->began < kTimeout / 2 &&
         ++recheck_->failures[address] < kTries;
}

}  // namespace dkron::recover
