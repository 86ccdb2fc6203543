#include "core/runner/deadlines/review.h"

#include <algorithm>
#include <utility>

#include "core/state/access/teams.h"
#include "core/state/alerts/alert_rows.h"
#include "core/state/deadlines/deadline_rows.h"
#include "core/state/history/run_index.h"
#include "core/state/machine.h"
#include "core/state/owed/owed_rows.h"
#include "core/state/views.h"
#include "domain/model/jobs/finish_by.h"
#include "domain/model/rows.h"

namespace dkron::runner {
namespace {

std::vector<std::string> name_critical_path(const TimeForecast& forecast, state::StepId id) {
  constexpr std::size_t kEnds = DeadlineView::kPathLimit / 2;
  const std::vector<state::StepId> path = critical_path(forecast.steps, id);
  std::vector<std::string> names;
  for (std::size_t i = 0; i < path.size(); ++i) {
    if (i < kEnds || i + kEnds >= path.size()) {
      names.push_back(forecast.graph()[path[i]].job());
    } else if (i == kEnds) {
      names.emplace_back("...");
    }
  }
  return names;
}

void set_finished(Instant end, DeadlineView* view) {
  view->finished_at = end;
  view->status = end <= view->finish_by ? DeadlineView::Status::Met : DeadlineView::Status::Late;
  if (end > view->finish_by) view->cause = "it finished late";
}

// For a deadline without a recorded success.
Result<void> add_forecast(const TimeForecast& forecast, Instant now, DeadlineView* view) {
  using Status = DeadlineView::Status;
  const bool has_passed = now >= view->finish_by;
  const auto id = forecast.graph().find(view->job);
  if (!id || forecast.steps[*id].fate == StepForecast::Fate::NotNeeded) {
    // A step above may still fail, and make this one necessary.
    if (!id || has_passed || (forecast.pipeline && forecast.steps[*id].is_final))
      view->status = Status::NotNeeded;
    return {};
  }
  view->root_run = forecast.root_run;
  view->awaits_needs = forecast.awaits_needs;
  view->is_lost_in_gap = forecast.is_lost_in_gap;
  view->has_pipeline_run = forecast.pipeline.has_value();
  DK_ASSIGN(const auto row,
            forecast.pipeline ? forecast.pipeline->step(*id) : store::PipelineStep());
  if (row.outcome() == store::RunSummary::SUCCESS) {
    // A mark has no time of its own, but the leader sees it before it decides the deadline.
    set_finished(row.marked_by().empty() ? model::get_time(row.finished_at())
                                         : std::min(now, view->finish_by),
                 view);
    return {};
  }
  const StepForecast& step = forecast.steps[*id];
  view->expected_end = step.expected_end();
  view->critical_path = name_critical_path(forecast, *id);
  view->needs_help = step.is_final || step.fate != StepForecast::Fate::Succeeds;
  view->is_stopped = view->needs_help && forecast.steps[step.culprit].is_final;
  if (!has_passed && !view->needs_help && step.end <= view->finish_by) return {};
  view->status = has_passed ? Status::Missed : Status::AtRisk;
  view->cause = forecast.steps[step.culprit].cause;
  if (!view->cause.empty()) {
    view->culprit = forecast.graph()[step.culprit].job();
    view->was_culprit_held = forecast.steps[step.culprit].was_held;
    view->needed_job = forecast.steps[step.culprit].needed_job;
  } else if (view->needs_help) {
    view->cause = "a backfill has left it out";
  } else {
    view->cause = has_passed ? "it has not finished" : "recent runs took longer than the time left";
  }
  return {};
}

class DeadlineReviewer {
 public:
  DeadlineReviewer(Forecaster& forecaster, const state::FoundJob& job, store::JobDeadlines row,
                   const ReviewOptions& options)
      : forecaster_(forecaster), job_(job), options_(options), row_(std::move(row)) {}

  Result<DeadlineReview> run() {
    const std::string before = row_.SerializeAsString();
    DK_TRY(move_cursor());
    if (now_ < options_.settles_at) {
      DK_ASSIGN(const auto recoveries, state::read_recoveries(forecaster_.reader()));
      is_recovering_ = !recoveries.list().empty() &&
                       now_ - model::get_time(recoveries.list().rbegin()->at()) < hours(1);
    }
    DK_TRY(update_roots());
    const std::vector<store::Deadline> open(row_.open().begin(), row_.open().end());
    row_.clear_open();
    DK_TRY(review_last());
    for (const store::Deadline& deadline : open) {
      if (is_valid(deadline)) DK_TRY(review(deadline));
    }
    DK_TRY(open_due_times());
    DK_TRY(drop_dismissed_miss());
    if (last_) review_.views.insert(review_.views.begin(), *last_);
    review_.has_open = !row_.open().empty() || !row_.foreseen().empty();
    if (row_.SerializeAsString() != before ||
        state::deadline_status_of(row_) != job_.state.deadline_status())
      review_.command = make_command();
    return std::move(review_);
  }

