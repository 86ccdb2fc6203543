#include "roles/api/alerts/problem_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "core/state/access/access_rows.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "roles/api/attention/job_advice.h"
#include "roles/api/owed/owed_groups.h"

namespace dkron::api {
namespace {

using leader::Problem;

constexpr std::size_t kIncidentItemsLimit = 5;  // Of owed groups, and of other problems.
constexpr std::size_t kNamingJobsLimit = 2'000;

struct IncidentItem {
  std::string line;
  std::string next_step;
};

// With access policies, a destination may read only the jobs that it gets.
Result<auth::Principal> principal_of(const store::Reader& reader,
                                     const alerts::Destination& destination,
                                     const leader::ProblemRefs& problems) {
  DK_ASSIGN(const bool has_policies,
            state::has_rows(reader, state::kPolicyRows, store::keys::end_of(state::kPolicyRows)));
  if (!has_policies || destination.jobs().matches_all()) return *auth::unrestricted_principal();
  constexpr unsigned kReads = auth::bit(auth::Capability::Read) | auth::bit(auth::Capability::Logs);
  std::vector<auth::JobRule> rules;
  // A policy cannot exclude names.
  const bool uses_patterns = destination.jobs().excluded().empty();
  for (const auth::Glob& glob : destination.jobs().included()) {
    if (uses_patterns) rules.push_back({glob, kReads});
  }
  for (const Problem* problem : problems) {
    if (rules.size() == kNamingJobsLimit) break;
    if (uses_patterns && destination.jobs().matches(problem->job.name)) continue;
    if (auto name = auth::Glob::parse(problem->job.name))
      rules.push_back({std::move(*name), kReads});
  }
  auth::Principal principal{.kind = auth::Principal::Kind::Token};
  principal.policies = {
      std::make_shared<auth::Policy>(auth::Policy{.text = "", .jobs = std::move(rules)})};
  return principal;
}

// The trouble whose advice fits, and the words between the job's name and the cause.
std::pair<Trouble, const char*> wording_of(const Problem& problem, const state::JobSummary& job) {
  switch (problem.kind) {
    case Problem::Kind::DeadlineMissed: return {Trouble::DeadlineMissed, " missed its deadline: "};
    case Problem::Kind::DeadlineAtRisk:
      return {Trouble::DeadlineAtRisk, " may miss its deadline: "};
    case Problem::Kind::AutoDisabled: return {Trouble::AutoDisabled, " was disabled: "};
    case Problem::Kind::Overdue: return {Trouble::Overdue, " is overdue: "};
    case Problem::Kind::Hung: return {Trouble::Hung, ": "};
    case Problem::Kind::NoNode: return {Trouble::NoNode, " is waiting: "};
    default: break;
  }
  if (has_trouble(job, Trouble::Failing, {})) return {Trouble::Failing, " failed: "};
  if (has_trouble(job, Trouble::PipelineFailed, {})) return {Trouble::PipelineFailed, ": "};
  return {Trouble::Blocked, " is blocked: "};
}

class IncidentWriter {
 public:
  IncidentWriter(const JobAdviser::Context& context, std::string_view key)
      : context_(context), key_(key), view_(context.reader, context.caller, context.outages) {}

  Result<leader::IncidentText> write(const leader::ProblemRefs& problems, bool has_all_jobs) {
    DK_TRY(add_owed(problems, has_all_jobs));
    std::set<std::uint64_t> jobs;
    std::uint64_t times = 0;
    for (const Problem* problem : problems) {
      const bool is_listed = problem->kind == Problem::Kind::Owed && !owed_.empty();
      if (!is_listed) DK_TRY(add_other(*problem));
      if (!is_listed || !problem->is_effect) jobs.insert(problem->uid);
      times += problem->amount;
    }
    const bool is_shared = !key_.starts_with(leader::kJobIncident) && jobs.size() > 1;
    leader::IncidentText text{.page = is_shared ? "/"
                                                : "/jobs/" + problems.front()->job.name + "/show"};
    if (is_shared) {
      text.title = times == 0 ? fmt::format("{} jobs need attention", jobs.size())
                              : fmt::format("{} jobs need attention, with {} scheduled time{} owed",
                                            jobs.size(), times, times == 1 ? "" : "s");
    }
    add_items(problems.front()->kind == Problem::Kind::Owed && !owed_.empty(), &text);
    if (has_more_) text.text += "\nFor the rest, see `dkron status`.";
    if (has_more_ && times > 0)
      text.text += " For a plan to finish all of it, run `dkron owed finish --all --dry-run`.";
    DK_ASSIGN(text.output, is_shared ? std::string() : read_last_output(problems));
    return text;
  }

