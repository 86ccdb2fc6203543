// DeliveryQueue: decides which notification is sent when. It does no I/O. For the outbox, it is the
// leader's copy, and collects what has to be committed. Other notifications have one in memory.
//
// Each destination gets its messages oldest first, as many at a time as the policy allows. A digest
// is committed before its first try, so that a later leader repeats it with the same members and
// the same ID.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "roles/leader/notifications/delivery_policy.h"
#include "roles/leader/notifications/destination_state.h"

namespace dkron::leader {

class DeliveryQueue {
 public:
  static constexpr std::size_t kDigestLimit = 1'000;
  static constexpr Duration kFailedRetention = hours(7 * 24);
  static constexpr int kFailingDestinationsLimit = 100;

  explicit DeliveryQueue(const DeliveryPolicy& policy) : policy_(policy) {}

  // Takes a routed row. Of a known notification, it takes only a user's retry.
  void adopt(store::Notification row, Instant now, Duration digest_window);
  void inherit(const store::FailingDestinations& failing);
  // Its row is gone.
  void forget(std::uint64_t id);

  // Each must be followed by finish(). With `only`, other destinations are not considered.
  std::vector<OutgoingMessage> take_due(Instant now, std::optional<std::uint64_t> only = {});
  // Returns the number of deliveries that are given up.
  std::size_t finish(const OutgoingMessage& message, const DeliveryResult& tried, Instant now);
  // Ends all pauses, except those that a receiver has asked for.
  void hurry(Instant now);
  // Enforces the limits on the size of the outbox and on the age of failed notifications.
  void trim(Instant now);

  // Some of the uncommitted changes. Call end_update() before the next call.
  store::UpdateOutboxCommand begin_update();
  void end_update(const store::UpdateOutboxCommand& command, bool is_committed);
  store::FailingDestinations failing() const;

  // For a queue in memory, in place of updates and trim(): to be called after each finish(). It
  // forgets the notifications that have been given up, and returns their IDs.
  std::vector<std::uint64_t> take_failed(std::uint64_t destination);
  void forget_if_idle(std::uint64_t destination);

  std::size_t size() const { return rows_.size(); }
  bool has_pending() const { return rows_.size() > failed_.size(); }
  bool has_room() const;

 private:
  struct Item {
    store::Notification* row = nullptr;
    store::Delivery* delivery = nullptr;
  };
  struct Route {
    DestinationState state;
    std::map<std::uint64_t, Item> pending;  // By ID.
    std::set<std::uint64_t> failed;
    std::set<std::uint64_t> unsaved;  // Members of a digest that is not yet committed.
    Instant window_end;
    std::set<std::uint64_t> sending;  // The first ID of each message that is being sent.

    bool is_idle() const { return sending.empty() && pending.empty() && failed.empty(); }
  };
  enum class Edit : std::uint8_t { Update, Erase, Drop };

  void follow_bad_news(store::Notification* resolution) const;
  void index(store::Notification& row);
  void unindex(std::uint64_t id);
  void remove(std::uint64_t id, Edit edit);
  // Call it after a change to the notification's deliveries. It may erase the notification.
  void on_changed(store::Notification& row);
  static const Item* choose(const Route& route, Instant now);
  void form_digest(Route& route);
  std::optional<OutgoingMessage> take_next(Route& route, Instant now);
  static void hurry_route(Route& route, Instant now);
  void drop_outdated_resolutions(Route& route, const store::Notification& delivered);
  void drop_overtaken(Route& route, const store::Notification& delivered);
  std::size_t give_up_expired(Route& route, const DeliveryResult& result, Instant now);

  const DeliveryPolicy policy_;
  std::map<std::uint64_t, store::Notification> rows_;
  std::set<std::pair<std::uint64_t, std::uint64_t>> by_topic_;  // With their IDs.
  std::size_t size_bytes_ = 0;
  std::set<std::uint64_t> failed_;         // Notifications without a pending delivery.
  std::map<std::uint64_t, Route> routes_;  // By destination.
  std::map<std::uint64_t, Edit> edits_;
};

}  // namespace dkron::leader
