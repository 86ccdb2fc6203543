#include "roles/leader/run_news.h"

#include <algorithm>
#include <utility>

#include "core/state/outbox/events.h"
#include "core/state/views.h"
#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/base/try.h"
#include "roles/leader/notifications/reports.h"

namespace dkron::leader {

using model::News;

namespace {

// Reads what is told.
constexpr const char* kReadingLane = "store";

// Adds what the store has of the job and its run. False: the job was deleted, or nobody wants it.
Result<bool> complete(const store::Reader& reader, const notify::Router& router, std::uint64_t uid,
                      notify::Report* report) {
  const bool is_stored = report->job.uid != uid;
  if (is_stored) {
    DK_ASSIGN(auto job, state::find_job(reader, uid));
    if (!job) return false;
    report->job = std::move(*job);
  }
  if (report->news == News::Success) {
    // Only the history says whether it ends a failure, which may make it news.
    const bool follows_failure = std::exchange(report->follows_failure, true);
    if (router.route(*report, {}).empty()) return false;
    report->follows_failure = follows_failure;
  }
  if (is_stored && !report->execution.finished_at.is_zero())
    DK_TRY(state::read_output(reader, uid, &report->execution));
  DK_TRY(add_run_history(reader, report));
  return true;
}

}  // namespace

// An event that waits to be read. Its lane drops it when it is full, and when the server ends.
struct RunNews::PendingRead {
  PendingRead(const notify::Report& report, const telemetry::Counter& lost_counter)
      : news(report.news), job_name(report.execution.job_name), lost(lost_counter) {}
  PendingRead(const PendingRead&) = delete;
  PendingRead& operator=(const PendingRead&) = delete;
  ~PendingRead() {
    if (!is_over) report_dropped_notification(std::string(to_string(news)), job_name, lost);
  }

  const News news;
  const std::string job_name;
  const telemetry::Counter& lost;
  bool is_over = false;
};

RunNews::RunNews(net::Loop& loop, const store::Store& store, const state::JobIndex& index,
                 telemetry::Metrics& metrics, std::string node_name, const RouterSource& router)
    : store_(store),
      index_(index),
      lost_(metrics.counter("dkron.notifications_lost_total",
                            "Notifications that were dropped, or given up after failed tries.")),
      node_name_(std::move(node_name)),
      router_(router),
      courier_({loop, system_clock(),
                [this](const std::string& destination, Task task) {
                  lanes_.try_post(destination, std::move(task));
                },
                lost_}) {}

RunNews::~RunNews() {
  lanes_.wait_idle(kPartingLimit);
  courier_.cancel();
}

void RunNews::on_begin(std::uint64_t uid, const model::Execution& execution) {
  const config::Notifications& settings = router_.settings();
  if (settings.pre_webhook.endpoint.empty() && settings.cronitor_endpoint.empty()) return;
  notify::Report report;
  report.news = News::Begin;
  report.execution = execution;
  tell(uid, std::move(report));
}

void RunNews::send_now(const state::Alert& alert, const OutdatedFlag& is_outdated,
                       bool skips_webhook) {
  const config::Notifications& settings = router_.settings();
  notify::Report report = report_of(state::event_of(alert));
  report.reporting_node = node_name_;
  report.base_url = notify::base_url_of(settings);
  std::vector<notify::Notification> all = router_.get()->compose_all(std::move(report), {});
  std::erase_if(all, [&](const notify::Notification& one) {
    return skips_webhook && one.destination == settings.webhook.endpoint;
  });
  for (notify::Notification& one : all) {
    one.send = [send = std::move(one.send), is_outdated](const std::atomic<bool>& canceled) {
      const bool is_skipped = is_outdated != nullptr && *is_outdated;
      return is_skipped ? notify::SendResult("outdated") : send(canceled);
    };
  }
  send_all(std::move(all), alert.job_name);
}

void RunNews::on_change(const state::NotificationRaised& change) {
  const store::JobDefinition& job = change.event->job();
  if (!router_.is_silent() || job.metadata().entries().contains(model::kWebhookKey))
    tell(job.uid(), report_of(*change.event));
}

void RunNews::on_change(const state::AttemptFinished& change) {
  if (!change.execution.success || change.is_recovery || change.has_retry) return;
  if (router_.ignores_successes() && !index_.flags_of(change.uid).has_webhook) return;
  notify::Report report;
  report.execution = change.execution;
  report.earlier_failures = change.earlier_failures;
  if (change.last_of != nullptr) report.job = *change.last_of;
  tell(change.uid, std::move(report));
}

void RunNews::tell(std::uint64_t uid, notify::Report report) {
  // The job can be deleted before the lane gets to it.
  const state::JobFlags flags = index_.flags_of(uid);
  const std::shared_ptr<const store::Reader> snapshot =
      flags.has_delete_after || flags.may_be_spent ? store_.snapshot() : nullptr;
  report.base_url = notify::base_url_of(router_.settings());
  report.reporting_node = node_name_;
  const std::size_t size_bytes = report.execution.output.size();
  const auto pending = std::make_shared<PendingRead>(report, lost_);
  lanes_.try_post(
      kReadingLane,
      [this, pending, uid, snapshot, report = std::move(report), router = router_.get()]() mutable {
        const store::Reader& reader = snapshot != nullptr ? *snapshot : store_.reader();
        const Result<bool> is_there = complete(reader, *router, uid, &report);
        if (!is_there)
          log::error("notifier: Could not read the run", {{"error", is_there.error()}});
        pending->is_over = is_there.has_value();
        if (!is_there || !*is_there) return;
        const auto silences = read_silences(reader, *router).value_or(alerts::SilenceSet());
        send_all(router->compose_all(std::move(report), silences), pending->job_name);
      },
      size_bytes);
}

void RunNews::send_all(std::vector<notify::Notification> all, const std::string& job_name) {
  for (notify::Notification& one : all) courier_.add(std::move(one), job_name);
}

}  // namespace dkron::leader
