#include "roles/leader/sample_sender.h"

#include <algorithm>
#include <utility>

#include "domain/config/sections/read_alerts.h"
#include "lib/base/assert.h"
#include "lib/base/clock.h"
#include "lib/net/http/http_url.h"

namespace dkron::leader {
namespace {

notify::Report sample_report(const model::Job& job, const std::string& node_name) {
  notify::Report report;
  report.news = model::News::Test;
  report.job = job;
  model::Execution& run = report.execution;
  run.job_name = job.name;
  run.node_name = report.reporting_node = node_name;
  run.started_at = run.finished_at = system_clock().wall();
  run.group = run.started_at.unix_nanos();
  run.success = true;
  run.output = "This is a test notification from dkron. No job was run.";
  report.group = {run};
  return report;
}

bool lacks_payload(const config::Webhook& hook) {
  return !hook.endpoint.empty() && hook.payload.empty() &&
         config::chat_service_of(hook.endpoint) == config::ChatService::None;
}

}  // namespace

SampleSender::SampleSender(Post post, const RouterSource& router,
                           const processor::EntriesPtr& entries, std::string node_name)
    : post_(std::move(post)), router_(router), node_name_(std::move(node_name)) {
  processors_.push_back(processor::make_email_processor(entries, node_name_));
  processors_.push_back(processor::make_slack_processor(entries));
  for (const auto& processor : processors_) processor->retry_wait().stop();
}

bool SampleSender::try_send(Request request, OnResults done) {
  DK_ASSERT(!request.jobs.empty());
  if (in_progress_ >= kTestsAtOnce) return false;
  ++in_progress_;
  return lanes_.try_post(
      "samples", [this, router = router(), request = std::move(request), done = std::move(done)] {
        const std::vector<SampleResult> results = send(*router, request);
        --in_progress_;
        post_([done, results] { done(results); });
      });
}

std::vector<SampleResult> SampleSender::send(const notify::Router& router, const Request& request) {
  const model::Job& job = request.jobs.front();
  const bool is_single = !request.destination.empty();
  std::vector<SampleResult> results;
  if (!is_single) results = send_by_settings(router, job);
  const std::vector<std::string> recipients = router.find_recipients(request.jobs);
  for (const alerts::Destination& one : router.stored()) {
    const bool is_selected =
        is_single      ? one.name() == request.destination
        : job.uid == 0 ? one.is_for_operators() && !one.row().disabled()
                       : std::ranges::count(recipients, notify::destination_of(one).channel) > 0;
    if (is_selected && !request.withheld.contains(one.name()) && !is_canceled_)
      results.push_back(send_incident(router, one, job.name));
  }
  if (results.empty() && job.uid != 0 && !recipients.empty())
    results.push_back(
        {"rules", job.name, true, "a failure reaches destinations that you may not test"});
  if (job.uid == 0 && !is_single && !results.empty() && !router.reports_failures())
    results.push_back({"rules", node_name_, false, "a failing job notifies nobody"});
  // Its samples have arrived, but the rules would keep a real failure from all of these.
  if (job.uid != 0 && !results.empty() && recipients.empty() && wants(job, model::News::Failure))
    results.push_back({"rules", job.name, false, "a failure of this job notifies nobody"});
  return results;
}

// As a failure would, it opens an incident. A receiver that keeps incidents also gets the end.
SampleResult SampleSender::send_incident(const notify::Router& router,
                                         const alerts::Destination& destination,
                                         const std::string& job) const {
  const notify::Destination channel = notify::destination_of(destination);
  SampleResult result{channel.channel, channel.address, false, "the destination is disabled"};
  if (destination.row().disabled()) return result;
  store::Incident incident;
  incident.set_destination(destination.name());
  incident.set_since_ns(system_clock().wall().unix_nanos());
  incident.set_key("test/" + std::to_string(incident.since_ns()));
  for (const auto state : {store::AlertMessage::OPEN, store::AlertMessage::RESOLVED}) {
    incident.set_sequence(incident.sequence() + 1);
    store::AlertMessage message = router.start_message(incident);
    message.set_state(state);
    message.set_is_test(true);
    message.set_severity(to_string(alerts::Severity::Error));
    message.set_event(to_string(alerts::Event::Owed));
    message.set_title(job + " failed: exit code 1");
    message.set_text("This is a test notification from dkron. No job was run.");
    message.set_output("The end of the job's output appears here.");
    message.set_page("/");
    message.add_jobs(job);
    message.set_at_ns(system_clock().wall().unix_nanos());
    const auto notification = router.compose(message);
    const notify::SendResult sent = notification
                                        ? notification->send(is_canceled_)
                                        : std::unexpected(notify::SendError{notification.error()});
    result.is_ok = sent.has_value();
    result.response = sent ? *sent : sent.error().message;
    if (!sent || !tracks_incidents(destination.format())) break;
  }
  return result;
}

std::vector<SampleResult> SampleSender::send_by_settings(const notify::Router& router,
                                                         const model::Job& job) {
  const config::Notifications& settings = router.settings();
  notify::Report report = sample_report(job, node_name_);
  report.base_url = notify::base_url_of(settings);
  std::string& recipients = report.job.owner_email;
  std::vector<SampleResult> results;
  if (!recipients.empty() && (settings.mail_host.empty() || settings.mail_port == 0))
    results.push_back({"email", recipients, false, "mail-host and mail-port must be set"});
  if (lacks_payload(settings.webhook) &&
      !(job.metadata && job.metadata->contains(model::kWebhookKey)))
    results.push_back({"webhook", net::url_origin(settings.webhook.endpoint), false,
                       "webhook-payload is not set, so webhook-endpoint gets no job's failure"});
  if (job.uid == 0) {
    for (std::string& fault : notify::find_faults(settings))
      results.push_back({"settings", node_name_, false, std::move(fault)});
    if (recipients.empty()) recipients = settings.mail_from;
  }
  const auto add = [&results](std::string destination, std::string target, const auto& sent) {
    results.push_back({std::move(destination), std::move(target), sent.has_value(),
                       sent ? *sent : sent.error().message});
  };
  for (const notify::Notification& one : notify::make_samples(settings, report))
    add(one.what, one.what == "email" ? recipients : net::url_origin(one.destination),
        one.send(is_canceled_));
  for (const auto& processor : processors_) {
    const auto used = job.processors.find(std::string(processor->name()));
    if (used == job.processors.end() || is_canceled_) continue;
    add(used->first + " processor", processor->destination(used->second),
        processor->process(report.execution, used->second));
  }
  return results;
}

}  // namespace dkron::leader
