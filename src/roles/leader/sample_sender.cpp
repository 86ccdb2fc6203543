#include "roles/leader/sample_sender.h"

#include <utility>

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

}  // namespace

SampleSender::SampleSender(Post post, GetSettings settings, const processor::EntriesPtr& entries,
                           std::string node_name)
    : post_(std::move(post)), settings_(std::move(settings)), node_name_(std::move(node_name)) {
  processors_.push_back(processor::make_email_processor(entries, node_name_));
  processors_.push_back(processor::make_slack_processor(entries));
  for (const auto& processor : processors_) processor->retry_wait().stop();
}

bool SampleSender::try_send(model::Job job, OnResults done) {
  if (in_progress_ >= kTestsAtOnce) return false;
  ++in_progress_;
  return lanes_.try_post(
      "samples", [this, settings = settings_(), job = std::move(job), done = std::move(done)] {
        const std::vector<SampleResult> results = send(*settings, job);
        --in_progress_;
        post_([done, results] { done(results); });
      });
}

std::vector<SampleResult> SampleSender::send(const config::Notifications& settings,
                                             const model::Job& job) {
  notify::Report report = sample_report(job, node_name_);
  report.base_url = notify::base_url_of(settings);
  std::string& recipients = report.job.owner_email;
  std::vector<SampleResult> results;
  if (!recipients.empty() && (settings.mail_host.empty() || settings.mail_port == 0))
    results.push_back({"email", recipients, false, "mail-host and mail-port must be set"});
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