 private:
  using Status = DeadlineView::Status;
  using RootTime = std::pair<Instant, std::uint64_t>;

  bool is_ahead(std::int64_t time) const {
    return Instant::from_unix_nanos(time) - now_ > state::kClockBack;
  }

  bool is_valid(const store::Deadline& deadline) const {
    return !is_ahead(deadline.scheduled_at()) &&
           (roots_->contains(deadline.root_uid()) || job_.definition.on_parent() != "failure");
  }

  void expect_event(Instant time) {
    if (review_.next_event.is_zero() || time < review_.next_event) review_.next_event = time;
  }

  // Returns from where a wrong clock has left it, and skips what passed before a restore.
  Result<void> move_cursor() {
    if (is_ahead(row_.cursor())) row_.set_cursor(state::index_time(now_));
    DK_ASSIGN(const auto restore, state::read_restore(forecaster_.reader()));
    const Instant restored_at = model::get_time(restore.decided_until());
    if (restored_at.is_zero() || is_ahead(state::index_time(restored_at))) return {};
    restored_at_ = restored_at;
    DK_ASSIGN(const auto setting, model::FinishBy::parse(job_.definition.finish_by()));
    row_.set_cursor(
        std::max(row_.cursor(), state::index_time(restored_at - setting.longest_span())));
    return {};
  }

  Result<void> update_roots() {
    DK_ASSIGN(roots_, forecaster_.roots_of(job_.state.uid()));
    std::map<std::uint64_t, std::int64_t> known;
    for (const auto& root : row_.roots()) known[root.uid()] = root.since();
    row_.clear_roots();
    for (const std::uint64_t uid : *roots_) {
      auto* root = row_.add_roots();
      root->set_uid(uid);
      if (known.empty()) continue;
      const bool is_known = known.contains(uid) && !is_ahead(known.at(uid));
      root->set_since(is_known ? known.at(uid) : state::index_time(now_));
    }
    return {};
  }

  Result<DeadlineView> locate(const store::Deadline& deadline) {
    if (!roots_->contains(deadline.root_uid())) {
      return DeadlineView{job_.state.name(), job_.state.name(), TimeZone::utc(),
                          Instant::from_unix_nanos(deadline.scheduled_at()),
                          Instant::from_unix_nanos(deadline.finish_by())};
    }
    return locate_deadline(forecaster_, job_.definition, deadline.root_uid(),
                           Instant::from_unix_nanos(deadline.scheduled_at()));
  }

  Result<void> assess(const store::Deadline& deadline, DeadlineView* view) {
    DK_ASSIGN(const std::int64_t end,
              deadline.finished_at() != 0
                  ? deadline.finished_at()
                  : state::find_deadline_success(forecaster_.reader(), job_.state.uid(),
                                                 deadline.scheduled_at()));
    if (end != 0) {
      set_finished(Instant::from_unix_nanos(end), view);
      return {};
    }
    // An edit has moved the job below another root. The deadline stays, without a forecast.
    if (!roots_->contains(deadline.root_uid())) {
      if (deadline.is_at_risk()) view->status = Status::AtRisk;
      if (now_ >= view->finish_by) view->status = Status::Missed;
      if (view->is_in_danger()) view->cause = "it has not succeeded, and its pipeline was changed";
      return {};
    }
    DK_ASSIGN(const auto* forecast, forecaster_.forecast(deadline.root_uid(), view->scheduled_at));
    return add_forecast(*forecast, now_, view);
  }

  // A missed deadline needs attention until the work is done or dismissed.
  Result<void> review_last() {
    if (!is_valid(row_.last())) row_.clear_last();
    if (!row_.has_last()) return {};
    DK_ASSIGN(auto view, locate(row_.last()));
    view.finish_by = Instant::from_unix_nanos(row_.last().finish_by());
    DK_TRY(assess(row_.last(), &view));
    const bool is_marked_late =
        state::is_last_unfinished(row_) && view.finished_at == view.finish_by;
    if (is_marked_late) set_finished(now_, &view);
    decide(row_.last(), view);
    return {};
  }

  Result<void> drop_dismissed_miss() {
    if (!state::is_last_unfinished(row_)) return {};
    DK_ASSIGN(const bool is_dismissed,
              state::was_dismissed(forecaster_.reader(), row_.last().root_uid(),
                                   row_.last().scheduled_at()));
    if (!is_dismissed) return {};
    row_.clear_last();
    last_.reset();
    return {};
  }

