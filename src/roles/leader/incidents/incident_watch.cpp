#include "roles/leader/incidents/incident_watch.h"

#include <algorithm>
#include <utility>

#include "core/state/secrets/secret_rows.h"
#include "lib/base/log.h"

namespace dkron::leader {
namespace {

// Reviews take at most a fifth of one worker's time.
constexpr int kRestPerReview = 4;
constexpr Duration kLongestReviewRest = seconds(20);

// It continues after the last one that it took, so that jobs which keep changing starve no others.
void take_jobs(std::size_t limit, std::set<std::uint64_t>* from, std::uint64_t* last,
               std::vector<std::uint64_t>* to) {
  while (!from->empty() && to->size() < limit) {
    const auto next = from->upper_bound(*last);
    *last = from->extract(next == from->end() ? from->begin() : next).value();
    to->push_back(*last);
  }
}

}  // namespace

void IncidentWatch::start() {
  started_at_ = services_.clock.steady();
  is_failing_ = false;
  is_behind_ = !router_()->stored().empty();
  term_.begin();
  on_change(state::StateReplaced{});
}

void IncidentWatch::stop() {
  term_.end();
  progress_.reset();
}

void IncidentWatch::on_change(const state::StateReplaced&) {
  if (!term_.is_active()) return;
  term_.begin();
  progress_.reset();
  review_after(kInterval);
}

void IncidentWatch::on_change(const state::JobChanged& change) {
  if (progress_ == nullptr) return;
  const std::uint64_t uid = change.summary.uid;
  if (jobs_.may_have_any(change.summary)) {
    progress_->troubled.insert(uid);
  } else if (progress_->troubled.erase(uid) == 0) {
    return;
  }
  progress_->changed.insert(uid);
}

void IncidentWatch::on_change(const state::JobDeleted& change) {
  if (progress_ != nullptr && progress_->troubled.erase(change.uid) > 0)
    progress_->changed.insert(change.uid);
}

void IncidentWatch::on_change(const state::AttemptFinished& change) {
  if (change.last_of != nullptr && !change.last_of->finish_by.empty())
    deleted_misses_.add_deletion(change.uid, change.last_of);
}

// A job that has already finished shows no trouble for the deadline that it has missed.
void IncidentWatch::on_change(const state::Alert& alert) {
  if (alert.news != model::News::DeadlineMissed || !term_.is_active() || is_resting_) return;
  deleted_misses_.add_miss(alert, services_.clock.steady());
  if (progress_ != nullptr) progress_->changed.insert(alert.uid);
}

void IncidentWatch::on_change(const state::SecretChanged& change) {
  if (is_resting_ && state::is_destination_secret(change.name)) review_after(Duration(0));
}

void IncidentWatch::review_after(Duration delay) {
  is_resting_ = false;
  term_.after(delay, [this] { review(); });
}

void IncidentWatch::follow_jobs() {
  progress_ = std::make_unique<Progress>(Progress{std::make_shared<IncidentReview>(jobs_)});
  services_.index.visit_notable(Instant(), [this](const state::JobSummary& job) {
    if (jobs_.may_have_any(job)) progress_->troubled.insert(job.uid);
  });
  read_all_again();
}

void IncidentWatch::read_all_again() {
  progress_->unread.insert(progress_->troubled.begin(), progress_->troubled.end());
  services_.index.visit([this](const state::JobSummary& job) {
    if (job.has_finish_by) progress_->unread.insert(job.uid);
  });
}

void IncidentWatch::review() {
  const Duration now = services_.clock.steady();
  IncidentReview::Request request{now,       services_.clock.wall(),   now - started_at_, router_(),
                                  findings_, deleted_misses_.list(now)};
  if (request.router->stored().empty() && progress_ == nullptr) {
    is_resting_ = true;
    return;
  }
  if (services_.index.is_loading()) return review_after(kInterval);
  if (progress_ == nullptr) follow_jobs();
  Progress& progress = *progress_;
  if (now >= progress.reread_at && progress.changed.size() < kJobsPerReview) {
    progress.changed.insert(progress.troubled.begin(), progress.troubled.end());
    progress.reread_at = now + kRereadInterval + milliseconds(progress.troubled.size() * 10);
  }
  take_jobs(kJobsPerReview, &progress.unread, &progress.last_taken, &request.changed_jobs);
  take_jobs(kJobsPerReview, &progress.changed, &progress.last_taken, &request.changed_jobs);
  std::ranges::sort(request.changed_jobs);
  request.changed_jobs.erase(std::ranges::unique(request.changed_jobs).begin(),
                             request.changed_jobs.end());
  request.knows_all_jobs = progress.unread.empty();
  const auto work = [&store = services_.store, review = progress.review, request] {
    return review->run(*store.snapshot(), request);
  };
  const auto then = [this, request](Result<IncidentReview::Outcome> outcome) {
    if (!outcome && !is_failing_)
      log::error("notifier: Could not check for incidents", {{"error", outcome.error()}});
    is_failing_ = !outcome;
    is_behind_ = !outcome || !outcome->knows_outages;
    if (outcome) return commit(std::move(*outcome), services_.clock.steady() - request.now);
    progress_->unread.insert(request.changed_jobs.begin(), request.changed_jobs.end());
    review_after(kInterval);
  };
  if (term_.read(work, then)) return;
  progress.unread.insert(request.changed_jobs.begin(), request.changed_jobs.end());
  review_after(kInterval);
}

void IncidentWatch::commit(IncidentReview::Outcome outcome, Duration took) {
  if (outcome.has_new_outages) read_all_again();
  const bool has_more = !progress_->unread.empty() || !progress_->changed.empty();
  const bool is_backlog = progress_->unread.size() + progress_->changed.size() >= kJobsPerReview;
  const Duration rest = is_backlog
                            ? took
                            : std::clamp(took * kRestPerReview,
                                         has_more ? kInterval / 2 : kInterval, kLongestReviewRest);
  if (!outcome.has_incidents && router_()->stored().empty()) progress_.reset();
  if (outcome.commands.empty()) return review_after(rest);
  term_.propose(std::move(outcome.commands), [this, rest](const auto&) { review_after(rest); });
}

}  // namespace dkron::leader
