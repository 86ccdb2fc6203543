#include "roles/leader/run_news.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/state/outbox/events.h"
#include "core/state/views.h"
#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/base/random.h"
#include "lib/base/try.h"
#include "roles/leader/notifications/reports.h"

namespace dkron::leader {

using model::News;

namespace {

// Reads what is told.
constexpr const char* kReadingLane = "store";

// Adds what the store has of the job and its run. False: the job was deleted.
Result<bool> complete(const store::Reader& reader, std::uint64_t uid, notify::Report* report) {
  if (report->job.uid != uid) {
    DK_ASSIGN(auto job, state::find_job(reader, uid));
    if (!job) return false;
    report->job = std::move(*job);
    if (!report->execution.finished_at.is_zero())
      DK_TRY(state::read_output(reader, uid, &report->execution));
  }
  DK_TRY(add_run_history(reader, report));
  return true;
}

// The pause after `tries` failed tries of a notification of this age. Nullopt: it is given up.
std::optional<Duration> pause_after(const notify::SendError& error, std::size_t tries,
                                    Duration age) {
  const auto& pauses = RunNews::kPauses;
  if (!error.is_temporary()) return std::nullopt;
  if (!error.retry_after)
    return tries > pauses.size() ? std::nullopt : std::optional(pauses[tries - 1]);
  // The jitter spreads notifications that were throttled together.
  const Duration backoff = pauses[std::min(tries, pauses.size() - 1) - 1];
  const Duration jitter = milliseconds(system_random().below(backoff / milliseconds(1)));
  const Duration pause = std::max(*error.retry_after, backoff) + jitter;
  return age + *error.retry_after < RunNews::kThrottlingLimit ? std::optional(pause) : std::nullopt;
}

}  // namespace

// A piece of work on its way through queues, which may drop it anywhere: when they are full, and
// when the server ends.
struct RunNews::Errand {
  Errand(notify::Notification one, std::string about, const LostCounter& lost_counter)
      : notification(std::move(one)), job_name(std::move(about)), lost(lost_counter) {}
  Errand(const Errand&) = delete;
  Errand& operator=(const Errand&) = delete;
  ~Errand() {
    if (is_over) return;
    if (const LostCounter counter = lost.lock()) counter->add();
    log::error("notifier: Dropped an unsent notification",
               {{"notification", notification.what}, {"job_name", job_name}});
  }