  void decide(store::Deadline deadline, const DeadlineView& view) {
    if (deadline.scheduled_at() < row_.last().scheduled_at()) return;
    row_.clear_last();
    last_.reset();
    if (view.status == Status::NotNeeded) return;
    deadline.set_finished_at(state::index_time(view.finished_at));
    *row_.mutable_last() = std::move(deadline);
    last_ = view;
  }

  // An incident needs a record of it, because the job may already have finished, or a later time.
  void report_miss(store::Deadline deadline, DeadlineView view) {
    deadline.set_finished_at(state::index_time(view.finished_at));
    missed_.push_back(std::move(view));
    *row_.mutable_reported_miss() = std::move(deadline);
    row_.set_miss_reported_at(state::index_time(now_));
  }

  Result<void> review(store::Deadline deadline) {
    DK_ASSIGN(auto view, locate(deadline));
    if (view.finish_by <= restored_at_) return {};
    deadline.set_finish_by(state::index_time(view.finish_by));
    DK_TRY(assess(deadline, &view));
    // Only a run in progress, or one that a recovery has lost, can have succeeded unnoticed.
    const bool may_have_ended =
        is_recovering_ || (!view.needs_help && job_.state.open_groups() > 0);
    const Instant verdict_at = may_have_ended
                                   ? std::max(view.finish_by + kResultGrace, options_.settles_at)
                                   : view.finish_by;
    if (view.status >= Status::Late || now_ >= verdict_at) {
      decide(deadline, view);
      if (view.status <= Status::Late) report_miss(std::move(deadline), std::move(view));
      return {};
    }
    expect_event(verdict_at);
    // Just after an election, a step may look slow only because its result has yet to arrive.
    if (view.status == Status::AtRisk && (is_recovering_ || !view.needs_help) &&
        now_ < options_.settles_at) {
      expect_event(options_.settles_at);
    } else if (view.status != Status::Missed) {
      deadline.set_is_at_risk(view.status == Status::AtRisk);
    }
    if (deadline.is_at_risk() && !deadline.was_warned()) {
      deadline.set_was_warned(true);
      warned_.push_back(view);
    }
    *row_.add_open() = std::move(deadline);
    review_.views.push_back(std::move(view));
    return {};
  }

  // The first `times_limit` of them are complete.
  Result<std::vector<RootTime>> list_times() {
    const state::JobFacts own = state::facts_of(job_.definition, job_.state);
    std::vector<RootTime> times;
    for (const auto& root : row_.roots()) {
      Instant after = Instant::from_unix_nanos(std::max(row_.cursor(), root.since()));
      if (own.starts_at && *own.starts_at > after) after = *own.starts_at - nanoseconds(1);
      DK_ASSIGN(const auto* schedule, forecaster_.schedule_of(root.uid()));
      DK_ASSIGN(const auto listed, schedule->list_times(after, now_, options_.times_limit + 1));
      for (const Instant time : listed) {
        if (state::index_time(time) < state::kLastIndexTime - 1 &&
            time <= own.expires_at.value_or(time))
          times.emplace_back(time, root.uid());
      }
    }
    std::ranges::sort(times);
    return times;
  }

  Result<void> open_due_times() {
    if (row_.open_size() >= state::kOpenDeadlinesLimit) return {};
    DK_ASSIGN(const auto times, list_times());
    row_.clear_next_finish_by();
    row_.clear_next_scheduled_at();
    const std::vector<store::Deadline> foreseen(row_.foreseen().begin(), row_.foreseen().end());
    row_.clear_foreseen();
    std::size_t taken = 0;
    for (const auto& [time, root_uid] : times) {
      store::Deadline deadline;
      deadline.set_root_uid(root_uid);
      deadline.set_scheduled_at(state::index_time(time));
      for (const store::Deadline& known : foreseen) {
        if (known.root_uid() == root_uid && known.scheduled_at() == deadline.scheduled_at())
          deadline = known;
      }
      if (time > now_) {
        DK_TRY(review_upcoming(std::move(deadline)));
        continue;
      }
      // The cursor cannot stop between two roots that have the same time.
      if (deadline.scheduled_at() != row_.cursor()) {
        const bool is_full = row_.open_size() >= state::kOpenDeadlinesLimit;
        if (is_full || taken >= options_.times_limit || (taken > 0 && forecaster_.is_exhausted())) {
          if (!is_full) expect_event(now_);
          for (const store::Deadline& known : foreseen) {
            if (known.scheduled_at() > row_.cursor()) *row_.add_foreseen() = known;
          }
          break;
        }
      }
      ++taken;
      row_.set_cursor(deadline.scheduled_at());
      DK_TRY(review(std::move(deadline)));
    }
    return {};
  }

