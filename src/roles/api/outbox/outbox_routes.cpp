// The routes that list, retry and discard the notifications that have not been delivered.
#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "core/state/outbox/outbox.h"
#include "core/state/views.h"
#include "domain/alerts/destination.h"
#include "domain/model/rows.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/text/numbers.h"
#include "roles/api/alerts/routes.h"
#include "roles/api/json_fields.h"
#include "roles/api/paging.h"
#include "roles/api/routes.h"

namespace dkron::api {
namespace {

constexpr std::uint64_t kDeliveryPageLength = 100;  // Without `_end`.
constexpr std::uint64_t kDeliveryPageLimit = 1'000;
constexpr std::size_t kNotificationIdsLimit = 1'000;
constexpr std::size_t kOutboxBodyLimitBytes = 65'536;

bool administers_outbox(const auth::Grant& grant) {
  return auth::authorize(grant.shared_principal(), {auth::kAdmin}).has_value();
}

bool may_change_notification(const auth::Grant& grant, const std::string& job) {
  return job.empty() ? administers_outbox(grant) : grant.allows(auth::Capability::Write, job);
}

bool may_see_notification(const auth::Grant& grant, const std::string& job) {
  return job.empty() ? grant.allows_all(auth::Capability::Read)
                     : grant.allows(auth::Capability::Read, job);
}

// The last response can name the host too.
void hide_foreign_destination(const auth::Grant& grant, store::Delivery* delivery) {
  const std::string& channel = delivery->channel();
  if (!channel.starts_with(alerts::kChannelPrefix) ||
      may_read_destination(grant, channel.substr(alerts::kChannelPrefix.size())))
    return;
  delivery->set_channel("another destination");
  delivery->clear_target();
  delivery->clear_last_response();
}

void write_delivery(JsonWriter& json, const store::Notification& notification,
                    const store::Delivery& delivery, bool shows_body) {
  const bool is_pending = delivery.state() == store::Delivery::PENDING;
  std::string response = delivery.last_response();
  if (shows_body && !delivery.response_body().empty()) response += ": " + delivery.response_body();
  json.begin_object().field("id", std::to_string(notification.id()));
  json.field("event", notification.news()).field("job_name", notification.job_name());
  json.field("destination", delivery.channel()).field("target", delivery.target());
  json.field("state", is_pending ? "pending" : "failed");
  json.field("tries", delivery.tries()).field("response", response);
  const auto add_time = [&json](const char* name, const store::Time& time) {
    if (time.seconds() > 0) json.field(name, model::get_time(time).floor_seconds());
  };
  add_time("created_at", notification.created_at());
  add_time("last_try", delivery.last_try());
  if (is_pending) add_time("next_try", delivery.next_try());
  if (is_pending) add_time("expires_at", delivery.expires_at());
  json.end();
}

// For a notification that no leader has addressed yet. Only an incident's destination is known.
Result<void> add_first_delivery(const store::Reader& reader, store::Notification* notification) {
  store::Delivery& delivery = *notification->add_deliveries();
  if (!notification->is_ordered()) return {};
  DK_ASSIGN(const auto event, state::find_notification_event(reader, notification->id()));
  if (event && event->has_incident())
    delivery.set_channel(alerts::channel_of(event->incident().destination()));
  return {};
}

Result<std::string> list_deliveries(const store::Reader& reader, Exchange& exchange) {
  const Page page = read_page(exchange, kDeliveryPageLength);
  if (page.length() > kDeliveryPageLimit)
    return invalid("a page has at most 1000 deliveries; use a smaller _end");
  const std::string_view job = exchange.query("job");
  const std::string_view wanted = exchange.query("state");
  if (!wanted.empty() && wanted != "pending" && wanted != "failed")
    return invalid("state must be pending or failed");
  DK_ASSIGN(auto notifications, state::list_notifications(reader));
  DK_ASSIGN(const auto overflow,
            state::read_message<store::OutboxOverflow>(reader, state::kOverflowKey));
  const bool shows_bodies = administers_outbox(exchange.grant());
  std::uint64_t pending = 0;
  std::uint64_t failed = 0;
  std::uint64_t matching = 0;
  auto rows = JsonWriter::array();
  for (store::Notification& one : notifications) {
    if (!job.empty() && one.job_name() != job) continue;
    if (!may_see_notification(exchange.grant(), one.job_name())) continue;
    if (one.deliveries().empty()) DK_TRY(add_first_delivery(reader, &one));
    for (store::Delivery& delivery : *one.mutable_deliveries()) {
      if (delivery.state() == store::Delivery::DONE) continue;
      hide_foreign_destination(exchange.grant(), &delivery);
      const bool is_pending = delivery.state() == store::Delivery::PENDING;
      ++(is_pending ? pending : failed);
      if (!wanted.empty() && is_pending != (wanted == "pending")) continue;
      if (matching >= page.start && matching < page.end)
        write_delivery(rows, one, delivery, shows_bodies);
      ++matching;
    }
  }
  exchange.add_header("X-Total-Count", std::to_string(matching));
  auto json = JsonWriter::object();
  json.field("pending", pending).field("failed", failed).field("dropped", overflow.total());
  return json.field("deliveries", RawJson{rows.take()}).take();
}

Reply get_deliveries(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(auto body, list_deliveries(*services.store.snapshot(), *exchange));
  return Response::json(200, std::move(body));
}

// If both are empty, it selects all.
struct OutboxSelector {
  std::set<std::uint64_t> ids;
  std::string job;
};

Result<OutboxSelector> read_outbox_selector(const net::Request& request) {
  DK_ASSIGN(const auto fields, read_body_fields(request, {"ids", "job", "all"}));
  OutboxSelector selector;
  DK_ASSIGN(selector.job, string_field(fields, "job"));
  DK_ASSIGN(const bool is_all, bool_field(fields, "all"));
  if (const auto ids = fields.find("ids"); ids != fields.end()) {
    if (!ids->second.is(codec::ValueKind::List)) return invalid("ids must be a list");
    for (const codec::JsonEntry entry : ids->second) {
      const auto id = whole_number<std::uint64_t>(entry.value.text());
      if (!id) return invalid("the ID of a notification is a number; see `dkron notify list`");
      selector.ids.insert(*id);
    }
  }
  if (selector.ids.size() > kNotificationIdsLimit)
    return invalid("a request can name at most 1000 notifications");
  const int given = int{is_all} + int{fields.contains("ids")} + int{fields.contains("job")};
  if (given != 1 || (!is_all && selector.ids.empty() && selector.job.empty()))
    return invalid("set exactly one of ids, job and all");
  return selector;
}

struct OutboxEdit {
  bool discards = false;
  std::vector<std::uint64_t> ids{};
  std::set<std::string> jobs{};
  std::size_t submitted = 0;
  std::uint64_t changed = 0;
};

bool may_be_for_operators(const store::Notification& notification) {
  return notification.deliveries().empty() ||
         std::ranges::any_of(notification.deliveries(), [](const store::Delivery& delivery) {
           return !delivery.is_of_job() && delivery.state() != store::Delivery::DONE;
         });
}

// An ID that the caller may not see gets the same error as one that does not exist.
Result<void> select_notifications(const store::Reader& reader, const auth::Grant& grant,
                                  const OutboxSelector& selector, OutboxEdit* edit) {
  if (!selector.job.empty() && !may_change_notification(grant, selector.job))
    return auth::deny(grant.principal(), auth::Capability::Write, selector.job);
  DK_ASSIGN(const auto notifications, state::list_notifications(reader));
  std::set<std::uint64_t> missing = selector.ids;
  for (const store::Notification& one : notifications) {
    const std::string& job = one.job_name();
    if (!selector.job.empty() && job != selector.job) continue;
    if (!selector.ids.empty() && !selector.ids.contains(one.id())) continue;
    if (may_change_notification(grant, job)) {
      if (edit->discards && may_be_for_operators(one) && !administers_outbox(grant)) {
        if (selector.ids.empty() && selector.job.empty()) continue;
        return auth::deny(grant.principal(),
                          "may not discard notification " + std::to_string(one.id()) +
                              ", which a destination of the servers has yet to get");
      }
      missing.erase(one.id());
      edit->ids.push_back(one.id());
      edit->jobs.insert(job.empty() ? "(cluster)" : job);
    } else if (!selector.ids.empty() && may_see_notification(grant, job)) {
      return job.empty()
                 ? auth::deny(grant.principal(), "may not change the cluster's notifications")
                 : auth::deny(grant.principal(), auth::Capability::Write, job);
    }
  }
  // Notifications outlive their job, so its name is checked only if it selects nothing.
  if (!selector.job.empty() && edit->ids.empty()) {
    DK_ASSIGN(const auto job, state::find_job_definition(reader, selector.job));
    if (!job) return fail(ErrorCode::NotFound, "job " + selector.job + " not found");
  }
  if (missing.empty()) return {};
  return fail(ErrorCode::NotFound, "notification " + std::to_string(*missing.begin()) +
                                       " not found; it may have been delivered or discarded");
}

Reply submit_outbox_edit(const Services& services, const ExchangePtr& exchange,
                         const std::shared_ptr<OutboxEdit>& edit) {
  exchange->audit().detail = "notifications " + std::to_string(edit->changed);
  if (edit->changed > 0) exchange->audit().names.assign(edit->jobs.begin(), edit->jobs.end());
  if (edit->submitted == edit->ids.size()) {
    exchange->audit().set_changed(edit->changed > 0);
    return Response::json(200, JsonWriter::object().field("count", edit->changed).take());
  }
  store::RetryNotificationsCommand command;
  command.set_discards(edit->discards);
  while (edit->submitted < edit->ids.size() && command.ids_size() < state::kNotificationsPerCommand)
    command.add_ids(edit->ids[edit->submitted++]);
  return submit_and_respond<store::RetryNotificationsAnswer>(
      services, exchange, state::Kind::RetryNotifications, command,
      [&services, exchange, edit](const auto& answer) {
        edit->changed += answer.count();
        return submit_outbox_edit(services, exchange, edit);
      });
}

template <bool Discards>
Reply edit_outbox(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto selector, read_outbox_selector(exchange->request()));
  const auto edit = std::make_shared<OutboxEdit>();
  edit->discards = Discards;
  const auto select = [exchange, selector, edit](const store::Reader& reader) {
    return select_notifications(reader, exchange->grant(), selector, edit.get());
  };
  // The selection must include what the caller has seen on another server.
  return after_catch_up(services, exchange, [&services, exchange, edit, select] {
    return after_check(services, exchange, true, select, [&services, exchange, edit] {
      return submit_outbox_edit(services, exchange, edit);
    });
  });
}

}  // namespace

void add_outbox_routes(Router& router, const Services& services) {
  constexpr auth::Rule kWritesJobs = auth::on_some_jobs(auth::Capability::Write);
  router.add(net::Method::Get, "/v1/notifications", auth::on_some_jobs(auth::Capability::Read),
             worker_handler(services, get_deliveries));
  router.add(net::Method::Post, "/v1/notifications/retry", kWritesJobs,
             loop_handler(services, edit_outbox<false>),
             {.body_limit_bytes = kOutboxBodyLimitBytes});
  router.add(net::Method::Post, "/v1/notifications/discard", kWritesJobs,
             loop_handler(services, edit_outbox<true>),
             {.body_limit_bytes = kOutboxBodyLimitBytes});
}

}  // namespace dkron::api
