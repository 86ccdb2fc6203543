#include "roles/leader/notifications/router_source.h"

#include <algorithm>
#include <utility>

#include "core/state/alerts/alert_rows.h"
#include "core/state/secrets/secret_rows.h"
#include "lib/base/log.h"

namespace dkron::leader {

RouterSource::RouterSource(Services services, config::Notifications settings)
    : services_(std::move(services)) {
  set(std::move(settings));
  on_change(state::StateReplaced{});
}

void RouterSource::set(config::Notifications settings) {
  for (const std::string& fault : notify::find_faults(settings))
    log::error("notifications: Invalid template or setting", {{"error", fault}});
  settings_ = std::make_shared<const config::Notifications>(std::move(settings));
  forget_router();
}

void RouterSource::on_change(const state::SecretChanged& change) {
  if (!state::is_destination_secret(change.name)) return;
  const std::string name = change.name.substr(alerts::kSecretNamePrefix.size());
  std::erase_if(stored_, [&name](const auto& one) { return one.name() == name; });
  if (store::Destination row; !change.row.empty() && row.ParseFromString(change.row)) {
    if (auto parsed = alerts::Destination::parse(std::move(row)))
      stored_.insert(std::ranges::lower_bound(stored_, name, {}, &alerts::Destination::name),
                     std::move(*parsed));
  }
  forget_router();
}

void RouterSource::on_change(const state::StateReplaced&) {
  auto stored = state::list_destinations(services_.store.reader());
  if (!stored)
    return log::error("notifier: Could not load the destinations", {{"error", stored.error()}});
  stored_ = std::move(*stored);
  forget_router();
}

void RouterSource::forget_router() {
  router_.reset();
  is_silent_ = !notify::has_destinations(*settings_) && settings_->pre_webhook.endpoint.empty() &&
               std::ranges::none_of(stored_, &alerts::Destination::gets_run_events);
  const bool has_webhook_for_successes =
      !settings_->webhook.endpoint.empty() && settings_->webhook_notify_on != "failure";
  ignores_successes_ = !has_webhook_for_successes && settings_->mail_host.empty() &&
                       settings_->cronitor_endpoint.empty() &&
                       std::ranges::none_of(stored_, [](const auto& one) {
                         return one.gets(alerts::Event::Success);
                       });
}

notify::RouterPtr RouterSource::get() const {
  // Neither announces its changes.
  std::vector<std::string> key_ids = services_.keys().ids();
  const std::uint64_t cluster_id = services_.cluster_id();
  if (router_ == nullptr || key_ids != key_ids_ || cluster_id != cluster_id_) {
    router_ = std::make_shared<notify::Router>(settings_, stored_, services_.keys(), cluster_id);
    key_ids_ = std::move(key_ids);
    cluster_id_ = cluster_id;
  }
  return router_;
}

}  // namespace dkron::leader
