// RunNews: has the leader's notifications sent, beside the way of the results, so that a mail
// server that hangs delays nothing.
//
// All but the begin of runs hangs on commits, which the leader of that moment tells, so a new one
// repeats nothing. On threads of its own, where who hangs holds up only what goes there; what
// cannot be delivered is tried again, the last time after some minutes, since many mail servers
// turn strangers away for that long. What is not delivered in the end is told in the log. At its
// end there are kPartingLimit for what is under way. Main loop's thread.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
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
#include "storage/store/store.h"

namespace dkron::leader {

class RunNews {
 public:
  // The store, and the mail server, the webhooks and Cronitor.
  static constexpr std::size_t kDestinations = 5;
  // Before the second try, and so on.
  static constexpr std::array<Duration, 4> kPauses = {seconds(2), seconds(10), minutes(1),
                                                      minutes(6)};
  // A throttled notification has no limit on its tries, but on the time since it was due.
  static constexpr Duration kThrottlingLimit = minutes(15);
  // What waits for another try.
  static constexpr std::size_t kWaitingLimit = 10'000;
  static constexpr std::size_t kWaitingBytes = std::size_t{64} << 20;
  static constexpr Duration kPartingLimit = seconds(3);

  RunNews(net::Loop& loop, const store::Store& store, const state::JobIndex& index,
          telemetry::Metrics& metrics, std::string node_name, config::Notifications settings);
  ~RunNews();

  void set(config::Notifications settings);
  std::shared_ptr<const config::Notifications> settings() const { return settings_; }
  void on_begin(std::uint64_t uid, const model::Execution& execution);
  // Nobody leads: this server tells in the leader's place.
  void on_no_leader(std::string why);
  void send_now(const state::Alert& alert);
  void on_change(const state::AttemptOpened& change);
  void on_change(const state::RunTooLong& change);
  void on_change(const state::AttemptFinished& change);
  void on_change(const state::InstantsSkipped& change);
  void on_change(const state::JobAutoDisabled& change);
  void on_change(const state::SuccessOverdue& change);

 private:
  using Settings = std::shared_ptr<const config::Notifications>;
  using LostCounter = std::shared_ptr<const telemetry::Counter>;
  struct Errand;
  using ErrandPtr = std::shared_ptr<Errand>;
  // `report`: what the store does not have of it.
  void tell(std::uint64_t uid, model::News news, model::Execution execution,
            notify::Report report = {});
  bool has_recipient(std::uint64_t uid) const;
  // On any thread.
  void send_all(std::vector<notify::Notification> all, const std::string& job_name);
  void send(const ErrandPtr& errand);
  void send_later(const ErrandPtr& errand, Duration pause);

  net::Loop& loop_;
  const Post post_;
  const store::Store& store_;
  const state::JobIndex& index_;
  const LostCounter lost_;
  const std::string node_name_;
  Settings settings_;
  bool is_silent_ = true;  // But for webhooks of single jobs.
  std::shared_ptr<RunNews*> self_ = std::make_shared<RunNews*>(this);
  std::map<std::uint64_t, std::unique_ptr<net::Timer>> timers_;  // Of further tries.
  std::uint64_t last_timer_ = 0;
  std::size_t waiting_bytes_ = 0;
  std::atomic<bool> is_given_up_ = false;
  net::Lanes lanes_{kDestinations};  // Ends first.
};

}  // namespace dkron::leader
