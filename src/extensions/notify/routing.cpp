// The destinations that a server's settings and a job's own fields give, and their events.
#include <algorithm>
#include <utility>

#include "domain/config/sections/read_alerts.h"
#include "extensions/notify/notifications.h"

namespace dkron::notify {
namespace {

std::string own_webhook_of(const model::Job& job) {
  if (!job.metadata || !job.metadata->contains(model::kWebhookKey)) return "";
  return job.metadata->at(model::kWebhookKey);
}

bool is_usable(const config::Webhook& hook) {
  return !hook.endpoint.empty() &&
         (!hook.payload.empty() ||
          config::chat_service_of(hook.endpoint) != config::ChatService::None);
}

void add_finding_destinations(const config::Notifications& settings,
                              std::vector<Destination>* all) {
  std::size_t number = 0;
  for (const std::string& entry : settings.findings) {
    Destination one{Destination::Kind::ServersWebhook, "findings", settings.webhook.endpoint};
    if (++number > 1) one.channel += " " + std::to_string(number);
    if (entry != config::Notifications::kServersWebhook) {
      one.kind = config::is_http_url(entry) ? Destination::Kind::Url : Destination::Kind::Email;
      one.address = entry;
    }
    if (!std::ranges::contains(*all, one.address, &Destination::address))
      all->push_back(std::move(one));
  }
}

// webhook-notify-on filters only the results of runs.
bool passes_webhook_filter(std::string_view filter, const Report& report) {
  const model::Execution& e = report.execution;
  if (filter == "always" || e.finished_at.is_zero() || report.news == model::News::TooShort)
    return true;
  if (filter != "change") return e.success == (filter == "success");
  const bool was_failing =
      report.follows_failure && !is_below_threshold(report.job, e, report.earlier_failures);
  return e.success == was_failing;
}

bool is_wanted_at(const Destination& destination, const config::Notifications& settings,
                  const Report& report) {
  using enum model::News;
  const model::News news = report.news;
  if (destination.kind == Destination::Kind::Cronitor)
    return news == Begin || news == Success || news == Recovery || news == Failure;
  if (destination.kind == Destination::Kind::PreWebhook) return news == Begin;
  if (report.job.name.empty()) return true;
  if (news == Overflow) return destination.is_of_job;
  if (news == Failure &&
      is_below_threshold(report.job, report.execution, report.earlier_failures + 1))
    return false;
  return wants(report.job, news) &&
         (destination.is_of_job || passes_webhook_filter(settings.webhook_notify_on, report));
}

}  // namespace

bool has_destinations(const config::Notifications& settings) {
  return !settings.mail_host.empty() || !settings.webhook.endpoint.empty() ||
         !settings.cronitor_endpoint.empty() || !settings.findings.empty();
}

std::vector<Destination> list_destinations(const config::Notifications& settings,
                                           const Report& report) {
  using enum Destination::Kind;
  std::vector<Destination> all;
  if (topic_of(report.news) == model::News::Finding) {
    add_finding_destinations(settings, &all);
    return all;
  }
  if (!settings.mail_host.empty() && settings.mail_port != 0 && !report.job.owner_email.empty())
    all.push_back({Email, "email", report.job.owner_email, true});
  if (std::string own = own_webhook_of(report.job); !own.empty()) {
    all.push_back({Url, "webhook", std::move(own), true});
  } else if (is_usable(settings.webhook)) {
    all.push_back({ServersWebhook, "webhook", settings.webhook.endpoint});
  }
  if (is_usable(settings.pre_webhook))
    all.push_back({PreWebhook, "pre-webhook", settings.pre_webhook.endpoint});
  if (!settings.cronitor_endpoint.empty())
    all.push_back({Cronitor, "cronitor", settings.cronitor_endpoint});
  if (report.job.uid == 0 &&
      (report.news == model::News::Overflow || report.news == model::News::Test))
    add_finding_destinations(settings, &all);
  return all;
}

std::vector<Destination> route(const config::Notifications& settings, const Report& report) {
  std::vector<Destination> all = list_destinations(settings, report);
  std::erase_if(all, [&](const Destination& one) { return !is_wanted_at(one, settings, report); });
  std::ranges::stable_partition(
      all, [](const Destination& one) { return one.kind == Destination::Kind::Cronitor; });
  return all;
}

std::vector<Notification> make_samples(const config::Notifications& settings,
                                       const Report& report) {
  std::vector<Notification> all;
  for (const Destination& one : list_destinations(settings, report)) {
    const bool tracks_every_run =
        one.kind == Destination::Kind::Cronitor || one.kind == Destination::Kind::PreWebhook;
    if (!tracks_every_run || report.job.uid == 0)
      all.emplace_back(compose(settings, report, one)).what = one.channel;
  }
  return all;
}

}  // namespace dkron::notify
