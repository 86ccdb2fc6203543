#include "core/state/pipelines/root_inputs.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "core/state/access/access_rows.h"
#include "core/state/access/teams.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"

namespace dkron::state {
namespace {

constexpr std::string_view kNotDeclared = ", which that job does not declare in `inputs`";

bool starts_program(const store::JobDefinition& job) {
  constexpr std::array<std::string_view, 4> kExecutors{"shell", "docker", "kubernetes", "ecs"};
  return std::ranges::contains(kExecutors, job.executor());
}

// Whether the settings name a variable that neither the job nor every node sets.
bool asks_for_variable(const store::JobDefinition& job, const std::string& name) {
  constexpr std::array<std::string_view, 4> kOfNode{"PATH", "HOME", "SHELL", "TMPDIR"};
  const auto& config = job.executor_config().entries();
  const bool is_set = job.secrets().env().contains(name) ||
                      (config.contains("env") &&
                       ("," + config.at("env")).find("," + name + "=") != std::string::npos);
  if (is_set || !job.inputs().empty() || !starts_program(job) ||
      std::ranges::contains(kOfNode, name) || name.starts_with("LD_"))
    return false;
  return settings_contain(job, "$" + name, true) || settings_contain(job, "${" + name, true);
}

bool names_variable(const store::JobDefinition& job, const std::string& name) {
  return job.inputs().contains(name) || settings_contain(job, "DKRON_VALUE_" + name, true) ||
         settings_contain(job, "$" + name, true) || settings_contain(job, "${" + name, true);
}

bool has_default_for(const store::JobDefinition& job, const std::string& name) {
  const auto declared = job.inputs().find(name);
  return declared != job.inputs().end() && declared->second.has_default_value();
}

// Rows must be the same on every server, and the order of a stored map is not.
model::Values sorted_variables(const store::RunInputs& inputs) {
  return {inputs.env().begin(), inputs.env().end()};
}

// For a run whose inputs already include its defaults. A scheduled run has no others.
store::InputOrigins guess_origins(const store::JobDefinition& job, const store::RunInputs& inputs,
                                  bool is_scheduled) {
  store::InputOrigins origins;
  if (is_scheduled) return origins;
  for (const auto& [name, value] : sorted_variables(inputs)) {
    const auto declared = job.inputs().find(name);
    if (declared == job.inputs().end()) {
      origins.add_undeclared(name);
    } else if (!declared->second.has_default_value() || declared->second.default_value() != value) {
      origins.add_given(name);
    }
  }
  return origins;
}

Result<store::InputOrigins> read_origins(const Pipeline& pipeline) {
  const store::PipelineRun& run = pipeline.run();
  if (run.has_origins() || run.inputs().env().empty()) return run.origins();
  DK_ASSIGN(const auto root, read_message<store::JobDefinition>(
                                 pipeline.reader(), store::keys::definition(run.job())));
  return guess_origins(root, run.inputs(), run.has_scheduled_at());
}

std::string describe_missing_input(const std::string& name, std::string_view objection) {
  return ("it did not get the first job's input " + name).append(objection);
}

}  // namespace

bool is_variable_character(char c) {
  return c == '_' || (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

bool settings_contain(const store::JobDefinition& job, const std::string& text, bool is_whole) {
  for (const auto& [key, value] : job.executor_config().entries()) {
    for (auto at = value.find(text); at != std::string::npos; at = value.find(text, at + 1)) {
      if (!is_whole || !is_variable_character(value[at + text.size()])) return true;
    }
  }
  return false;
}

store::InputOrigins find_input_origins(const store::JobDefinition& job,
                                       const store::OpenGroup& root) {
  DK_ASSERT(!root.has_root());
  if (root.step().has_origins()) return root.step().origins();
  // The inputs that it has kept are the defaults of a scheduled run.
  if (root.finishes_owed()) return {};
  if (!root.repeats().empty() || root.is_recalled())
    return guess_origins(job, root.inputs(), root.has_scheduled_at());
  store::InputOrigins origins;
  for (const auto& [name, value] : sorted_variables(root.inputs()))
    job.inputs().contains(name) ? origins.add_given(name) : origins.add_undeclared(name);
  return origins;
}

std::string withhold_from_request(const store::JobDefinition& job, store::OpenGroup* run) {
  DK_ASSERT(run->has_step());
  store::OpenGroup::Step& step = *run->mutable_step();
  step.clear_unsent_values();
  if (starts_program(job)) return "";
  for (const std::string& name : step.origins().undeclared()) {
    if (step.received().contains(name) && !names_variable(job, name)) step.add_unsent_values(name);
  }
  if (step.unsent_values().empty() || job.executor() != "http") return "";
  return describe_missing_input(step.unsent_values(0), kNotDeclared);
}

Result<RootInputs> RootInputs::read(const Pipeline& pipeline, const store::JobDefinition& job) {
  RootInputs root(pipeline, job);
  const store::PipelineRun& run = pipeline.run();
  root.variables_ = sorted_variables(run.inputs());
  DK_ASSIGN(const auto cluster, read_cluster(pipeline.reader()));
  root.knows_origins_ = cluster_version_of(cluster) >= kInputOriginsVersion;
  if (!root.knows_origins_) return root;
  DK_ASSIGN(const auto origins, read_origins(pipeline));
  root.given_ = {origins.given().begin(), origins.given().end()};
  root.undeclared_ = {origins.undeclared().begin(), origins.undeclared().end()};
  // A root that replays a step has the variables that it did not ask for only as values.
  for (const auto& [name, value] : run.inherited()) {
    if (!root.is_default(name)) root.variables_.emplace(name, value);
  }
  if (root.undeclared_.empty()) return root;
  DK_ASSIGN(const bool is_one_team, are_of_one_team(pipeline.reader(), run.job(), job.name()));
  root.is_other_team_ = !is_one_team;
  return root;
}

Result<std::string> RootInputs::pass_to(store::OpenGroup* run) const {
  DK_ASSERT(run->has_step());
  std::string warning;
  for (const auto& [name, value] : variables_) {
    if (is_withheld(name) && names_variable(job_, name))
      warning = describe_missing_input(name, kNotDeclared);
    if (is_withheld(name)) continue;
    DK_ASSIGN(const std::string objection, pass_variable(name, value, run));
    if (!objection.empty()) warning = describe_missing_input(name, objection);
  }
  classify(run);
  const std::string unsent = withhold_from_request(job_, run);
  return warning.empty() ? unsent : warning;
}

// The origins are kept, because a replay of the step can become the root of another pipeline run.
void RootInputs::classify(store::OpenGroup* run) const {
  DK_ASSERT(run->has_step());
  if (!knows_origins_) return;
  store::OpenGroup::Step& step = *run->mutable_step();
  store::InputOrigins& origins = *step.mutable_origins();
  origins.Clear();
  step.clear_fallback_inputs();
  for (const auto& [name, value] : variables_) {
    const auto input = run->inputs().env().find(name);
    const bool has_input = input != run->inputs().env().end() && input->second == value;
    if (is_withheld(name)) {
      if (has_value(*run, name)) step.mutable_received()->erase(name);
      if (has_input) run->mutable_inputs()->mutable_env()->erase(name);
    } else if (undeclared_.contains(name)) {
      if (has_input || has_value(*run, name)) origins.add_undeclared(name);
    } else if (given_.contains(name)) {
      if (has_input || (has_value(*run, name) && !has_default_for(job_, name)))
        origins.add_given(name);
    } else if (has_input && !has_default_for(job_, name)) {
      step.add_fallback_inputs(name);
    }
  }
}

// A step above can have replaced the root's value.
bool RootInputs::has_value(const store::OpenGroup& run, const std::string& name) const {
  const auto received = run.step().received().find(name);
  return received != run.step().received().end() && received->second == variables_.at(name);
}

// Returns why the step does not get a variable that it asks for, or else an empty text. With
// policies, whoever runs the root may have no right to the step, and could take it over through a
// variable that it has not declared.
Result<std::string> RootInputs::pass_variable(const std::string& name, const std::string& value,
                                              store::OpenGroup* run) const {
  const auto declared = job_.inputs().find(name);
  if (declared != job_.inputs().end()) {
    if (is_default(name) && declared->second.has_default_value()) return "";
    const auto& options = declared->second.options();
    if (!options.empty() && !std::ranges::contains(options, value))
      return ", whose value is not among its own options";
  } else {
    if (!asks_for_variable(job_, name)) return "";
    DK_ASSIGN(const bool has_policies,
              has_rows(pipeline_.reader(), kPolicyRows, store::keys::end_of(kPolicyRows)));
    if (has_policies) return "; with access policies, it must declare that in `inputs`";
  }
  run->mutable_inputs()->mutable_env()->insert({name, value});
  return "";
}

}  // namespace dkron::state
