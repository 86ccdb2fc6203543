#include "tools/cli/history/pipeline_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <map>
#include <utility>

#include "lib/base/text/lists.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/output/columns.h"
#include "tools/cli/time_text.h"

namespace dkron::cli {
namespace {

constexpr std::size_t kNamedStepsLimit = 20;
// Deeper steps name their parents instead, so that a long chain stays readable.
constexpr std::size_t kTreeIndentLimit = 48;
constexpr std::string_view kOwnFailures[] = {"failed",  "partially_failed", "cancelled",
                                             "skipped", "missed",           "unknown"};

std::string step_outcome_cell(const json::object& step) {
  return is_true(step, "still_running") ? "running (its node was lost, and has returned)"
                                        : text_of(step, "text");
}

std::string step_counts_text(const json::object& run) {
  std::map<std::string, std::int64_t> counts;
  if (const json::value* given = run.if_contains("counts"); given && given->is_object()) {
    for (const auto& count : given->get_object())
      counts[count.key()] = config::read_int(text_of(given->get_object(), count.key()));
  }
  return joined(counts, ", ",
                [](const auto& count) { return std::to_string(count.second) + " " + count.first; });
}

std::string active_runs_cell(const json::object& root) {
  const std::string limit = text_of(root, "max_active_runs");
  return text_of(root, "active_runs") + (limit == "0" ? "" : "/" + limit);
}

json::object latest_run_of(const json::object& root) {
  const json::array& runs = array_in(root, "runs");
  return !runs.empty() && runs[0].is_object() ? runs[0].get_object() : json::object();
}

std::string latest_status_cell(const json::object& root) {
  return text_or_dash(latest_run_of(root), "status");
}

std::string latest_steps_cell(const json::object& root) {
  const json::object run = latest_run_of(root);
  return run.empty() ? "-" : step_counts_text(run);
}

std::string pipeline_note_cell(const json::object& root) {
  std::string cause = text_of(latest_run_of(root), "cause");
  if (!cause.empty()) return with_shown_times(cause);
  const std::string failed = text_of(root, "failed_pipeline_run");
  return failed.empty() ? "-" : "run " + failed + " needs attention";
}

constexpr Column kPipelineColumns[] = {
    {"ROOT", "job"},
    {"ACTIVE", "active_runs max_active_runs", active_runs_cell},
    {"LATEST-RUN", "runs/0/id", text_or_dash},
    {"STARTED", "runs/0/started_at", time_of},
    {"STATUS", "runs/0/status", latest_status_cell},
    {"STEPS", "runs/0/counts", latest_steps_cell},
    {"NOTE", "runs/0/cause failed_pipeline_run", pipeline_note_cell}};
constexpr Column kPipelineRunColumns[] = {{"RUN", "id"},
                                          {"ROOT", "job"},
                                          {"SCHEDULED", "scheduled_at", time_of},
                                          {"STARTED", "started_at", time_of},
                                          {"STATUS", "status", text_or_dash},
                                          {"STEPS", "counts", step_counts_text}};
constexpr Column kStepColumns[] = {{"STEP", "+label"},
                                   {"OUTCOME", "text still_running", step_outcome_cell},
                                   {"DURATION", "started_at finished_at", elapsed_text},
                                   {"RUN", "run_id", text_or_dash},
                                   {"VALUES", "values", pairs_or_dash}};

// A step with several parents is drawn once, below the last of them to be drawn.
class StepTree {
 public:
  explicit StepTree(const json::array& steps) {
    for (const json::value& value : steps) {
      const json::object* step = value.if_object();
      if (step == nullptr) continue;
      std::vector<std::string> parents = strings_in(*step, "parents");
      if (parents.empty()) parents.emplace_back();
      undrawn_parents_[step] = parents.size();
      for (const std::string& parent : parents) children_[parent].push_back(step);
    }
    push_children("", "");
    while (!stack_.empty()) draw_next();
  }

  std::string text() const { return table_text(kStepTable, rows_); }

 private:
  struct Branch {
    const json::object* step;
    std::string parent;
    std::string indent;
    bool is_last;
  };

  void push_children(const std::string& parent, const std::string& indent) {
    auto steps = std::exchange(children_[parent], {});
    std::erase_if(steps, [this](const json::object* step) { return --undrawn_parents_[step] > 0; });
    std::ranges::reverse(steps);
    for (const json::object* step : steps)
      stack_.push_back({step, parent, indent, step == steps.front()});
  }

  void draw_next() {
    const auto [step, parent, indent, is_last] = std::move(stack_.back());
    stack_.pop_back();
    const std::string job = text_of(*step, "job");
    const bool is_deep = indent.size() >= kTreeIndentLimit;
    std::vector<std::string> others = strings_in(*step, "parents");
    if (!is_deep) std::erase(others, parent);
    std::string label = indent;
    label.append(parent.empty() ? "" : is_last ? "`- " : "|- ").append(job);
    if (!others.empty())
      label += (is_deep ? " (after " : " (also after ") +
               (others.size() > 2 ? count_text(others.size(), "job") : joined(others)) + ")";
    rows_.emplace_back(*step).get_object()["+label"] = label;
    push_children(job, parent.empty() || is_deep ? indent : indent + (is_last ? "   " : "|  "));
  }