 private:
  Result<void> add_owed(const leader::ProblemRefs& problems, bool has_all_jobs) {
    std::set<std::uint64_t> owing;
    for (const Problem* problem : problems) {
      if (problem->kind == Problem::Kind::Owed && !problem->is_effect) owing.insert(problem->uid);
    }
    // A command for all jobs would reach further than this incident.
    const bool may_select_all = has_all_jobs && key_ != leader::kOverflowIncident;
    DK_ASSIGN(const auto groups,
              group_owed_work(view_, {owing.begin(), owing.end()}, may_select_all, context_.now));
    const bool has_any_cause =
        key_.starts_with(leader::kJobIncident) || key_ == leader::kOverflowIncident;
    std::set<std::string> split_causes;
    for (const OwedGroup& group : groups) {
      if (!has_any_cause && shared_incident_of(view_, group.example) != key_) continue;
      has_more_ = has_more_ || owed_.size() == kIncidentItemsLimit;
      if (owed_.size() == kIncidentItemsLimit) break;
      DK_ASSIGN(const auto words, describe_owed_group(view_, group, context_.now));
      if (!words) continue;
      // One cause with many jobs comes in parts, of which the first says it all.
      if (group.job_count == OwedGroup::kNamedJobs && !split_causes.insert(words->cause).second) {
        has_more_ = true;
        continue;
      }
      owed_.push_back({words->title + ": " + words->cause, words->next_step});
    }
    return {};
  }

  Result<void> add_other(const Problem& problem) {
    if (others_.size() == kIncidentItemsLimit) {
      has_more_ = true;
      return {};
    }
    if (!problem.expires_at.is_zero()) {
      others_.push_back({problem.title, "Check what depends on its result"});
      return {};
    }
    DK_ASSIGN(const auto job, state::find_job_rows(context_.reader, problem.uid));
    if (!job) return {};
    const state::JobSummary summary = state::summarize(job->definition, job->state);
    const auto [trouble, words] = wording_of(problem, summary);
    if (!has_trouble(summary, trouble, {})) return {};
    DK_ASSIGN(auto advice, JobAdviser(context_).advise(*job, trouble));
    std::string line = problem.job.name + words + advice.cause;
    if (problem.event == alerts::Event::Deadline && !advice.time.is_zero())
      line += " (due by " + format_rfc3339(advice.time) + ")";
    // Any other next step would lose the scheduled time, or strand its steps.
    if (problem.kind == Problem::Kind::Owed || advice.owing_root != 0)
      advice.next_step = owed_.empty() ? "See `dkron owed " + problem.job.name + "`" : "";
    // Its root and its blocked steps report one failed pipeline run.
    const bool is_about_run =
        problem.kind == Problem::Kind::Owed || problem.kind == Problem::Kind::Failure;
    const bool is_repeated = is_about_run && advice.pipeline_run != 0 &&
                             !pipeline_runs_.insert(advice.pipeline_run).second;
    if (!is_repeated) others_.push_back({std::move(line), std::move(advice.next_step)});
    return {};
  }

  void add_items(bool starts_with_owed, leader::IncidentText* text) const {
    const auto add_line = [text](const std::string& line) {
      text->text.append(text->text.empty() ? "" : "\n").append(line);
    };
    for (const auto* items :
         {starts_with_owed ? &owed_ : &others_, starts_with_owed ? &others_ : &owed_}) {
      for (const IncidentItem& item : *items) {
        text->title.empty() ? void(text->title = item.line) : add_line(item.line);
        if (!item.next_step.empty()) add_line("Next step: " + item.next_step);
      }
    }
  }

  Result<std::string> read_last_output(const leader::ProblemRefs& problems) const {
    const RunCauses causes(context_.reader, context_.caller);
    for (std::size_t i = 0; i < std::min(problems.size(), kNamingJobsLimit); ++i) {
      const std::uint64_t uid = problems[i]->uid;
      DK_ASSIGN(const auto job,
                state::read_message<store::JobState>(context_.reader, store::keys::state(uid)));
      if (state::parse_status(job.status()) <= state::Status::Success) continue;
      DK_ASSIGN(const auto attempt, causes.find_deciding_attempt(uid, job.status_group()));
      if (attempt) return state::read_output(context_.reader, uid, *attempt);
    }
    return "";
  }

  const JobAdviser::Context context_;
  const std::string_view key_;
  OwedView view_;
  std::vector<IncidentItem> owed_;
  std::vector<IncidentItem> others_;
  std::set<std::int64_t> pipeline_runs_;
  bool has_more_ = false;
};

}  // namespace

std::string_view shared_incident_of(const OwedView& view, const state::OwedEntry& entry) {
  using Row = store::LedgerRow;
  const bool was_cut_off = entry.is_stale() && entry.cause() == state::OwedEntry::MISSED;
  if (view.outage_of(entry) != nullptr || was_cut_off || view.was_replaced(entry) ||
      view.was_lost_in_outage(entry) || is_canceled_backfill(entry))
    return leader::kOutageIncident;
  if (entry.reason() == Row::NO_TARGET || entry.reason() == Row::NO_NODE ||
      entry.reason() == Row::DRAINED)
    return leader::kNoNodeIncident;
  return entry.reason() == Row::PAUSED ? leader::kPauseIncident : "";
}

Result<leader::IncidentText> describe_problems(const store::Reader& reader,
                                               const alerts::Destination& destination,
                                               std::string_view key,
                                               const leader::ProblemRefs& problems, Instant now) {
  DK_ASSERT(!problems.empty());
  DK_ASSIGN(const auto principal, principal_of(reader, destination, problems));
  DK_ASSIGN(const auto outages, OutageLog::read(reader, now));
  return IncidentWriter({reader, principal, outages, now}, key)
      .write(problems, destination.jobs().matches_all());
}

}  // namespace dkron::api
