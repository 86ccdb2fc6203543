// `dkron pipeline`: one run of a job together with all jobs below it.
#include <array>
#include <boost/json.hpp>
#include <map>

#include "lib/base/clock.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "lib/net/http/http.h"
#include "tools/cli/commands.h"
#include "tools/cli/jobs/job_files.h"
#include "tools/cli/jobs/job_support.h"
#include "tools/cli/table.h"

namespace dkron::cli {
namespace {

constexpr std::array kPipelineListOptions{
    kApiAddr, kFormat, Option{"limit", Type::Int, "20", "Maximum number of runs, up to 100"}};
constexpr std::array kPipelineShowOptions{kApiAddr, kFormat};
constexpr std::array kPipelineResumeOptions{
    kApiAddr, Option{"dry-run", Type::Bool, "", "List the steps that would start, and run nothing"},
    Option{"include-may-have-run", Type::Bool, "",
           "Also start steps whose outcome a restore or recovery lost"}};

Result<std::string> pipeline_run_path(const Flags& flags) {
  if (flags.positional.empty()) return usage_error("expected a job name and an optional run ID");
  return job_path(flags.positional[0]) + "/pipeline-runs/" +
         net::encode_segment(flags.positional.size() > 1 ? flags.positional[1] : "latest");
}

std::vector<std::string> job_names_in(const json::object& object, std::string_view field) {
  std::vector<std::string> names;
  for (const json::value& name : array_in(object, field)) {
    if (name.is_string()) names.emplace_back(name.get_string());
  }
  return names;
}

std::string step_duration(const json::object& step) {
  return text_of(step, "started_at").empty() ? "-"
                                             : execution_duration(step, system_clock().wall());
}

std::string pipeline_table(const json::array& runs) {
  std::vector<std::vector<std::string>> rows;
  for (const json::value& value : runs) {
    const json::object* run = value.if_object();
    if (run == nullptr) continue;
    std::map<std::string, int> counts;
    for (const json::value& step : array_in(*run, "steps")) {
      if (step.is_object()) ++counts[text_of(step.get_object(), "outcome")];
    }
    rows.push_back({text_of(*run, "id"), text_of(*run, "job"), time_of(*run, "scheduled_at"),
                    time_of(*run, "started_at"), text_of(*run, "status"),
                    joined(counts, ", ", [](const auto& count) {
                      return std::to_string(count.second) + " " + count.first;
                    })});
  }
  return format_table({"RUN", "ROOT", "SCHEDULED", "STARTED", "STATUS", "STEPS"}, rows);
}

// A step with several parents is drawn once, below the last of them to be drawn.
class StepTree {
 public:
  explicit StepTree(const json::array& steps) {
    for (const json::value& value : steps) {
      const json::object* step = value.if_object();
      if (step == nullptr) continue;
      std::vector<std::string> parents = job_names_in(*step, "parents");
      if (parents.empty()) parents.emplace_back();
      undrawn_parents_[step] = parents.size();
      for (const std::string& parent : parents) children_[parent].push_back(step);
    }
    draw_below("", "");
  }

  std::string text() const {
    return format_table({"STEP", "OUTCOME", "DURATION", "RUN", "VALUES"}, rows_);
  }

 private:
  void draw_below(const std::string& parent, const std::string& indent) {
    auto steps = std::exchange(children_[parent], {});
    std::erase_if(steps, [this](const json::object* step) { return --undrawn_parents_[step] > 0; });
    for (const json::object* step : steps) {
      const bool is_last = step == steps.back();
      const std::string job = text_of(*step, "job");
      std::vector<std::string> others = job_names_in(*step, "parents");
      std::erase(others, parent);
      std::string label = indent;
      label.append(parent.empty() ? "" : is_last ? "`- " : "|- ").append(job);
      if (!others.empty())
        label += " (also after " +
                 (others.size() > 2 ? count_text(others.size(), "job") : joined(others)) + ")";
      rows_.push_back({label, text_of(*step, "text"), step_duration(*step),
                       text_or_dash(*step, "run_id"), pairs_or_dash(*step, "values")});
      draw_below(job, parent.empty() ? "" : indent + (is_last ? "   " : "|  "));
    }
  }

