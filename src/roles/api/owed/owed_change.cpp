#include "roles/api/owed/owed_change.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <utility>

#include "core/state/pipelines/turned_off.h"
#include "lib/base/assert.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "roles/api/backfill/older_values.h"
#include "roles/api/pipelines/resume_caveats.h"

namespace dkron::api {
namespace {

using state::OwedEntry;
using store::ChangeOwedCommand;

constexpr std::uint64_t kShownChangesLimit = 1'000;
// Of entries and their steps, so that no command holds up the log.
constexpr std::uint64_t kOwedRowsPerWrite = 500;
static_assert(kOwedRowsPerWrite <= state::kMarkedTimesLimit);
// The one entry of a job that fails often moves on while the user reads the plan.
constexpr Duration kLatestDrift = minutes(5);

struct EntryPlan {
  bool is_changed = true;
  bool is_left_out = false;
  std::string_view code{};
  std::string text{};
};

std::string name_steps(const OwedView& view, std::span<const std::string> steps) {
  const auto shown = steps.first(std::min<std::size_t>(steps.size(), 5));
  return joined(shown, ", ", [&view](const auto& step) { return view.name_of(step); }) +
         (shown.size() < steps.size() ? " and others" : "");
}

EntryPlan describe_finish(const OwedView& view, const state::FoundJob& job, const OwedEntry& entry,
                          const state::FinishPlan& plan, bool has_consent) {
  using Action = state::FinishPlan::Action;
  // Of a range, only the first time is known to be running.
  const bool is_range = entry.kind() == OwedEntry::TIMES && entry.count() > 1;
  if (entry.progress() != OwedEntry::IDLE || (plan.action == Action::InProgress && !is_range))
    return {false, false, "in_progress", "is already being finished"};
  if (plan.action == Action::Blocked)
    return {false, true, "blocked",
            (plan.step.empty() ? "cannot be finished"
                               : "step " + view.name_of(plan.step) + " cannot start") +
                ", because " + plan.cause};
  if (state::needs_consent(entry) && !has_consent)
    return {false, true, "needs_consent", "is left out, because its work could be done twice"};
  if (!plan.merged.empty() && !has_consent)
    return {false, true, "needs_consent",
            "is left out, because " +
                describe_merged_step(plan.merged, std::bind_front(&OwedView::name_of, &view))};
  if (plan.action == Action::Wait) return {true, false, "wait", "waits for " + plan.cause};
  if (entry.has_root_success()) return {true, false, "resume", "runs the steps below the job"};
  if (plan.action == Action::Resume && plan.resumed.empty())
    return {true, false, "resume", "counts the success of a step that was replaced"};
  if (plan.action == Action::Resume)
    return {true, false, "resume", "resumes from " + name_steps(view, plan.resumed)};
  const bool has_steps = !job.state.dependent_jobs().empty() && !entry.is_root_only();
  const bool is_latest = entry.kind() == OwedEntry::LATEST && entry.count() > 1;
  return {true, false, "launch",
          std::string(has_steps ? "runs the whole pipeline" : "runs the job") +
              (entry.done_nodes().empty() ? "" : " on the nodes where it has not succeeded") +
              (entry.kind() == OwedEntry::MANUAL ? ", with the inputs of that run" : "") +
              (is_latest ? " for the last time only" : "") +
              (job.definition.concurrency() == "replace" ? "; a regular run can replace it" : "")};
}

// The steps that a user has disabled. They do not run, and the time is closed without them.
Result<std::vector<std::string>> list_disabled_steps(const store::Reader& reader,
                                                     const store::JobState& root) {
  std::vector<std::string> steps;
  if (root.dependent_jobs().empty()) return steps;
  DK_ASSIGN(const auto graph, state::read_current_graph(reader, root.name()));
  for (state::StepId id = state::kRootStep + 1; id < graph->size(); ++id) {
    if (!graph->is_reachable(id) || !graph->follows(id, true)) continue;
    DK_ASSIGN(const bool is_off, state::is_job_turned_off(reader, (*graph)[id].job()));
    if (is_off) steps.push_back((*graph)[id].job());
  }
  return steps;
}

std::string describe_left_out_steps(const OwedView& view, const OwedEntry& entry,
                                    const state::FinishPlan& plan,
                                    const std::vector<std::string>& disabled) {
  if (entry.is_root_only()) return "";
  const bool is_resume = plan.action == state::FinishPlan::Action::Resume;
  std::vector<std::string> steps;
  std::ranges::copy_if(disabled, std::back_inserter(steps), [&](const std::string& step) {
    return step != entry.step() && (!is_resume || std::ranges::contains(plan.following, step));
  });
  if (steps.empty()) return "";
  return steps.size() == 1
             ? "; gives up the disabled step " + name_steps(view, steps) + ", and those below it"
             : "; gives up the disabled steps " + name_steps(view, steps) +
                   ", and those below them";
}

std::string describe_root_repeat(const OwedEntry& entry, const std::string& root) {
  if (!entry.has_root_repeat()) return "";
  return entry.is_stale() || state::needs_consent(entry.root_repeat())
             ? "; the backfill of " + root + " stays owed, because it may have run"
             : ", then repeats " + root;
}

Result<std::string> describe_older_values(const OwedView& view, const store::JobState& root,
                                          const OwedEntry& entry, const state::FinishPlan& plan) {
  if (plan.action != state::FinishPlan::Action::Resume) return "";
  const Instant time = Instant::from_unix_nanos(state::time_to_finish(entry));
  DK_ASSIGN(const bool is_older, has_older_root_values(view.reader(), root.uid(), root.name(),
                                                       entry.pipeline_run(), time));
  if (!is_older) return "";
  return "; uses the values of the first run of " + view.name_of(root.name()) +
         ", not those of its later backfill; for new ones, backfill with --include-dependents";
}

class OwedPlanner {
 public:
  OwedPlanner(OwedView& view, const OwedSelection& selection, const ChangeOwedCommand& request,
              Instant now)
      : view_(view), selection_(selection), request_(request), now_(now) {}

