#include "extensions/notify/router.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "extensions/notify/formats/formats.h"
#include "extensions/notify/messages/text.h"
#include "lib/base/assert.h"
#include "lib/base/try.h"
#include "lib/net/tls/certificate_info.h"

namespace dkron::notify {
namespace {

constexpr std::size_t kRunEventOutputBytes = 1'500;

std::optional<alerts::Event> run_event_of(const Report& report) {
  switch (report.news) {
    case model::News::Success:
    case model::News::Recovery: return alerts::Event::Success;
    case model::News::Late: return alerts::Event::Late;
    case model::News::TooLong: return alerts::Event::TooLong;
    case model::News::TooShort: return alerts::Event::TooShort;
    case model::News::Failure:
      if (is_below_threshold(report.job, report.execution, report.earlier_failures + 1)) break;
      return alerts::Event::Failure;
    default: break;
  }
  return std::nullopt;
}

// The last of as many failures as it takes.
Report failure_of(const model::Job& job, model::News news) {
  Report report;
  report.news = news;
  report.job = job;
  report.execution.job_name = job.name;
  if (news != model::News::Failure) return report;
  report.execution.finished_at = Instant::from_unix(1);
  report.earlier_failures = std::max(job.notify_after_failures, 1U) - 1;
  return report;
}

bool gets_failures(const alerts::Destination& destination, const model::Job& job) {
  using enum alerts::Event;
  const alerts::JobAudience audience = alerts::audience_of(job);
  const bool is_manual = job.schedule == "@manually";
  return destination.wants(audience, Failure) ||
         (is_manual ? destination.wants(audience, Job, alerts::Severity::Warning)
                    : destination.wants(audience, Owed, alerts::Severity::Error));
}

}  // namespace

Destination destination_of(const alerts::Destination& stored) {
  return {Destination::Kind::Stored, alerts::channel_of(stored.name()), stored.row().target(),
          !stored.is_for_operators()};
}

Router::Router(std::shared_ptr<const config::Notifications> settings, alerts::Destinations stored,
               secrets::Keyring keys, std::uint64_t cluster_id)
    : settings_(std::move(settings)),
      stored_(std::move(stored)),
      keys_(std::move(keys)),
      cluster_id_(cluster_id) {
  DK_ASSERT(settings_ != nullptr);
}

std::string Router::cluster_name() const {
  if (!settings_->cluster_name.empty()) return settings_->cluster_name;
  return fmt::format("dkron-{:08x}", cluster_id_ >> 32U);
}

bool Router::has_destinations() const {
  return notify::has_destinations(*settings_) ||
         std::ranges::any_of(stored_, &alerts::Destination::gets_run_events);
}

bool Router::reports_cluster_problems() const {
  return !settings_->findings.empty() || std::ranges::any_of(stored_, [](const auto& one) {
    return one.wants({}, alerts::Event::Cluster);
  });
}

bool Router::reports_failures() const {
  const auto gets_some = [](const alerts::Destination& one) {
    return one.wants({}, alerts::Event::Owed, alerts::Severity::Error) ||
           one.wants({}, alerts::Event::Failure);
  };
  model::Job job;
  job.name = "job";
  return !settings_->mail_host.empty() || !find_recipients({job}).empty() ||
         std::ranges::any_of(stored_, gets_some);
}

bool Router::has_lost(std::string_view channel) const {
  if (!channel.starts_with(alerts::kChannelPrefix)) return false;
  const auto* stored = find_destination(stored_, channel.substr(alerts::kChannelPrefix.size()));
  return stored == nullptr || stored->row().disabled();
}

std::vector<Destination> Router::list(const Report& report) const {
  std::vector<Destination> all = list_destinations(*settings_, report);
  std::ranges::transform(stored_, std::back_inserter(all), destination_of);
  return all;
}

std::vector<Destination> Router::route(const Report& report,
                                       const alerts::SilenceSet& silences) const {
  std::vector<Destination> all = notify::route(*settings_, report);
  const auto event = run_event_of(report);
  if (!event || stored_.empty() || silences.mutes(report.job.name)) return all;
  const alerts::JobAudience audience = alerts::audience_of(report.job);
  for (const alerts::Destination& one : stored_) {
    if (one.wants(audience, *event)) all.push_back(destination_of(one));
  }
  return all;
}

std::vector<std::string> Router::find_recipients(const std::vector<model::Job>& jobs) const {
  DK_ASSERT(!jobs.empty());
  std::set<std::string> channels;
  const auto add = [&](const Report& report) {
    for (Destination& one : notify::route(*settings_, report))
      channels.insert(std::move(one.channel));
  };
  add(failure_of(jobs.front(), model::News::Failure));
  for (const auto& [name, used] : jobs.front().processors) {
    const bool skips_failures = used.contains("only") && used.at("only") == "success";
    if ((name == "email" || name == "slack") && !skips_failures)
      channels.insert(name + " processor");
  }
  for (const model::Job& job : jobs) {
    if (&job != &jobs.front() && job.is_child()) continue;
    add(failure_of(job, model::News::PipelineFailed));
    // They get a finding about owed work, or about a failed pipeline.
    if (job.schedule != "@manually") add(failure_of({}, model::News::Finding));
    for (const alerts::Destination& one : stored_) {
      if (gets_failures(one, job)) channels.insert(destination_of(one).channel);
    }
  }
  return {channels.begin(), channels.end()};
}

Result<Notification> Router::compose(const Report& report, const Destination& destination) const {
  if (destination.kind != Destination::Kind::Stored)
    return notify::compose(*settings_, report, destination);
  store::Incident none;
  none.set_destination(destination.channel.substr(alerts::kChannelPrefix.size()));
  none.set_key("run/" + message_id(report));
  store::AlertMessage message = start_message(none);
  const model::Execution& run = report.execution;
  message.set_state(store::AlertMessage::EVENT);
  message.set_event(to_string(run_event_of(report).value_or(alerts::Event::Failure)));
  message.set_severity(
      to_string(message.event() == "success" ? alerts::Severity::Info : alerts::Severity::Warning));
  message.set_title(title_of(report));
  message.set_output(excerpt_of(report, kRunEventOutputBytes));
  message.set_page("/jobs/" + report.job.name + "/show");
  message.add_jobs(report.job.name);
  message.set_at_ns(run.finished_at.is_zero() ? run.group : run.finished_at.unix_nanos());
  message.set_since_ns(message.at_ns());
  return compose(message);
}

std::vector<Notification> Router::compose_all(Report report,
                                              const alerts::SilenceSet& silences) const {
  if (report.news == model::News::Recovery && !wants(report.job, report.news))
    report.news = model::News::Success;
  std::vector<Notification> all;
  for (const Destination& one : route(report, silences)) {
    auto composed = compose(report, one);
    if (composed) {
      all.push_back(std::move(*composed));
      continue;
    }
    const auto refuse = [error = composed.error()](const auto&) -> SendResult {
      return std::unexpected(SendError{error});
    };
    all.push_back({one.channel, one.channel, 0, refuse});
  }
  return all;
}

Result<Notification> Router::compose(const store::AlertMessage& message) const {
  const alerts::Destination* destination = find_destination(stored_, message.destination());
  if (destination == nullptr)
    return fail(ErrorCode::NotFound, "destination " + message.destination() + " not found");
  DK_ASSIGN(const auto address, alerts::open_address(keys_, destination->row()));
  auto notification = compose_alert({destination->row(), address, message, *settings_});
  if (!notification) return fail(ErrorCode::Unavailable, notification.error().message);
  notification->what = destination_of(*destination).channel;
  return notification;
}

store::AlertMessage Router::start_message(const store::Incident& incident) const {
  store::AlertMessage message;
  message.set_destination(incident.destination());
  message.set_key(fmt::format("dkron-{:08x}/{}", cluster_id_ >> 32U, shown_key_of(incident)));
  const std::string identity = fmt::format("{} {} {} {}", incident.destination(), message.key(),
                                           incident.series(), incident.sequence());
  message.set_id("msg_" + net::sha256_hex(identity).substr(0, 32));
  message.set_cluster(incident.cluster().empty() ? cluster_name() : incident.cluster());
  message.set_since_ns(incident.since_ns());
  return message;
}

}  // namespace dkron::notify
