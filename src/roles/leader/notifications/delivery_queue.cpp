#include "roles/leader/notifications/delivery_queue.h"

#include <algorithm>
#include <queue>
#include <utility>

#include "core/state/outbox/outbox.h"
#include "domain/model/news.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"

namespace dkron::leader {
namespace {

// These keep a command well below the size of a Raft entry, and quick to apply.
constexpr std::size_t kUpdateBytes = std::size_t{512} * 1024;
constexpr std::size_t kEditCostBytes = 256;

// The notification's share of whichever limit it uses more of, in bytes.
std::size_t share_of(const store::Notification& row) {
  return std::max<std::size_t>(row.size_bytes(), state::kOutboxLimitBytes / state::kOutboxLimit);
}

bool resolves_bad_news(const store::Notification& row) {
  const auto news = model::parse_news(row.news());
  return news && topic_of(*news) != *news;
}

void record_try(const DeliveryPolicy& policy, const DeliveryResult& result, Instant now,
                store::Delivery* delivery) {
  using enum DeliveryResult::Kind;
  delivery->set_tries(delivery->tries() + 1);
  model::set_time(delivery->mutable_last_try(), now);
  delivery->set_last_response(result.response);
  delivery->set_response_body(result.body);
  if (!result.target.empty()) delivery->set_target(result.target);
  delivery->set_is_throttled(result.kind == Temporary && result.retry_after > Duration(0));
  if (policy.allows_retry(delivery->tries(), result))
    return model::set_time(delivery->mutable_next_try(),
                           now + policy.pause_after(delivery->tries(), result));
  delivery->clear_next_try();
  delivery->set_state(result.kind == Delivered ? store::Delivery::DONE : store::Delivery::FAILED);
}

}  // namespace

void DeliveryQueue::adopt(store::Notification row, Instant now, Duration digest_window) {
  const std::uint64_t id = row.id();
  if (const auto known = rows_.find(id); known != rows_.end()) {
    if (known->second.revision() == row.revision()) return;
    known->second.set_revision(row.revision());
    state::restart_deliveries(&known->second, now);
    for (const store::Delivery& delivery : known->second.deliveries()) {
      if (delivery.state() == store::Delivery::PENDING)
        routes_[delivery.destination()].state.pause_until(now);
    }
    return on_changed(known->second);
  }
  if (edits_.contains(id)) return;  // It is about to be erased.
  const bool is_new = !row.has_created_at();
  if (is_new) {
    model::set_time(row.mutable_created_at(), now);
    state::restart_deliveries(&row, now);
    if (resolves_bad_news(row)) follow_bad_news(&row);
  }
  for (store::Delivery& delivery : *row.mutable_deliveries()) {
    if (delivery.state() != store::Delivery::PENDING) continue;
    Route& route = routes_[delivery.destination()];
    const Instant next_try = model::get_time(delivery.next_try());
    if (delivery.is_throttled() && !is_pause_over(next_try, now)) route.state.pause_until(next_try);
    if (!is_new) continue;
    model::set_time(delivery.mutable_expires_at(), now + policy_.period);
    if (digest_window == Duration(0) || !delivery.can_merge()) {
      delivery.set_digest(kNoDigest);
      continue;
    }
    if (is_pause_over(route.window_end, now)) route.window_end = now + digest_window;
    model::set_time(delivery.mutable_next_try(), route.window_end);
  }
  by_topic_.emplace(row.topic(), id);
  size_bytes_ += row.size_bytes();
  store::Notification& kept = rows_[id] = std::move(row);
  is_new ? on_changed(kept) : index(kept);
}

// After a job's address was corrected, its pending failure is still queued under the old one.
void DeliveryQueue::follow_bad_news(store::Notification* resolution) const {
  const auto after = by_topic_.lower_bound({resolution->topic(), resolution->id()});
  if (after == by_topic_.begin() || std::prev(after)->first != resolution->topic()) return;
  for (const store::Delivery& earlier : rows_.at(std::prev(after)->second).deliveries()) {
    for (store::Delivery& delivery : *resolution->mutable_deliveries()) {
      if (earlier.state() != store::Delivery::PENDING || !earlier.is_of_job() ||
          earlier.channel() != delivery.channel() ||
          earlier.destination() == delivery.destination())
        continue;
      delivery.set_destination(earlier.destination());
      delivery.set_can_merge(false);
    }
  }
}

void DeliveryQueue::inherit(const store::FailingDestinations& failing) {
  for (const auto& one : failing.list()) routes_[one.destination()].state.inherit(one);
}

void DeliveryQueue::index(store::Notification& row) {
  failed_.insert(row.id());
  for (store::Delivery& delivery : *row.mutable_deliveries()) {
    if (delivery.state() == store::Delivery::FAILED)
      routes_[delivery.destination()].failed.insert(row.id());
    if (delivery.state() != store::Delivery::PENDING) continue;
    routes_[delivery.destination()].pending[row.id()] = {&row, &delivery};
    failed_.erase(row.id());
  }
}

void DeliveryQueue::unindex(std::uint64_t id) {
  failed_.erase(id);
  for (const store::Delivery& delivery : rows_.at(id).deliveries()) {
    const auto route = routes_.find(delivery.destination());
    if (route == routes_.end()) continue;
    route->second.pending.erase(id);
    route->second.failed.erase(id);
  }
}

void DeliveryQueue::forget(std::uint64_t id) {
  edits_.erase(id);
  const auto found = rows_.find(id);
  if (found == rows_.end()) return;
  unindex(id);
  for (const store::Delivery& delivery : found->second.deliveries())
    routes_[delivery.destination()].unsaved.erase(id);
  by_topic_.erase({found->second.topic(), id});
  size_bytes_ -= found->second.size_bytes();
  rows_.erase(found);
}

void DeliveryQueue::remove(std::uint64_t id, Edit edit) {
  forget(id);
  edits_[id] = edit;
}

void DeliveryQueue::on_changed(store::Notification& row) {
  const auto done =
      std::ranges::count(row.deliveries(), store::Delivery::DONE, &store::Delivery::state);
  if (done == row.deliveries_size()) return remove(row.id(), Edit::Erase);
  unindex(row.id());
  index(row);
  edits_[row.id()] = Edit::Update;
}

// A resolution waits for the bad news before it. The receiver may fail only for some messages, so a
// probe is one of the least tried: in turn the oldest and the newest of those.
const DeliveryQueue::Item* DeliveryQueue::choose(const Route& route, Instant now) {
  std::set<std::uint64_t> open_topics;
  bool is_behind_digest = false;  // Only a probe passes one.
  const Item* chosen = nullptr;
  for (const auto& [id, item] : route.pending) {
    if (route.sending.contains(id)) continue;
    const bool is_behind = !open_topics.insert(item.row->topic()).second;
    if (item.delivery->can_merge() && is_behind_digest) continue;
    is_behind_digest |= item.delivery->digest() > kNoDigest && !route.state.is_probing_newest();
    if (!is_pause_over(model::get_time(item.delivery->next_try()), now)) continue;
    if (is_behind && (item.row->is_ordered() || resolves_bad_news(*item.row))) continue;
    if (!route.state.is_down()) return &item;
    const std::uint32_t least = chosen == nullptr ? UINT32_MAX : chosen->delivery->tries();
    if (item.delivery->tries() < least ||
        (item.delivery->tries() == least && route.state.is_probing_newest()))
      chosen = &item;
  }
  return chosen;
}

void DeliveryQueue::form_digest(Route& route) {
  DK_ASSERT(route.unsaved.empty() && !route.pending.empty());
  std::set<std::uint64_t> open_topics;  // Of earlier messages, which this one might pass.
  for (const auto& [id, item] : route.pending) {
    if (route.unsaved.size() == kDigestLimit) break;
    if (item.delivery->digest() != kUndecidedDigest) {
      open_topics.insert(item.row->topic());
    } else if (!open_topics.contains(item.row->topic()) || !resolves_bad_news(*item.row)) {
      route.unsaved.insert(id);
    }
  }
  const std::uint64_t digest =
      route.unsaved.size() == 1 ? kNoDigest : kNoDigest + *route.unsaved.begin();
  for (const std::uint64_t id : route.unsaved) {
    route.pending.at(id).delivery->set_digest(digest);
    edits_[id] = Edit::Update;
  }
}

std::vector<OutgoingMessage> DeliveryQueue::take_due(Instant now,
                                                     std::optional<std::uint64_t> only) {
  std::vector<OutgoingMessage> messages;
  auto [at, end] = only ? routes_.equal_range(*only) : std::pair(routes_.begin(), routes_.end());
  for (; at != end; ++at) {
    while (auto message = take_next(at->second, now)) messages.push_back(std::move(*message));
  }
  return messages;
}

std::optional<OutgoingMessage> DeliveryQueue::take_next(Route& route, Instant now) {
  const std::size_t limit = route.state.is_down() ? 1 : policy_.messages_at_once;
  if (route.sending.size() >= limit || !route.unsaved.empty() || !route.state.is_ready(now))
    return std::nullopt;
  const Item* first = choose(route, now);
  if (first == nullptr) return std::nullopt;
  const std::uint64_t digest = first->delivery->digest();
  if (digest == kUndecidedDigest) {
    form_digest(route);
    return std::nullopt;
  }
  OutgoingMessage message{{}, *first->delivery, first->row->job_name(), route.state.has_failed()};
  if (digest == kNoDigest) {
    message.ids = {first->row->id()};
  } else {
    for (const auto& [id, item] : route.pending) {
      if (item.delivery->digest() == digest) message.ids.push_back(id);
    }
    message.delivery = *route.pending.at(message.ids.front()).delivery;
  }
  route.sending.insert(message.ids.front());
  return message;
}

std::size_t DeliveryQueue::finish(const OutgoingMessage& message, const DeliveryResult& tried,
                                  Instant now) {
  Route& route = routes_.at(message.delivery.destination());
  // The messages of an incident wait for a repaired address, so that they arrive in their order.
  DeliveryResult result = tried;
  const auto first = route.pending.find(message.ids.front());
  if (result.is_revoked && first != route.pending.end() && first->second.row->is_ordered())
    result.kind = DeliveryResult::Kind::Temporary;
  DK_ASSERT(route.sending.contains(message.ids.front()));
  route.sending.erase(message.ids.front());
  const bool is_delivered = result.kind == DeliveryResult::Kind::Delivered;
  if (is_delivered && route.state.is_down()) hurry_route(route, now);
  // Probes would use up the few tries of messages in memory, so those only obey Retry-After.
  if (policy_.is_stored) {
    route.state.record(message, result, now);
  } else if (result.retry_after) {
    route.state.pause_until(now + *result.retry_after);
  }
  std::size_t given_up = 0;
  for (const std::uint64_t id : message.ids) {
    if (!route.pending.contains(id)) continue;
    const Item item = route.pending.at(id);
    record_try(policy_, result, now, item.delivery);
    if (id == message.ids.front() && item.delivery->state() == store::Delivery::PENDING)
      item.delivery->mutable_reached()->Add(result.reached.begin(), result.reached.end());
    given_up += item.delivery->state() == store::Delivery::FAILED ? 1U : 0U;
    if (is_delivered) drop_outdated_resolutions(route, *item.row);
    if (is_delivered && item.row->is_ordered()) drop_overtaken(route, *item.row);
    on_changed(*item.row);
  }
  if (result.kind == DeliveryResult::Kind::Temporary)
    given_up += give_up_expired(route, result, now);
  return given_up;
}

// Newer bad news has passed them, and "recovered" must not be the last word.
void DeliveryQueue::drop_outdated_resolutions(Route& route, const store::Notification& delivered) {
  if (resolves_bad_news(delivered)) return;
  for (auto at = route.pending.begin(); at->first < delivered.id();) {
    const Item item = (at++)->second;
    if (item.row->topic() != delivered.topic() || !resolves_bad_news(*item.row)) continue;
    if (item.delivery->digest() > kNoDigest) continue;  // Its members decide its ID.
    item.delivery->set_state(store::Delivery::DONE);
    on_changed(*item.row);
  }
}

// A retry would send them after the message that has replaced them.
void DeliveryQueue::drop_overtaken(Route& route, const store::Notification& delivered) {
  for (auto at = route.failed.begin(); at != route.failed.end() && *at < delivered.id();) {
    const std::uint64_t id = *at++;
    if (rows_.at(id).topic() == delivered.topic()) remove(id, Edit::Erase);
  }
}

// Only after a failed try, so that neither an outage of the cluster nor a wrong clock loses any.
std::size_t DeliveryQueue::give_up_expired(Route& route, const DeliveryResult& result,
                                           Instant now) {
  // Nobody can list or retry a message in memory, so it does not wait for a try that is too late.
  const bool looks_ahead = !policy_.is_stored && result.retry_after.has_value();
  const Instant limit = looks_ahead ? now + *result.retry_after : now;
  std::vector<Item> expired;
  for (const auto& [id, item] : route.pending) {
    if (!policy_.is_stored && !looks_ahead && item.delivery->tries() == 0) continue;
    if (model::get_time(item.delivery->expires_at()) <= limit && !route.sending.contains(id))
      expired.push_back(item);
  }
  for (const Item& item : expired) {
    item.delivery->set_state(store::Delivery::FAILED);
    item.delivery->clear_next_try();
    if (item.delivery->tries() == 0) item.delivery->set_last_response(result.response);
    on_changed(*item.row);
  }
  return expired.size();
}

void DeliveryQueue::hurry_route(Route& route, Instant now) {
  bool is_throttled = false;
  for (const auto& [id, item] : route.pending) {
    is_throttled |= item.delivery->is_throttled();
    if (item.delivery->tries() > 0 && !item.delivery->is_throttled())
      model::set_time(item.delivery->mutable_next_try(), now);
  }
  if (!is_throttled) route.state.pause_until(now);
}

void DeliveryQueue::hurry(Instant now) {
  for (auto& [destination, route] : routes_) hurry_route(route, now);
}

bool DeliveryQueue::has_room() const {
  return rows_.size() < state::kOutboxLimit / 2 && size_bytes_ < state::kOutboxLimitBytes / 2;
}

// The destination with the longest queue loses its oldest, so that it cannot crowd out the others.
void DeliveryQueue::trim(Instant now) {
  DK_ASSERT(policy_.is_stored);
  const auto is_full = [this] {
    return rows_.size() > state::kOutboxLimit || size_bytes_ > state::kOutboxLimitBytes;
  };
  while (!failed_.empty()) {
    const std::uint64_t oldest = *failed_.begin();
    const bool is_old = now - model::get_time(rows_.at(oldest).created_at()) > kFailedRetention;
    if (!is_old && !is_full()) break;
    remove(oldest, is_old ? Edit::Erase : Edit::Drop);
  }
  std::erase_if(routes_, [](const auto& entry) { return entry.second.is_idle(); });
  if (!is_full()) return;
  std::priority_queue<std::pair<std::size_t, std::uint64_t>> longest;
  for (const auto& [destination, route] : routes_) {
    std::size_t share = 0;
    for (const auto& [id, item] : route.pending) share += share_of(*item.row);
    longest.emplace(share, destination);
  }
  while (is_full() && !longest.empty()) {
    const auto [share, destination] = longest.top();
    longest.pop();
    const auto& pending = routes_.at(destination).pending;
    const auto oldest = std::ranges::find_if(pending, [](const auto& entry) {
      const bool is_incident_for_operators =
          entry.second.row->is_ordered() && !entry.second.delivery->is_of_job();
      return entry.second.row->news() != to_string(model::News::Overflow) &&
             !is_incident_for_operators;
    });
    if (oldest == pending.end()) continue;
    longest.emplace(share - share_of(*oldest->second.row), destination);
    remove(oldest->first, Edit::Drop);
  }
}

store::UpdateOutboxCommand DeliveryQueue::begin_update() {
  DK_ASSERT(policy_.is_stored);
  store::UpdateOutboxCommand command;
  for (std::size_t cost = 0; cost < kUpdateBytes && !edits_.empty();) {
    const auto [id, edit] = *edits_.begin();
    edits_.erase(edits_.begin());
    cost += kEditCostBytes + (edit == Edit::Update ? rows_.at(id).ByteSizeLong() : 0);
    if (edit == Edit::Update) *command.add_updated() = rows_.at(id);
    if (edit == Edit::Erase) command.add_erased(id);
    if (edit == Edit::Drop) command.add_dropped(id);
  }
  return command;
}

void DeliveryQueue::end_update(const store::UpdateOutboxCommand& command, bool is_committed) {
  for (const store::Notification& row : command.updated()) {
    if (!is_committed && rows_.contains(row.id())) edits_[row.id()] = Edit::Update;
    for (const store::Delivery& delivery : row.deliveries()) {
      if (is_committed && delivery.digest() != kUndecidedDigest)
        routes_[delivery.destination()].unsaved.erase(row.id());
    }
  }
  if (is_committed) return;
  for (const std::uint64_t id : command.erased()) edits_[id] = Edit::Erase;
  for (const std::uint64_t id : command.dropped()) edits_[id] = Edit::Drop;
}

std::vector<std::uint64_t> DeliveryQueue::take_failed(std::uint64_t destination) {
  DK_ASSERT(!policy_.is_stored);
  std::vector<std::uint64_t> ids(failed_.begin(), failed_.end());
  for (const std::uint64_t id : ids) forget(id);
  edits_.clear();
  forget_if_idle(destination);
  return ids;
}

void DeliveryQueue::forget_if_idle(std::uint64_t destination) {
  const auto route = routes_.find(destination);
  if (route != routes_.end() && route->second.is_idle()) routes_.erase(route);
}

store::FailingDestinations DeliveryQueue::failing() const {
  store::FailingDestinations all;
  for (const auto& [destination, route] : routes_) {
    if (all.list_size() >= kFailingDestinationsLimit && route.state.is_of_job()) continue;
    if (const auto one = route.state.failing()) *all.add_list() = *one;
  }
  return all;
}

}  // namespace dkron::leader
