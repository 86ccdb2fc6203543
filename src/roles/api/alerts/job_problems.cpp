#include "roles/api/alerts/job_problems.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/runner/deadlines/forecaster.h"
#include "core/state/deadlines/deadline_rows.h"
#include "core/state/machine.h"
#include "core/state/owed/owed_rows.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "roles/api/alerts/problem_text.h"
#include "roles/api/owed/owed_troubles.h"
#include "roles/leader/incidents/outage_alerter.h"

namespace dkron::api {
namespace {

using leader::Problem;

// The job's further entries count as having its own cause.
constexpr std::size_t kClassifiedEntriesLimit = 1'000;
// For this long after its report, a missed deadline counts even if its job has finished.
constexpr Duration kAfterMissedDeadline = seconds(30);
constexpr Duration kAfterOutage = minutes(1);
constexpr int kOutageShareDivisor = 10;

struct ProblemRule {
  Trouble trouble;
  Problem::Kind kind;
  alerts::Event event;
  alerts::Severity severity;
  bool is_effect = false;
  bool may_be_owed = false;  // Then it is only an effect of that.
};

// A late job is either launched or missed soon, and a missed time matters only if it is owed.
constexpr ProblemRule kProblemRules[] = {
    {Trouble::DeadlineMissed, Problem::Kind::DeadlineMissed, alerts::Event::Deadline,
     alerts::Severity::Critical, true},
    {Trouble::DeadlineAtRisk, Problem::Kind::DeadlineAtRisk, alerts::Event::Deadline,
     alerts::Severity::Error, true},
    {Trouble::AutoDisabled, Problem::Kind::AutoDisabled, alerts::Event::Job,
     alerts::Severity::Error},
    {Trouble::Overdue, Problem::Kind::Overdue, alerts::Event::Job, alerts::Severity::Error, true},
    {Trouble::NoNode, Problem::Kind::NoNode, alerts::Event::Job, alerts::Severity::Error},
    {Trouble::Failing, Problem::Kind::Failure, alerts::Event::Job, alerts::Severity::Warning, false,
     true},
    {Trouble::PipelineFailed, Problem::Kind::Failure, alerts::Event::Job, alerts::Severity::Warning,
     false, true},
    {Trouble::Blocked, Problem::Kind::Failure, alerts::Event::Job, alerts::Severity::Warning, false,
     true},
    {Trouble::Hung, Problem::Kind::Hung, alerts::Event::Job, alerts::Severity::Error}};

// By notify_after_failures. A time that must succeed is never tolerated.
bool tolerates_failure(const state::FoundJob& job) {
  const std::uint32_t failures = job.state.consecutive_failures();
  return failures > 0 && failures < job.definition.notify_after_failures() &&
         !state::must_each_succeed(job.definition) && !job.definition.disabled();
}

std::string incident_of_job(const std::string& name) {
  return std::string(leader::kJobIncident) + name;
}

std::string time_text(std::int64_t ns) {
  return format_rfc3339(Instant::from_unix_nanos(ns).floor_seconds());
}

class ProblemReader {
 public:
  ProblemReader(const store::Reader& reader, const OutageLog& outages, Instant now)
      : view_(reader, *auth::unrestricted_principal(), outages),
        jobs_(reader, {now, TimeZone::utc()}, history_),
        outages_(outages),
        now_(now) {}

  Result<void> read(std::uint64_t uid, leader::Problems* problems) {
    DK_ASSIGN(const auto* job, jobs_.find_job(uid));
    if (job == nullptr) return {};
    Problem base{.job = alerts::audience_of(model::to_job(job->definition, job->state)),
                 .uid = uid};
    DK_ASSIGN(const auto* roots, jobs_.roots_of(uid));
    for (const std::uint64_t root : *roots) {
      DK_ASSIGN(const auto* found, jobs_.find_job(root));
      if (found != nullptr) base.families.push_back(incident_of_job(found->state.name()));
    }
    if (base.families.empty()) base.families.push_back(incident_of_job(job->state.name()));
    base.key = base.families.front();
    DK_TRY(add_owed(*job, base, problems));
    DK_ASSIGN(const auto deadlines, job->definition.finish_by().empty()
                                        ? store::JobDeadlines()
                                        : state::read_message<store::JobDeadlines>(
                                              view_.reader(), state::deadlines_key(uid)));
    DK_TRY(add_recent_miss(deadlines, base, problems));
    const state::JobSummary summary = state::summarize(job->definition, job->state);
    for (const ProblemRule& rule : kProblemRules) {
      if (!has_trouble(summary, rule.trouble, {})) continue;
      Problem problem = base;
      if (rule.event == alerts::Event::Deadline && is_status_cost_of_outage(deadlines))
        problem.key = leader::kOutageIncident;
      if (rule.trouble == Trouble::NoNode) problem.key = leader::kNoNodeIncident;
      if (rule.trouble == Trouble::DeadlineMissed) {
        problem.missed_time_ns = deadlines.last().scheduled_at();
        DK_ASSIGN(problem.is_unconfirmed, has_passed_before_restore(deadlines.last()));
      }
      DK_TRY(add_trouble(*job, rule, std::move(problem), problems));
    }
    return {};
  }

