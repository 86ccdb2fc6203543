#include "roles/leader/notifications/composer.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/state/outbox/outbox.h"
#include "core/state/views.h"
#include "extensions/notify/messages/digest.h"
#include "extensions/notify/messages/text.h"
#include "lib/base/checksum.h"
#include "lib/net/http/http_url.h"
#include "roles/leader/notifications/reports.h"

namespace dkron::leader {
namespace {

constexpr std::size_t kTargetBytes = 200;

std::string channel_of(const processor::Processor& processor) {
  return std::string(processor.name()) + " processor";
}

std::string target_text(const notify::Destination& destination) {
  using enum notify::Destination::Kind;
  const bool is_url =
      destination.kind != Email && destination.kind != Processor && destination.kind != Stored;
  return notify::shortened(is_url ? net::url_origin(destination.address) : destination.address,
                           kTargetBytes);
}

}  // namespace

Composer::Composer(notify::RouterPtr router, const processor::EntriesPtr& entries,
                   std::string node_name)
    : router_(std::move(router)), node_name_(std::move(node_name)) {
  processors_.push_back(processor::make_email_processor(entries, node_name_));
  processors_.push_back(processor::make_slack_processor(entries));
}

std::vector<notify::Destination> Composer::processor_destinations(const model::Job& job) const {
  std::vector<notify::Destination> all;
  for (const auto& one : processors_) {
    const auto used = job.processors.find(std::string(one->name()));
    if (used == job.processors.end() || processor::setting(used->second, "only") == "success")
      continue;
    std::string address = one->destination(used->second);
    if (const std::string_view audience = one->audience(used->second); !audience.empty())
      address.append(": ").append(audience);
    all.push_back({notify::Destination::Kind::Processor, channel_of(*one), address, true});
  }
  return all;
}

Result<std::vector<notify::Destination>> Composer::route_event(
    const store::Reader& reader, const store::NotificationEvent& event) const {
  std::vector<notify::Destination> all;
  if (event.has_incident()) {
    const auto* stored =
        alerts::find_destination(router_->stored(), event.incident().destination());
    if (stored != nullptr) all.push_back(notify::destination_of(*stored));
    return all;
  }
  notify::Report report = report_of(event);
  if (router_->settings().webhook_notify_on == "change") DK_TRY(add_run_history(reader, &report));
  DK_ASSIGN(const auto silences, read_silences(reader, *router_));
  if (!event.is_for_processors()) all = router_->route(report, silences);
  if (event.is_for_processors() || report.news == model::News::Overflow)
    std::ranges::move(processor_destinations(report.job), std::back_inserter(all));
  return all;
}

Result<void> Composer::route(const store::Reader& reader, store::Notification* notification) const {
  using enum notify::Destination::Kind;
  DK_ASSIGN(const auto event, state::find_notification_event(reader, notification->id()));
  if (!event) return {};
  DK_ASSIGN(const auto all, route_event(reader, *event));
  const bool is_overflow = event->news() == to_string(model::News::Overflow);
  for (const notify::Destination& one : all) {
    store::Delivery& delivery = *notification->add_deliveries();
    const bool shares_channel = one.is_of_job && one.kind != Stored;
    delivery.set_channel(one.channel);
    delivery.set_destination(checksum64(one.channel + (shares_channel ? "\n" + one.address : "")));
    delivery.set_target(target_text(one));
    delivery.set_is_of_job(one.is_of_job);
    delivery.set_can_merge(event->job().uid() != 0 && !is_overflow && one.kind != Cronitor &&
                           one.kind != Stored);
  }
  return {};
}

Result<notify::Destination> Composer::find_destination(const notify::Report& report,
                                                       const std::string& channel) const {
  for (const auto& all : {router_->list(report), processor_destinations(report.job)}) {
    const auto found = std::ranges::find(all, channel, &notify::Destination::channel);
    if (found != all.end()) return *found;
  }
  return fail(ErrorCode::NotFound, "this destination is no longer configured on " + node_name_);
}

// One job must not redirect the messages of the others, so all of a digest have to agree.
Result<void> Composer::update_addresses(const store::Reader& reader, const std::string& channel,
                                        std::vector<notify::Report>* reports) const {
  std::set<std::string> addresses;
  notify::Report current;
  for (const notify::Report& report : *reports) {
    DK_ASSIGN(auto job, state::find_job(reader, report.job.uid));
    // After a restore, the uid can be that of another job.
    if (!job || job->name != report.job.name) return {};
    current.job = std::move(*job);
    const auto destination = find_destination(current, channel);
    addresses.insert(destination ? destination->address : "");
  }
  if (addresses.size() != 1) return {};
  model::Job& job = reports->front().job;
  job.owner_email = current.job.owner_email;
  job.metadata = current.job.metadata;
  job.processors = current.job.processors;
  return {};
}

Result<Composer::Composed> Composer::compose_incident(const store::AlertMessage& message) const {
  const auto* stored = alerts::find_destination(router_->stored(), message.destination());
  DK_ASSERT(stored != nullptr);
  DK_ASSIGN(auto notification, router_->compose(message));
  return Composed{std::move(notification), target_text(notify::destination_of(*stored))};
}

Result<Composer::Composed> Composer::compose(const store::Reader& reader,
                                             const OutgoingMessage& message) const {
  if (router_->has_lost(message.delivery.channel()))
    return Composed{{"", "", 0, [](const auto&) { return notify::SendResult("dropped"); }}, ""};
  std::vector<notify::Report> reports;
  for (const std::uint64_t id : message.ids) {
    DK_ASSIGN(const auto event, state::find_notification_event(reader, id));
    if (!event) continue;
    if (event->has_incident()) return compose_incident(event->incident());
    notify::Report& report = reports.emplace_back(report_of(*event));
    report.reporting_node = node_name_;
    report.base_url = notify::base_url_of(router_->settings());
  }
  if (reports.empty()) return fail(ErrorCode::NotFound, "the notification was discarded");
  const store::Delivery& delivery = message.delivery;
  if (delivery.is_of_job()) DK_TRY(update_addresses(reader, delivery.channel(), &reports));
  DK_ASSIGN(const auto destination, find_destination(reports.front(), delivery.channel()));
  notify::Report report =
      delivery.digest() > kNoDigest ? notify::make_digest(reports) : reports.front();
  DK_TRY(add_run_history(reader, &report));
  Composed composed{{}, target_text(destination)};
  for (const auto& one : processors_) {
    if (channel_of(*one) != destination.channel) continue;
    const auto& used = reports.front().job.processors.at(std::string(one->name()));
    DK_ASSIGN(composed.notification, one->compose(report, used));
    composed.notification.what = destination.channel;
    return composed;
  }
  DK_ASSIGN(composed.notification, router_->compose(report, destination));
  return composed;
}

}  // namespace dkron::leader