  // For the next time of each root, in order. Only what needs somebody's help is a risk this early.
  Result<void> review_upcoming(store::Deadline next) {
    DK_ASSIGN(auto view, locate(next));
    const bool is_first = row_.next_scheduled_at() == 0;
    if (is_first) {
      expect_event(view.scheduled_at);
      row_.set_next_finish_by(state::index_time(view.finish_by));
      row_.set_next_scheduled_at(next.scheduled_at());
    }
    const bool is_listed = is_first && options_.includes_next;
    DK_ASSIGN(const bool may_warn, may_warn_early(next));
    if (!may_warn && !is_listed) return {};
    DK_TRY(assess(next, &view));
    if (!may_warn || view.status != Status::AtRisk || !view.needs_help) {
      view.status = Status::Upcoming;
      if (is_listed) review_.views.push_back(std::move(view));
      return {};
    }
    if (!next.was_warned()) warned_.push_back(view);
    next.set_finish_by(state::index_time(view.finish_by));
    next.set_is_at_risk(true);
    next.set_was_warned(true);
    *row_.add_foreseen() = std::move(next);
    review_.views.push_back(std::move(view));
    return {};
  }

  Result<bool> may_warn_early(const store::Deadline& next) {
    if (next.was_warned()) return true;
    // Otherwise a hold would warn about tomorrow at the moment that tonight's time arrives.
    if (std::ranges::any_of(row_.open(), &store::Deadline::is_at_risk)) return false;
    if (is_recovering_) {
      expect_event(options_.settles_at);
      return false;
    }
    // After the clock has gone back, a time that is ahead can already have its outcome.
    DK_ASSIGN(const auto* root, forecaster_.find_job(next.root_uid()));
    return next.scheduled_at() > state::index_time(model::get_time(root->state.last_instant()));
  }

  // The owners of the job can send its messages anywhere. A report describes its last view.
  store::UpdateDeadlinesCommand::Report report_to_owners(std::vector<DeadlineView> views) const {
    const auto is_shown = [this](const std::string& other) {
      return state::may_owners_read(forecaster_.reader(), job_.state.name(), other).value_or(false);
    };
    hide_jobs(is_shown, &views.back());
    return make_report(views);
  }

  store::UpdateDeadlinesCommand make_command() const {
    store::UpdateDeadlinesCommand command;
    command.set_uid(job_.state.uid());
    command.set_job_revision(job_.definition.revision());
    command.set_now(state::index_time(now_));
    *command.mutable_deadlines() = row_;
    for (const auto* views : {&missed_, &warned_}) {
      if (!views->empty()) *command.add_reports() = report_to_owners(*views);
      for (const DeadlineView& view : *views) {
        if (view.finished_at.is_zero()) command.add_unfinished(view.scheduled_at.unix_nanos());
      }
    }
    return command;
  }

  Forecaster& forecaster_;
  const state::FoundJob& job_;
  const ReviewOptions options_;
  const Instant now_ = forecaster_.now();
  store::JobDeadlines row_;
  const Forecaster::Roots* roots_ = nullptr;
  Instant restored_at_;
  bool is_recovering_ = false;  // Nodes may still report runs that the state lacks.
  std::optional<DeadlineView> last_;
  std::vector<DeadlineView> missed_;  // These two are new, and must be reported.
  std::vector<DeadlineView> warned_;
  DeadlineReview review_;
};

}  // namespace

Result<DeadlineReview> review_deadlines(Forecaster& forecaster, std::uint64_t uid,
                                        const ReviewOptions& options) {
  DK_ASSIGN(auto row, state::find_deadlines(forecaster.reader(), uid));
  DK_ASSIGN(const auto* job, forecaster.find_job(uid));
  if (!row || job == nullptr) return DeadlineReview();
  return DeadlineReviewer(forecaster, *job, std::move(*row), options).run();
}

Result<DeadlineView> locate_deadline(Forecaster& forecaster, const store::JobDefinition& job,
                                     std::uint64_t root_uid, Instant scheduled_at) {
  DK_ASSIGN(const auto setting, model::FinishBy::parse(job.finish_by()));
  DK_ASSIGN(const auto* root, forecaster.schedule_of(root_uid));
  const cron::Schedule& schedule = root->schedule();
  const TimeZone zone = job.timezone().empty()
                            ? schedule.zone()
                            : TimeZone::load(job.timezone()).value_or(schedule.zone());
  const bool has_jitter = schedule.kind() == cron::Schedule::Kind::Fields;
  return DeadlineView{
      job.name(), root->job().name, zone, scheduled_at,
      setting.deadline_of(scheduled_at, zone, has_jitter ? schedule.delay() : Duration(0))};
}

}  // namespace dkron::runner