  void read(const leader::DeletedMiss& miss, leader::Problems* problems) const {
    const std::string key = incident_of_job(miss.job->name);
    // The alert comes at the deadline, unless an outage has delayed it.
    store::Deadline deadline;
    deadline.set_scheduled_at(miss.alert.scheduled_at.unix_nanos());
    deadline.set_finish_by(miss.alert.at.unix_nanos());
    Problem problem{.key = key,
                    .job = alerts::audience_of(*miss.job),
                    .uid = miss.alert.uid,
                    .families = {key},
                    .title = miss.job->name + " missed its deadline for " +
                             time_text(deadline.scheduled_at()) + ": it finished late"};
    problem.expires_at = end_of_miss(deadline, miss.alert.at);
    add_past_miss(deadline, std::move(problem), problems);
  }

 private:
  Result<void> add_owed(const state::FoundJob& job, const Problem& base,
                        leader::Problems* problems) {
    if (!job.state.has_owed()) return {};
    const std::string own = incident_of_job(job.state.name());
    std::map<std::string, Problem> by_key;
    std::uint64_t times_left = state::owed_times_of(job.state).total();
    const auto add = [&](std::string_view shared, std::int64_t first, std::uint64_t times) {
      const std::string key = shared.empty() ? own : std::string(shared);
      Problem& problem = by_key.try_emplace(key, base).first->second;
      problem.key = key;
      if (problem.onset_ns == 0 || (first != 0 && first < problem.onset_ns))
        problem.onset_ns = first;
      problem.amount += times;
      return &problem;
    };
    std::size_t entries = 0;
    DK_TRY(state::visit_owed(view_.reader(), base.uid, "", [&](const state::OwedEntry& entry) {
      const bool is_tolerated = entry.kind() == state::OwedEntry::LATEST &&
                                entry.cause() == state::OwedEntry::FAILED && tolerates_failure(job);
      if (!is_tolerated) {
        Problem* problem = add(shared_incident_of(view_, entry), entry.first(), entry.count());
        if (entries == 0 && entry.cause() == state::OwedEntry::MISSED)
          problem->unstarted_step = entry.step();
      }
      times_left -= std::min(times_left, entry.count());
      return ++entries < kClassifiedEntriesLimit;
    }));
    if (entries < job.state.owed().entries()) add("", 0, times_left);
    for (auto& [key, problem] : by_key) {
      problem.kind = Problem::Kind::Owed;
      problem.event = alerts::Event::Owed;
      problem.severity = alerts::Severity::Error;
      problem.families = {own};
      problems->push_back(std::move(problem));
    }
    return {};
  }

  // Whether an outage that gets an incident has taken a good part of the time until the deadline.
  bool is_cost_of_outage(const store::Deadline& deadline) const {
    const Instant start = Instant::from_unix_nanos(deadline.scheduled_at());
    const Instant end = Instant::from_unix_nanos(deadline.finish_by());
    return std::ranges::any_of(outages_.all(), [&](const PastOutage& outage) {
      const Duration taken = std::min(outage.until, end) - std::max(outage.since, start);
      const bool has_incident =
          outage.has_alert || outage.until - outage.since >= leader::OutageAlerter::kAlertAfter;
      return has_incident && taken >= (end - start) / kOutageShareDivisor;
    });
  }

  // It may have been met after the snapshot was saved.
  Result<bool> has_passed_before_restore(const store::Deadline& deadline) const {
    DK_ASSIGN(const auto restore, state::read_restore(view_.reader()));
    const Instant restored_at = model::get_time(restore.decided_until());
    return !restored_at.is_zero() && restored_at <= now_ + state::kClockBack &&
           Instant::from_unix_nanos(deadline.finish_by()) <= restored_at;
  }

  // Of the deadline that decides the job's `deadline_status`.
  bool is_status_cost_of_outage(const store::JobDeadlines& row) const {
    if (state::is_last_unfinished(row)) return is_cost_of_outage(row.last());
    const auto at_risk = std::ranges::find_if(row.open(), &store::Deadline::is_at_risk);
    return at_risk != row.open().end() && is_cost_of_outage(*at_risk);
  }

