#include "roles/api/alerts/job_problems.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/runner/deadlines/forecaster.h"
#include "core/state/deadlines/deadline_rows.h"
#include "domain/model/rows.h"
#include "roles/api/alerts/problem_text.h"
#include "roles/api/owed/owed_troubles.h"

namespace dkron::api {
namespace {

using leader::Problem;

// The job's further entries count as having its own cause.
constexpr std::size_t kClassifiedEntriesLimit = 1'000;
// For this long, a missed deadline counts even if its job has finished.
constexpr Duration kAfterMissedDeadline = seconds(30);
constexpr Duration kAfterOutage = minutes(1);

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
    {Trouble::Failing, Problem::Kind::Failure, alerts::Event::Job, alerts::Severity::Warning, false,
     true},
    {Trouble::PipelineFailed, Problem::Kind::Failure, alerts::Event::Job, alerts::Severity::Warning,
     false, true},
    {Trouble::Blocked, Problem::Kind::Failure, alerts::Event::Job, alerts::Severity::Warning, false,
     true},
    {Trouble::HttpError, Problem::Kind::HttpError, alerts::Event::Job, alerts::Severity::Warning}};

// By notify_after_failures. A time that must succeed is never tolerated.
bool tolerates_failure(const state::FoundJob& job) {
  const std::uint32_t failures = job.state.consecutive_failures();
  return failures > 0 && failures < job.definition.notify_after_failures() &&
         !state::must_each_succeed(job.definition) && !job.definition.disabled();
}

std::string incident_of_job(const std::string& name) {
  return std::string(leader::kJobIncident) + name;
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
    if (!job->definition.finish_by().empty()) DK_TRY(add_late_finish(base, problems));
    const state::JobSummary summary = state::summarize(job->definition, job->state);
    for (const ProblemRule& rule : kProblemRules) {
      if (has_trouble(summary, rule.trouble, {})) DK_TRY(add_trouble(*job, rule, base, problems));
    }
    return {};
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
    };
    std::size_t entries = 0;
    DK_TRY(state::visit_owed(view_.reader(), base.uid, "", [&](const state::OwedEntry& entry) {
      const bool is_tolerated = entry.kind() == state::OwedEntry::LATEST &&
                                entry.cause() == state::OwedEntry::FAILED && tolerates_failure(job);
      if (!is_tolerated) add(shared_incident_of(view_, entry), entry.first(), entry.count());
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

  Result<void> add_late_finish(Problem problem, leader::Problems* problems) const {
    DK_ASSIGN(const auto row, state::find_deadlines(view_.reader(), problem.uid));
    if (!row || row->last().finished_at() <= row->last().finish_by()) return {};
    const Instant due = Instant::from_unix_nanos(row->last().finish_by());
    problem.expires_at = due + kAfterMissedDeadline;
    for (const PastOutage& outage : outages_.all()) {
      if (outage.until + kAfterOutage <= now_ ||
          !outage.overlaps(Instant::from_unix_nanos(row->last().scheduled_at()),
                           due + kAfterMissedDeadline))
        continue;
      problem.expires_at = std::max(problem.expires_at, outage.until + kAfterOutage);
      problem.key = leader::kOutageIncident;
    }
    if (problem.expires_at <= now_) return {};
    problem.kind = Problem::Kind::DeadlineMissed;
    problem.event = alerts::Event::Deadline;
    problem.severity = alerts::Severity::Critical;
    problem.is_effect = true;
    problem.title =
        problem.job.name + " missed its deadline of " + format_rfc3339(due) + ": it finished at " +
        format_rfc3339(Instant::from_unix_nanos(row->last().finished_at()).floor_seconds());
    problems->push_back(std::move(problem));
    return {};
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
