// RunNews: sends the notifications that the outbox does not keep: starts, successes, and those of
// a server without a leader.
//
// They exist only in memory, so a new leader repeats nothing. Each destination has its own lane. A
// MemoryCourier delivers them. A shutdown waits kPartingLimit for those in progress. Main
// loop's thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/state/changes.h"
#include "core/state/index/job_index.h"
#include "domain/config/config.h"
#include "extensions/notify/notifications.h"
#include "lib/net/lanes.h"
#include "lib/net/loop.h"
#include "lib/telemetry/metrics.h"
#include "roles/leader/notifications/memory_courier.h"
#include "roles/leader/notifications/router_source.h"
#include "storage/store/store.h"

namespace dkron::leader {

class RunNews {
 public:
  // The store, and the mail server, the webhooks and Cronitor.
  static constexpr std::size_t kDestinations = 5;
  static constexpr Duration kPartingLimit = seconds(3);

  RunNews(net::Loop& loop, const store::Store& store, const state::JobIndex& index,
          telemetry::Metrics& metrics, std::string node_name, const RouterSource& router);
  ~RunNews();

  void on_begin(std::uint64_t uid, const model::Execution& execution);
  // Once `is_outdated` is set, the message is not tried again. It may be null.
  // `skips_webhook` leaves out the servers' webhook.
  using OutdatedFlag = std::shared_ptr<const std::atomic<bool>>;
  void send_now(const state::Alert& alert, const OutdatedFlag& is_outdated,
                bool skips_webhook = false);
  void on_change(const state::AttemptFinished& change);
  void on_change(const state::NotificationRaised& change);
  const telemetry::Counter& lost_counter() const { return lost_; }

 private:
  struct PendingRead;
  // If the report lacks its job, that and the output are read from the store.
  void tell(std::uint64_t uid, notify::Report report);
  // On any thread.
  void send_all(std::vector<notify::Notification> all, const std::string& job_name);

  const store::Store& store_;
  const state::JobIndex& index_;
  const telemetry::Counter lost_;
  const std::string node_name_;
  const RouterSource& router_;
  MemoryCourier courier_;
  net::Lanes lanes_{kDestinations};  // Ends first.
};

}  // namespace dkron::leader