  // For a miss that the job's `deadline_status` does not show, or no longer shows.
  Result<void> add_recent_miss(const store::JobDeadlines& row, Problem problem,
                               leader::Problems* problems) const {
    const bool is_last = row.last().scheduled_at() == row.reported_miss().scheduled_at();
    const store::Deadline& miss = is_last ? row.last() : row.reported_miss();
    const Instant reported_at = Instant::from_unix_nanos(row.miss_reported_at());
    if (!row.has_reported_miss() || (is_last && state::is_last_unfinished(row)) ||
        reported_at > now_ + state::kClockBack)
      return {};
    // Whoever has dismissed the time knows of the miss, so an outage need not prolong it.
    DK_ASSIGN(const bool is_dismissed,
              state::was_dismissed(view_.reader(), miss.root_uid(), miss.scheduled_at()));
    problem.expires_at =
        is_dismissed ? reported_at + kAfterMissedDeadline : end_of_miss(miss, reported_at);
    problem.title = problem.job.name + " missed its deadline of " + time_text(miss.finish_by()) +
                    (miss.finished_at() != 0
                         ? ": it finished at " + time_text(miss.finished_at())
                         : ": its time " + time_text(miss.scheduled_at()) + " had not succeeded");
    add_past_miss(miss, std::move(problem), problems);
    return {};
  }

  Instant end_of_miss(const store::Deadline& miss, Instant reported_at) const {
    const Instant scheduled_at = Instant::from_unix_nanos(miss.scheduled_at());
    Instant end = reported_at + kAfterMissedDeadline;
    for (const PastOutage& outage : outages_.all()) {
      if (outage.overlaps(scheduled_at, reported_at + kAfterMissedDeadline))
        end = std::max(end, outage.until + kAfterOutage);
    }
    return end;
  }

  void add_past_miss(const store::Deadline& miss, Problem problem,
                     leader::Problems* problems) const {
    if (problem.expires_at <= now_) return;
    if (is_cost_of_outage(miss)) problem.key = leader::kOutageIncident;
    problem.missed_time_ns = miss.scheduled_at();
    problem.kind = Problem::Kind::DeadlineMissed;
    problem.event = alerts::Event::Deadline;
    problem.severity = alerts::Severity::Critical;
    problem.is_effect = true;
    problems->push_back(std::move(problem));
  }

  Result<void> add_trouble(const state::FoundJob& job, const ProblemRule& rule, Problem problem,
                           leader::Problems* problems) {
    problem.kind = rule.kind;
    problem.event = rule.event;
    problem.severity = rule.severity;
    problem.is_effect = rule.is_effect;
    if (!rule.may_be_owed) {
      problems->push_back(std::move(problem));
      return {};
    }
    DK_ASSIGN(const auto owing, find_owing_root(view_, problem.uid, rule.trouble));
    DK_ASSIGN(const auto* root, owing ? jobs_.find_job(*owing) : &job);
    if (root == nullptr || tolerates_failure(*root) || owing == problem.uid) return {};
    if (owing) {
      // For a destination that gets this step, but not its root.
      problem.kind = Problem::Kind::Owed;
      problem.event = alerts::Event::Owed;
      problem.severity = alerts::Severity::Error;
      problem.is_effect = true;
      problem.key = incident_of_job(root->state.name());
      std::ranges::stable_partition(problem.families,
                                    [&problem](const auto& one) { return one == problem.key; });
    } else if (rule.trouble == Trouble::Failing) {
      problem.onset_ns = job.state.status_group();
    }
    problems->push_back(std::move(problem));
    return {};
  }

  OwedView view_;
  runner::DurationHistory history_;
  runner::Forecaster jobs_;  // It remembers the jobs and their roots.
  const OutageLog& outages_;
  const Instant now_;
};

class AttentionProblems final : public leader::JobProblems {
 public:
  bool may_have_any(const state::JobSummary& job) const override {
    return job.owes || std::ranges::any_of(kProblemRules, [&job](const ProblemRule& rule) {
             return has_trouble(job, rule.trouble, {});
           });
  }

  Result<leader::Problems> read(const store::Reader& reader, const std::vector<std::uint64_t>& uids,
                                Instant now) const override {
    DK_ASSIGN(const auto outages, OutageLog::read(reader, now));
    ProblemReader jobs(reader, outages, now);
    leader::Problems problems;
    for (const std::uint64_t uid : uids) DK_TRY(jobs.read(uid, &problems));
    return problems;
  }

  Result<leader::Problems> read_deleted(const store::Reader& reader,
                                        const std::vector<leader::DeletedMiss>& misses,
                                        Instant now) const override {
    leader::Problems problems;
    if (misses.empty()) return problems;
    DK_ASSIGN(const auto outages, OutageLog::read(reader, now));
    const ProblemReader jobs(reader, outages, now);
    for (const leader::DeletedMiss& miss : misses) jobs.read(miss, &problems);
    return problems;
  }

  Result<leader::IncidentText> describe(const store::Reader& reader,
                                        const alerts::Destination& destination,
                                        std::string_view key, const leader::ProblemRefs& problems,
                                        Instant now) const override {
    return describe_problems(reader, destination, key, problems, now);
  }
};

}  // namespace

const leader::JobProblems& job_problems() {
  static const AttentionProblems kProblems;
  return kProblems;
}

}  // namespace dkron::api
