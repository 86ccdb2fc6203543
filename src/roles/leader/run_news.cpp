#include "roles/leader/run_news.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include "core/state/views.h"
#include "lib/base/clock.h"
#include "lib/base/log.h"
#include "lib/base/random.h"
#include "lib/base/try.h"

namespace dkron::leader {

using model::News;

namespace {

// Reads what is told.
constexpr const char* kReadingLane = "store";

// Adds what the store has of the job and its run. False: the job was deleted.
Result<bool> complete(const store::Reader& reader, std::uint64_t uid, notify::Report* report) {
  DK_ASSIGN(auto job, state::find_job(reader, uid));
  if (!job) return false;
  report->job = std::move(*job);
  if (report->execution.finished_at.is_zero()) return true;
  DK_TRY(state::read_output(reader, uid, &report->execution));
  DK_ASSIGN(auto all, state::list_executions(reader, report->job, UINT32_MAX));
  const model::Execution* previous = nullptr;
  for (model::Execution& e : all) {
    const bool is_earlier =
        e.group < report->execution.group && !e.finished_at.is_zero() && !e.is_backfill;
    if (is_earlier && (previous == nullptr || std::tie(e.group, e.finished_at) >
                                                  std::tie(previous->group, previous->finished_at)))
      previous = &e;
    if (e.group == report->execution.group) report->group.push_back(std::move(e));
  }
  report->follows_failure =
      previous != nullptr ? !previous->success : report->news == News::Recovery;
  return true;
}

// Whether an instant without a run is a surprise: not when the job itself says so, nor when the run
// waits for its turn, nor when it is told as a failure.
bool is_missed(store::LedgerRow::Reason reason) {
  switch (reason) {
    case store::LedgerRow::CONCURRENCY:
    case store::LedgerRow::ACTIVE_RUNS:
    case store::LedgerRow::OUTSIDE_WINDOW:
    case store::LedgerRow::SUPERSEDED:
    case store::LedgerRow::POLICY_SKIP:
    case store::LedgerRow::OVERLOAD:
    case store::LedgerRow::EDITED:
    case store::LedgerRow::UNKNOWN_TIMEZONE:
    case store::LedgerRow::PARENT_LOST:
    case store::LedgerRow::FAILOVER:
    case store::LedgerRow::RESTORED: return true;
    default: return false;
  }
}

bool is_silent(const config::Notifications& settings) {
  return settings.mail_host.empty() && settings.webhook.endpoint.empty() &&
         settings.pre_webhook.endpoint.empty() && settings.cronitor_endpoint.empty();
}

// The pause after `tries` failed tries of a notification of this age. Nullopt: it is given up.
std::optional<Duration> pause_after(const notify::SendError& error, std::size_t tries,
                                    Duration age) {
  const auto& pauses = RunNews::kPauses;
  if (error.code != ErrorCode::Unavailable && error.code != ErrorCode::OutcomeUnknown)
    return std::nullopt;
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
  is_silent_ = is_silent(settings);
  settings_ = std::make_shared<const config::Notifications>(std::move(settings));
}

void RunNews::on_begin(std::uint64_t uid, const model::Execution& execution) {
  tell(uid, News::Begin, execution);
}

void RunNews::on_no_leader(std::string why) {
  notify::Report report;
  report.news = News::NoLeader;
  report.reporting_node = node_name_;
  report.execution.output = std::move(why);
  send_all(notify::tell(*settings_, std::move(report)), "");
}

void RunNews::on_change(const state::AttemptOpened& change) {
  const model::Job& job = *change.job;
  if (change.attempt > 1 || change.scheduled_at.is_zero() || change.is_repetition ||
      !wants(job, News::Late))
    return;
  const Duration lag =
      std::max(change.admitted_at, Instant::from_unix_nanos(change.group)) - change.scheduled_at;
  if (lag <= job.late_after) return;
  model::Execution run;
  run.job_name = job.name;
  run.node_name = change.node;
  run.group = change.group;
  run.scheduled_at = change.scheduled_at;
  run.output = "The run was scheduled for " + format_rfc3339(change.scheduled_at) +
               " and was launched " + format_duration(lag) + " late.";
  tell(job.uid, News::Late, std::move(run));
}

void RunNews::on_change(const state::RunTooLong& change) {
  model::Execution run = change.execution;
  run.output = "The run was launched at " + format_rfc3339(Instant::from_unix_nanos(run.group)) +
               " and is still running.";
  tell(change.uid, News::TooLong, std::move(run));
}

void RunNews::on_change(const state::InstantsSkipped& change) {
  if (change.first.is_zero() || !is_missed(change.reason) || !has_recipient(change.uid)) return;
  model::Execution run;
  run.job_name = change.job_name;
  run.scheduled_at = change.first;
  const std::string reason(state::reason_name(change.reason));
  run.output = std::string(state::may_have_run(change.reason) ? "It is unknown whether a" : "No") +
               " run was launched for the scheduled " +
               (change.last == change.first ? "time " : "times ") + format_rfc3339(change.first);
  if (change.last != change.first) {
    run.output += " through " + format_rfc3339(change.last) + " (" + std::to_string(change.count) +
                  " in all)";
  }
  run.output += ": " + reason + ".";
  if (change.reason == store::LedgerRow::PARENT_LOST)
    run.output = "No run was launched: its parent succeeded after it had been recorded as lost.";
  notify::Report report;
  report.reason = reason;
  tell(change.uid, News::Missed, std::move(run), std::move(report));
}

void RunNews::on_change(const state::JobAutoDisabled& change) {
  model::Execution run;
  run.job_name = change.job_name;
  run.started_at = change.at;
  run.output = "The job was disabled because " + change.reason +
               ". To schedule it again, run `dkron job enable " + change.job_name + "`.";
  notify::Report report;
  report.reason = change.reason;
  tell(change.uid, News::Disabled, std::move(run), std::move(report));
}

void RunNews::on_change(const state::SuccessOverdue& change) {
  model::Execution run;
  run.job_name = change.job_name;
  run.started_at = change.deadline;
  run.output = "The job has not succeeded within " + format_duration(change.within) + ". " +
               (change.last_success.is_zero()
                    ? "It has no successful run."
                    : "Its last success was at " +
                          format_rfc3339(change.last_success.floor_seconds()) + ".");
  tell(change.uid, News::NoSuccess, std::move(run));
}

void RunNews::on_change(const state::AttemptFinished& change) {
  const model::Execution& run = change.execution;
  const bool is_lost_again = change.was_told && run.lost && run.canceled_by.empty();
  if (change.has_retry || is_lost_again || !has_recipient(change.uid)) return;
  const News news = !change.execution.success ? News::Failure
                    : change.is_recovery      ? News::Recovery
                                              : News::Success;
  notify::Report report;
  report.earlier_failures = change.earlier_failures;
  if (change.last_of != nullptr) {
    report.job = *change.last_of;
    report.group = {change.execution};
  }
  tell(change.uid, news, change.execution, std::move(report));
}

bool RunNews::has_recipient(std::uint64_t uid) const {
  state::JobSummary job;
  return !is_silent_ || (index_.find(uid, &job) && job.has_webhook);
}

void RunNews::tell(std::uint64_t uid, News news, model::Execution execution,
                   notify::Report report) {
  if (!has_recipient(uid)) return;
  state::JobSummary job;
  index_.find(uid, &job);
  // The job can be deleted before the lane gets to it.
  const std::shared_ptr<const store::Reader> snapshot =
      job.has_delete_after ? store_.snapshot() : nullptr;
  report.news = news;
  report.execution = std::move(execution);
  report.reporting_node = node_name_;
  const std::size_t size_bytes = report.execution.output.size();
  // Until it is known what there is to send.
  const auto errand = std::make_shared<Errand>(
      notify::Notification{std::string(to_string(news)), kReadingLane, size_bytes, {}},
      report.execution.job_name, lost_);
  lanes_.try_post(
      kReadingLane,
      [this, errand, uid, snapshot, report = std::move(report), settings = settings_]() mutable {
        const store::Reader& reader = snapshot != nullptr ? *snapshot : store_.reader();
        const Result<bool> is_there =
            report.job.uid != 0 ? Result<bool>(true) : complete(reader, uid, &report);
        if (!is_there)
          log::error("notifier: Could not read the run", {{"error", is_there.error()}});
        errand->is_over = is_there.has_value();
        if (!is_there || !*is_there) return;
        // Without its time zone the job never runs again, so its default notifications apply too.
        if (report.reason == state::reason_name(store::LedgerRow::UNKNOWN_TIMEZONE) &&
            !wants(report.job, News::Missed))
          report.news = News::Failure;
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