  const notify::Notification notification;
  const std::string job_name;
  // A task in the loop's queue can hold this object after the metrics have been destroyed.
  const LostCounter::weak_type lost;
  const Duration created_at = system_clock().steady();
  std::size_t tries = 0;
  bool is_over = false;
};

RunNews::RunNews(net::Loop& loop, const store::Store& store, const state::JobIndex& index,
                 telemetry::Metrics& metrics, std::string node_name, config::Notifications settings)
    : loop_(loop),
      post_(loop.poster()),
      store_(store),
      index_(index),
      lost_(std::make_shared<telemetry::Counter>(
          metrics.counter("dkron.notifications_lost_total",
                          "Notifications that were dropped, or given up after failed tries."))),
      node_name_(std::move(node_name)) {
  set(std::move(settings));
}
RunNews::~RunNews() {
  *self_ = nullptr;
  lanes_.wait_idle(kPartingLimit);
  is_given_up_ = true;
}

void RunNews::set(config::Notifications settings) {
  for (const std::string& fault : notify::find_faults(settings))
    log::error("notifications: Invalid template or setting", {{"error", fault}});
  is_silent_ = !notify::has_destinations(settings) && settings.pre_webhook.endpoint.empty();
  settings_ = std::make_shared<const config::Notifications>(std::move(settings));
}

void RunNews::on_begin(std::uint64_t uid, const model::Execution& execution) {
  if (!has_recipient(uid)) return;
  notify::Report report;
  report.news = News::Begin;
  report.execution = execution;
  tell(uid, std::move(report));
}

void RunNews::on_no_leader(std::string why) {
  send_now({.news = News::NoLeader, .at = system_clock().wall(), .text = std::move(why)});
}

void RunNews::send_now(const state::Alert& alert, bool skips_webhook) {
  notify::Report report = report_of(state::event_of(alert));
  report.reporting_node = node_name_;
  report.base_url = notify::base_url_of(*settings_);
  std::vector<notify::Notification> all = notify::tell(*settings_, std::move(report));
  std::erase_if(all, [&](const notify::Notification& one) {
    return skips_webhook && one.destination == settings_->webhook.endpoint;
  });
  send_all(std::move(all), alert.job_name);
}

void RunNews::on_change(const state::NotificationRaised& change) {
  const store::JobDefinition& job = change.event->job();
  if (!is_silent_ || job.metadata().entries().contains(model::kWebhookKey))
    tell(job.uid(), report_of(*change.event));
}

void RunNews::on_change(const state::AttemptFinished& change) {
  if (!change.execution.success || change.is_recovery || change.has_retry) return;
  if (!has_recipient(change.uid)) return;
  notify::Report report;
  report.execution = change.execution;
  report.earlier_failures = change.earlier_failures;
  if (change.last_of != nullptr) report.job = *change.last_of;
  tell(change.uid, std::move(report));
}

bool RunNews::has_recipient(std::uint64_t uid) const {
  return !is_silent_ || index_.flags_of(uid).has_webhook;
}

void RunNews::tell(std::uint64_t uid, notify::Report report) {
  // The job can be deleted before the lane gets to it.
  const std::shared_ptr<const store::Reader> snapshot =
      index_.flags_of(uid).has_delete_after ? store_.snapshot() : nullptr;
  report.base_url = notify::base_url_of(*settings_);
  report.reporting_node = node_name_;
  const std::size_t size_bytes = report.execution.output.size();
  // Until it is known what there is to send.
  const auto errand = std::make_shared<Errand>(
      notify::Notification{std::string(to_string(report.news)), kReadingLane, size_bytes, {}},
      report.execution.job_name, lost_);
  lanes_.try_post(
      kReadingLane,
      [this, errand, uid, snapshot, report = std::move(report), settings = settings_]() mutable {
        const store::Reader& reader = snapshot != nullptr ? *snapshot : store_.reader();
        const Result<bool> is_there = complete(reader, uid, &report);
        if (!is_there)
          log::error("notifier: Could not read the run", {{"error", is_there.error()}});
        errand->is_over = is_there.has_value();
        if (!is_there || !*is_there) return;
        send_all(notify::tell(*settings, std::move(report)), errand->job_name);
      },
      size_bytes);
}

void RunNews::send_all(std::vector<notify::Notification> all, const std::string& job_name) {
  for (notify::Notification& one : all)
    send(std::make_shared<Errand>(std::move(one), job_name, lost_));
}

void RunNews::send(const ErrandPtr& errand) {
  const auto work = [this, errand] {
    const notify::SendResult sent = errand->notification.send(is_given_up_);
    ++errand->tries;
    errand->is_over = sent.has_value();
    if (sent || sent.error().code == ErrorCode::Canceled) return;
    const auto pause =
        pause_after(sent.error(), errand->tries, system_clock().steady() - errand->created_at);
    log::error("notifier: error sending " + errand->notification.what,
               {{"job_name", errand->job_name},
                {"error", sent.error().message},
                {"next_try", pause ? format_duration(*pause) : "none"}});
    if (!pause) {
      errand->is_over = true;
      return lost_->add();
    }
    post_([self = self_, errand, pause] {
      if (*self != nullptr) (*self)->send_later(errand, *pause);
    });
  };
  lanes_.try_post(errand->notification.destination, work, errand->notification.size_bytes);
}

void RunNews::send_later(const ErrandPtr& errand, Duration pause) {
  const std::size_t size_bytes = errand->notification.size_bytes;
  if (timers_.size() >= kWaitingLimit || waiting_bytes_ + size_bytes > kWaitingBytes) return;
  waiting_bytes_ += size_bytes;
  const std::uint64_t id = ++last_timer_;
  timers_[id] = loop_.make_timer();
  timers_[id]->start(pause, [this, id, errand, size_bytes] {
    const auto timer = timers_.extract(id);
    waiting_bytes_ -= size_bytes;
    send(errand);
  });
}

}  // namespace dkron::leader