  std::map<std::string, std::vector<const json::object*>> children_;
  std::map<const json::object*, std::size_t> undrawn_parents_;
  std::vector<Branch> stack_;
  json::array rows_;
};

std::string step_deadline_text(const json::object& step) {
  std::string text = "Deadline of " + text_of(step, "job") + ": " + time_of(step, "finish_by");
  if (step.contains("expected_end")) text += ", expected end " + time_of(step, "expected_end");
  if (instant_of(step, "expected_end") > instant_of(step, "finish_by")) text += " (too late)";
  return text;
}

std::string pipeline_notes(const json::object& run) {
  std::string text;
  if (text_of(run, "omitted_steps") != "0")
    text += "\nFurther steps, not shown: " + text_of(run, "omitted_steps");
  for (const json::value& value : array_in(run, "steps")) {
    if (const json::object* step = value.if_object(); step && step->contains("cause"))
      text +=
          "\nResult of " + text_of(*step, "job") + ": " + with_shown_times(text_of(*step, "cause"));
    if (const json::object* step = value.if_object(); step && step->contains("warning"))
      text += "\nWarning for " + text_of(*step, "job") + ": " + text_of(*step, "warning");
    if (const json::object* step = value.if_object(); step && step->contains("finish_by"))
      text += "\n" + step_deadline_text(*step);
  }
  std::map<std::string, std::vector<std::string>> changed;
  for (const json::value& value : array_in(run, "changes")) {
    if (const json::object* change = value.if_object())
      changed[text_of(*change, "change")].push_back(text_of(*change, "job"));
  }
  for (const auto& [change, jobs] : changed)
    text += "\nJobs " + change + " since it began: " + step_names_text(jobs);
  return text;
}

// The step that the run's cause names: the first that was unsuccessful, and at best not blocked.
const json::object* find_first_failure(const json::object& run) {
  if (!text_of(run, "cancelled_by").empty()) return nullptr;
  const json::object* blocked = nullptr;
  for (const json::value& value : array_in(run, "steps")) {
    const json::object* step = value.if_object();
    const std::string outcome = step == nullptr ? "" : text_of(*step, "outcome");
    if (std::ranges::contains(kOwnFailures, outcome)) return step;
    if (outcome == "blocked" && blocked == nullptr) blocked = step;
  }
  return blocked;
}

}  // namespace

const Table kPipelineTable{"Pipeline", kPipelineColumns, "job"};
const Table kPipelineRunTable{"PipelineRun", kPipelineRunColumns, "id"};
const Table kStepTable{"PipelineStep", kStepColumns};

std::vector<std::string> strings_in(const json::object& object, std::string_view field) {
  std::vector<std::string> strings;
  for (const json::value& value : array_in(object, field)) {
    if (value.is_string()) strings.emplace_back(value.get_string());
  }
  return strings;
}

std::string step_names_text(const std::vector<std::string>& names) {
  if (names.size() <= kNamedStepsLimit) return joined(names);
  return joined(std::span(names).first(kNamedStepsLimit)) + " and " +
         std::to_string(names.size() - kNamedStepsLimit) + " more";
}

std::string pipeline_text(const json::object& run, const std::string& job) {
  std::string text = "Pipeline run " + text_of(run, "id") + " of " + text_of(run, "job") + ": " +
                     text_or_dash(run, "status") + "\nStarted at " + time_of(run, "started_at");
  if (!text_of(run, "scheduled_at").empty())
    text += (is_true(run, "is_backfill") ? ", as a backfill of " : ", scheduled for ") +
            time_of(run, "scheduled_at");
  if (run.contains("from_step")) text += ", from step " + text_of(run, "from_step");
  if (text_of(run, "resumes") != "0") text += "\nResumed by " + text_of(run, "resumed_by");
  if (run.contains("expected_end")) text += "\nExpected end: " + time_of(run, "expected_end");
  if (!text_of(run, "cause").empty()) text += "\nCause: " + with_shown_times(text_of(run, "cause"));
  text += "\n\n" + StepTree(array_in(run, "steps")).text() + pipeline_notes(run);
  for (const std::string& line : resume_advice(run, job)) text += "\n" + line;
  return text;
}

std::vector<std::string> resume_advice(const json::object& run, const std::string& job) {
  std::vector<std::string> lines = strings_in(run, "resume_obstacles");
  for (std::string& line : lines) line.insert(0, "Note: ");
  const std::string id = text_of(run, "id");
  const json::object* failure = find_first_failure(run);
  if (failure != nullptr && text_of(*failure, "changed") == "deleted") {
    lines.push_back(fmt::format(
        "To go on without it: dkron pipeline mark {} {} --pipeline {} --done --reason deleted",
        text_of(*failure, "job"), id, job));
  }
  const bool may_be_finished = is_true(run, "may_have_been_finished");
  if (may_be_finished)
    lines.emplace_back("Note: it may have been finished before the restore or recovery");
  const bool has_doubt =
      may_be_finished || std::ranges::any_of(array_in(run, "steps"), [](const json::value& step) {
        return step.is_object() && is_true(step.get_object(), "may_have_run");
      });
  const std::string resume = "dkron pipeline resume " + job + " " + id;
  if (is_true(run, "can_resume"))
    lines.push_back(has_doubt ? "If it is safe to repeat what may have run: " + resume +
                                    " --include-may-have-run"
                              : "To continue: " + resume);
  return lines;
}

}  // namespace dkron::cli
