// The variables of a pipeline's root: where each came from, and which of them a step gets.
//
// A default of the root is the weakest source of a variable, and an input that a user gave is the
// strongest. A variable that the root does not declare may be a password, so it stays in the root's
// team. Reads the disk: worker threads and the Raft thread only.
#pragma once

#include <set>
#include <string>

#include "core/state/features.h"
#include "core/state/pipelines/pipeline.h"
#include "domain/model/pipeline_context.h"

namespace dkron::state {

// Below it, every variable of the root counts as a declared input that a user gave.
inline constexpr ClusterVersion kInputOriginsVersion = 11;

// `root` is the first run of a pipeline run, before it gets the defaults of its job.
store::InputOrigins find_input_origins(const store::JobDefinition& job,
                                       const store::OpenGroup& root);

// Keeps the variables that the root does not declare out of the job's request, unless it names
// them. Returns a warning, or an empty text.
std::string withhold_from_request(const store::JobDefinition& job, store::OpenGroup* run);

// Whether a setting has the text. A whole name must not be the beginning of a longer one.
bool settings_contain(const store::JobDefinition& job, const std::string& text, bool is_whole);
bool is_variable_character(char c);

// The root's variables, as they concern one step. It refers to its arguments.
class RootInputs {
 public:
  static Result<RootInputs> read(const Pipeline& pipeline, const store::JobDefinition& job);

  // Whether the step must not get the variable, under its own name or as a value.
  bool is_withheld(const std::string& name) const {
    return is_other_team_ && undeclared_.contains(name);
  }
  // Call it after the step has received its values. Returns a warning about what the step does not
  // get, or else an empty text.
  Result<std::string> pass_to(store::OpenGroup* run) const;
  // For a run that already has its variables: that of the root, or a replay from before version 11.
  void classify(store::OpenGroup* run) const;

 private:
  RootInputs(const Pipeline& pipeline, const store::JobDefinition& job)
      : pipeline_(pipeline), job_(job) {}

  bool is_default(const std::string& name) const {
    return knows_origins_ && !given_.contains(name) && !undeclared_.contains(name);
  }
  bool has_value(const store::OpenGroup& run, const std::string& name) const;
  Result<std::string> pass_variable(const std::string& name, const std::string& value,
                                    store::OpenGroup* run) const;

  const Pipeline& pipeline_;
  const store::JobDefinition& job_;
  bool knows_origins_ = false;
  bool is_other_team_ = false;
  model::Values variables_;
  std::set<std::string> given_;
  std::set<std::string> undeclared_;
};

}  // namespace dkron::state