  Result<void> add_job(const state::FoundJob& job, const std::set<std::string>& named) {
    DK_ASSIGN(const auto running, state::TimesInProgress::read(view_.reader(), job.state));
    if (request_.action() == ChangeOwedCommand::FINISH) {
      DK_ASSIGN(disabled_steps_, list_disabled_steps(view_.reader(), job.state));
    }
    if (request_.action() == ChangeOwedCommand::MARK) {
      DK_ASSIGN(graph_, state::read_current_graph(view_.reader(), job.state.name()));
    }
    const std::uint64_t times_before = change_.times;
    bool was_changed = false;
    const auto add = [&](const OwedEntry& entry, bool follows) -> Result<bool> {
      DK_ASSIGN(const auto plan, plan_entry(job, running, entry));
      if (plan.is_changed && request_.action() == ChangeOwedCommand::MARK) {
        add_marked_ranges(job.state, entry);
      } else if (plan.is_changed) {
        add_range(job.state, entry, follows && was_changed, 1 + entry.steps());
      }
      was_changed = plan.is_changed;
      const bool counts_one =
          entry.kind() == OwedEntry::LATEST && request_.action() != ChangeOwedCommand::DISMISS;
      if (plan.is_changed) change_.times += counts_one ? 1 : entry.count();
      if (plan.is_left_out) change_.left_out += counts_one ? 1 : entry.count();
      change_.until = std::min(std::max(change_.until, entry.last()), selection_.until);
      if ((!plan.is_changed && plan.code.empty()) || ++change_.entries > kShownChangesLimit)
        return true;
      DK_TRY(view_.write_entry(json_.begin_object(), job, running, entry));
      json_.field_if_set("plan", plan.code).field_if_set("plan_text", plan.text).end();
      return true;
    };
    DK_TRY(visit_selected(view_.reader(), job.state, named, selection_, "", add));
    if (change_.times > times_before) ++change_.jobs;
    return {};
  }

  OwedChange take() {
    change_.planned_at = now_;
    change_.entries_json = json_.take();
    return std::move(change_);
  }

 private:
  Result<EntryPlan> plan_entry(const state::FoundJob& job, const state::TimesInProgress& running,
                               const OwedEntry& entry) const {
    if (request_.action() == ChangeOwedCommand::CANCEL)
      return EntryPlan{entry.progress() == OwedEntry::REQUESTED};
    if (request_.action() == ChangeOwedCommand::DISMISS) {
      const bool is_cut = entry.kind() == OwedEntry::LATEST
                              ? entry.last() - kLatestDrift.count() > selection_.until
                              : entry.first() < selection_.since || entry.last() > selection_.until;
      if (is_cut) return EntryPlan{false, true, "blocked", "can only be dismissed as a whole"};
      DK_ASSIGN(const bool is_running, running.has(entry));
      if (is_running)
        return EntryPlan{false, true, "blocked", "is in progress; cancel its run first"};
      return EntryPlan{};
    }
    if (request_.action() == ChangeOwedCommand::MARK) return plan_mark(job, running, entry);
    DK_ASSIGN(const auto plan, state::plan_finish(view_.reader(), job, running, entry, now_));
    EntryPlan shown = describe_finish(view_, job, entry, plan, request_.include_may_have_run());
    if (!shown.is_changed) return shown;
    shown.text += describe_root_repeat(entry, view_.name_of(job.state.name()));
    shown.text += describe_left_out_steps(view_, entry, plan, disabled_steps_);
    DK_ASSIGN(const auto older_values, describe_older_values(view_, job.state, entry, plan));
    shown.text += older_values;
    const auto name_of = std::bind_front(&OwedView::name_of, &view_);
    for (const std::string& caveat : list_resume_caveats(
             plan.merged, plan.passed_over, job.state.name(), entry.pipeline_run(), name_of))
      shown.text += "; " + caveat;
    return shown;
  }

