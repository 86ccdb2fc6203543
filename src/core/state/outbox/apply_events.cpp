// Which changes are notified. Plain successes and starts are not: the leader sends those itself.
#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

#include "core/state/outbox/events.h"
#include "core/state/outbox/rules.h"
#include "core/state/reasons.h"
#include "core/state/views.h"
#include "domain/model/rows.h"

namespace dkron::state {
namespace {

using model::News;

bool has_alert_processor(const model::Job& job) {
  return std::ranges::any_of(job.processors,
                             [](const auto& one) { return is_alert_processor(one.first); });
}

class EventCollector {
 public:
  explicit EventCollector(Txn& txn) : txn_(txn) {}

  Result<void> collect(const AttemptOpened& change) {
    const model::Job& job = *change.job;
    if (job.late_after == Duration(0) || change.attempt > 1 || change.scheduled_at.is_zero() ||
        change.is_repetition)
      return {};
    const Duration lag =
        std::max(change.admitted_at, Instant::from_unix_nanos(change.group)) - change.scheduled_at;
    return lag > job.late_after ? add(job.uid, late_event(change, lag)) : Result<void>();
  }
  Result<void> collect(const RunTooLong& change) { return add(change.uid, event_of(change)); }
  Result<void> collect(const JobAutoDisabled& change) { return add(change.uid, event_of(change)); }
  Result<void> collect(const SuccessOverdue& change) { return add(change.uid, event_of(change)); }

  Result<void> collect(const Alert& alert) {
    DK_ASSIGN(const auto found, job_of(alert));
    if (!found) {
      if (alert.uid == 0) events_.push_back(event_of(alert));
      return {};
    }
    const model::Job& job = found->parsed->job;
    const bool is_failure = alert.news == News::Missed &&
                            (wants(job, News::Failure) || wants(job, News::PipelineFailed));
    if (is_failure || alert.news == News::Overflow || wants(job, alert.news))
      add_wanted(*found, event_of(alert));
    return {};
  }

  Result<void> collect(const InstantsSkipped& change) {
    if (change.first.is_zero() || !has_trait(change.reason, kNotifies)) return {};
    DK_ASSIGN(const auto found, txn_.find_runnable_job(change.uid));
    if (!found) return {};
    const model::Job& job = found->parsed->job;
    // A missed root has no pipeline run that could fail.
    const bool stops_pipeline = wants(job, News::PipelineFailed) && !is_superseded(change.reason);
    if (stops_pipeline || wants(job, News::Missed)) {
      add_wanted(*found, event_of(change));
    } else if (change.reason == store::LedgerRow::UNKNOWN_TIMEZONE) {
      // The job never runs again, so its default notifications apply too.
      add(*found, event_of(change)).set_news(std::string(to_string(News::Failure)));
    }
    return {};
  }

  // Takes the outputs, which no subscriber needs, out of the change.
  Result<void> collect(AttemptFinished& change) {
    if (change.execution.success && !change.is_recovery && !change.is_too_short) return {};
    model::Execution run = change.execution;
    change.execution.alert_output.reset();
    if (change.last_of == nullptr) std::string().swap(change.execution.output);
    if (change.was_told && run.lost && run.canceled_by.empty()) return {};
    DK_ASSIGN(const auto job, job_of(change));
    if (!job) return {};
    if (run.alert_output != nullptr && !run.success && has_alert_processor(job->parsed->job)) {
      store::NotificationEvent& event = add(*job, event_of(News::Failure, run));
      // It is empty unless another processor has replaced the output.
      if (!run.alert_output->empty()) event.set_output(*run.alert_output);
      event.set_is_for_processors(true);
    }
    if (change.has_retry) return {};
    if (run.output.empty()) DK_TRY(read_output(txn_.batch(), change.uid, &run));
    add_result(*job, change, std::move(run));
    return {};
  }

  std::vector<store::NotificationEvent>& events() { return events_; }

 private:
  Result<std::optional<RunnableJob>> job_of(const AttemptFinished& change) {
    if (change.last_of == nullptr) return txn_.find_runnable_job(change.uid);
    const model::Job& deleted = *change.last_of;
    return RunnableJob{std::make_shared<const DefinitionCache::Entry>(
                           DefinitionCache::Entry{{}, model::to_definition(deleted), deleted}),
                       model::to_restored(deleted)};
  }

  // The run that an alert is about may have deleted its ephemeral job.
  Result<std::optional<RunnableJob>> job_of(const Alert& alert) {
    DK_ASSIGN(auto found, txn_.find_runnable_job(alert.uid));
    if (found) return found;
    for (const Change& change : txn_.changes()) {
      const auto* end = std::get_if<AttemptFinished>(&change);
      if (end != nullptr && end->uid == alert.uid && end->last_of != nullptr) return job_of(*end);
    }
    return std::nullopt;
  }

  void add_result(const RunnableJob& found, const AttemptFinished& change, model::Execution run) {
    const model::Job& job = found.parsed->job;
    if (change.is_too_short) {
      add(found, event_of(News::TooShort, run))
          .set_output("The run succeeded after only " +
                      format_duration(run.finished_at - run.started_at) + "; at least " +
                      format_duration(job.too_short_under) + " was expected.\n" + run.output);
    }
    if (run.success && !change.is_recovery) return;
    // A job without children has no pipeline runs, so its own result stands for theirs.
    const bool is_pipeline =
        found.state.dependent_jobs().empty() &&
        wants(job, run.success ? News::PipelineRecovered : News::PipelineFailed);
    // It is a plain success for a job that does not ask for recoveries, but still ends an alert.
    const bool is_plain = (!is_pipeline && !wants(job, News::Recovery)) ||
                          is_below_threshold(job, run, change.earlier_failures);
    const News news = !run.success ? News::Failure : is_plain ? News::Success : News::Recovery;
    store::NotificationEvent& event = add(found, event_of(news, std::move(run)));
    event.set_earlier_failures(change.earlier_failures);
    if (is_pipeline && news != News::Success) event.mutable_job()->add_notify_on(event.news());
  }

  store::NotificationEvent& add(const RunnableJob& job, store::NotificationEvent event) {
    attach_job(job.parsed->definition, &event);
    event.set_job_status(job.state.status());
    return events_.emplace_back(std::move(event));
  }
  Result<void> add(std::uint64_t uid, store::NotificationEvent event) {
    DK_ASSIGN(const auto job, txn_.find_runnable_job(uid));
    if (job) add(*job, std::move(event));
    return {};
  }
  // For an event that is sent even if notify_on does not name it.
  void add_wanted(const RunnableJob& job, store::NotificationEvent event) {
    store::NotificationEvent& added = add(job, std::move(event));
    added.mutable_job()->add_notify_on(added.news());
  }

  Txn& txn_;
  std::vector<store::NotificationEvent> events_;
};

}  // namespace

Result<void> raise_notifications(Txn& txn, std::size_t first) {
  DK_ASSERT(first <= txn.changes().size());
  EventCollector collector(txn);
  const auto collect = [&collector](auto& change) -> Result<void> {
    if constexpr (requires { collector.collect(change); }) {
      return collector.collect(change);
    } else {
      return {};
    }
  };
  for (std::size_t i = first; i < txn.changes().size(); ++i)
    DK_TRY(std::visit(collect, txn.changes()[i]));
  for (store::NotificationEvent& event : collector.events())
    DK_TRY(queue_notification(txn, std::move(event)));
  return {};
}

}  // namespace dkron::state