  std::map<std::string, std::vector<const json::object*>> children_;
  std::map<const json::object*, std::size_t> undrawn_parents_;
  std::vector<std::vector<std::string>> rows_;
};

Result<int> list_pipelines(const Flags& flags) {
  DK_ASSIGN(const auto name, single_name(flags));
  return print_list(
      flags, kPipelineListOptions,
      job_path(name) + "/pipeline-runs?limit=" + flags.get("limit", kPipelineListOptions),
      pipeline_table);
}

std::string pipeline_text(const json::object& run, const std::string& job) {
  std::string text = "Pipeline run " + text_of(run, "id") + " of " + text_of(run, "job") + ": " +
                     text_of(run, "status") + "\nStarted at " + time_of(run, "started_at");
  if (!text_of(run, "scheduled_at").empty())
    text += (is_true(run, "is_backfill") ? ", as a backfill of " : ", scheduled for ") +
            time_of(run, "scheduled_at");
  if (text_of(run, "resumes") != "0") text += "\nResumed by " + text_of(run, "resumed_by");
  text += "\n\n" + StepTree(array_in(run, "steps")).text();
  if (text_of(run, "omitted_steps") != "0")
    text += "\nFurther steps, not shown: " + text_of(run, "omitted_steps");
  if (is_true(run, "can_resume"))
    text += "\nTo continue: dkron pipeline resume " + job + " " + text_of(run, "id");
  return text;
}

Result<int> show_pipeline(const Flags& flags) {
  DK_ASSIGN(const bool as_json, wants_json(flags, kPipelineShowOptions));
  DK_ASSIGN(const auto path, pipeline_run_path(flags));
  DK_ASSIGN(const auto run, object_from(client_of(flags).call("GET", path)));
  print_line(as_json ? formatted(flags, json::serialize(run))
                     : pipeline_text(run, flags.positional[0]));
  return 0;
}

Result<int> resume_pipeline(const Flags& flags) {
  DK_ASSIGN(const auto path, pipeline_run_path(flags));
  const bool is_dry_run = flags.is_on("dry-run");
  DK_ASSIGN(
      const auto response,
      client_of(flags).ask("POST", path + "/resume",
                           json::serialize(json::object{
                               {"dry_run", is_dry_run},
                               {"include_may_have_run", flags.is_on("include-may-have-run")}})));
  if (!ApiClient::is_success(response)) return fail(ErrorCode::Io, ApiClient::error_text(response));
  if (const std::string warning(net::find_header(response.headers, "X-Dkron-Warning"));
      !warning.empty())
    print_notes("warning: ", {warning});
  DK_ASSIGN(const auto run, object_from(response.body));
  print_line("pipeline run " + text_of(run, "id") +
             (is_dry_run ? " would resume from " : " resumed from ") +
             joined(job_names_in(run, "steps")));
  return 0;
}

}  // namespace

Command pipeline_command() {
  Command group;
  group.name = "pipeline";
  group.summary = "Show and resume runs of jobs that depend on each other";
  group.is_ours = true;
  group.commands = {
      {"list",
       "List the pipeline runs that include a job",
       "",
       "JOB",
       kPipelineListOptions,
       list_pipelines,
       {}},
      {"resume",
       "Resume a pipeline run from its failed steps",
       "Starts the failed steps of a pipeline run again, by default of the latest one. "
       "The\nscheduled time and the steps that succeeded are kept.",
       "JOB [RUN]",
       kPipelineResumeOptions,
       resume_pipeline,
       {}},
      {"show",
       "Show the outcome of every step of a pipeline run",
       "Shows a pipeline run as a tree, by default the latest one. JOB is any of its jobs.",
       "JOB [RUN]",
       kPipelineShowOptions,
       show_pipeline,
       {}},
  };
  return group;
}

}  // namespace dkron::cli