  // As for a single mark, the caller needs the right to run each job that it concerns.
  Result<EntryPlan> plan_mark(const state::FoundJob& job, const state::TimesInProgress& running,
                              const OwedEntry& entry) const {
    if (entry.kind() == OwedEntry::UNLISTED || entry.kind() == OwedEntry::MERGED)
      return EntryPlan{false, true, "blocked",
                       "cannot be marked, because its times are not listed"};
    DK_ASSIGN(const bool is_running, running.has(entry));
    if (is_running)
      return EntryPlan{false, true, "blocked", "is in progress; cancel its run first"};
    DK_ASSIGN(const auto pipeline,
              state::Pipeline::find(view_.reader(),
                                    state::pipeline_root(job.state.uid(), entry.pipeline_run())));
    const state::PipelineGraph& graph = pipeline ? pipeline->graph() : *graph_;
    const state::StepId steps = entry.is_root_only() ? 1 : graph.size();
    for (state::StepId id = 0; id < steps; ++id) {
      const bool is_done = pipeline && pipeline->phase(id) == state::StepPhase::Succeeded;
      if (!is_done && !view_.may_run(graph[id].job()))
        return EntryPlan{false, true, "blocked",
                         "has the step " + view_.name_of(graph[id].job()) +
                             ", which you may not run; ask its owner to mark it"};
    }
    return EntryPlan{true, false, "mark",
                     steps > 1 ? "counts as done with all of its steps" : "counts as done"};
  }

  // A mark visits each step of each time, so a long entry takes several commands.
  void add_marked_ranges(const store::JobState& job, const OwedEntry& entry) {
    const std::uint64_t steps = std::max<std::uint64_t>(entry.steps(), graph_->size());
    const auto further_times =
        static_cast<std::int64_t>(std::max<std::uint64_t>(kOwedRowsPerWrite / steps, 1) - 1);
    for (std::optional rest = entry; rest;) {
      const std::int64_t last =
          entry.kind() == OwedEntry::TIMES && std::cmp_greater(rest->count(), further_times)
              ? rest->first() + further_times * rest->interval_ns()
              : rest->last();
      const OwedEntry part = state::times_within(*rest, 0, last).value();
      const std::uint64_t rows = state::count_times_to_finish(part) * steps;
      if (rows_ + rows > kOwedRowsPerWrite) rows_ = kOwedRowsPerWrite;
      add_range(job, part, false, rows);
      rest = state::times_within(*rest, last + 1, INT64_MAX);
    }
  }

  void add_range(const store::JobState& job, const OwedEntry& entry, bool follows,
                 std::uint64_t rows) {
    auto& writes = change_.writes;
    if (writes.empty() || writes.back().job != job.name() || rows_ >= kOwedRowsPerWrite ||
        writes.back().command.ranges_size() == state::kOwedRangesLimit) {
      writes.push_back({job.name(), request_});
      writes.back().command.set_uid(job.uid());
      rows_ = 0;
    }
    rows_ += rows;
    auto& ranges = *writes.back().command.mutable_ranges();
    if (!follows || ranges.empty() || ranges.rbegin()->kind() != entry.kind()) {
      ranges.Add()->set_kind(entry.kind());
      ranges.rbegin()->set_first(entry.first());
    }
    ranges.rbegin()->set_last(entry.last());
  }

  OwedView& view_;
  const OwedSelection& selection_;
  const ChangeOwedCommand& request_;
  const Instant now_;
  OwedChange change_;
  JsonWriter json_ = JsonWriter::array();
  std::uint64_t rows_ = 0;                   // Of the last write.
  std::vector<std::string> disabled_steps_;  // Of the job that is being planned.
  state::PipelineGraphPtr graph_;            // The same.
};

}  // namespace

std::string OwedChange::to_json(bool is_dry_run) const {
  auto json = JsonWriter::object();
  json.field("dry_run", is_dry_run).field("times", times).field("jobs", jobs);
  json.field("left_out", left_out).field("entries", RawJson{entries_json});
  json.field("planned_at", planned_at);
  if (until != 0) json.field("until", Instant::from_unix_nanos(until));
  return json.field_if_set("more_entries", entries - std::min(entries, kShownChangesLimit)).take();
}

Result<OwedChange> plan_owed_change(OwedView& view, const OwedRoots& roots,
                                    const OwedSelection& selection,
                                    const ChangeOwedCommand& request, Instant now) {
  DK_ASSERT(request.uid() == 0 && request.ranges().empty());
  OwedPlanner planner(view, selection, request, now);
  for (const auto& [name, named] : roots) {
    DK_ASSIGN(const auto job, state::find_job_rows(view.reader(), name));
    if (job && job->state.has_owed()) DK_TRY(planner.add_job(*job, named));
  }
  return planner.take();
}

}  // namespace dkron::api
