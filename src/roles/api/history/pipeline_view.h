// A pipeline run as one caller sees it: the stored steps, and the jobs that have not been reached.
// Reads the disk: worker threads only.
#pragma once

#include <boost/json/object.hpp>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/state/pipelines/pipeline_rows.h"
#include "core/state/pipelines/resume_plan.h"
#include "domain/auth/authorize.h"

namespace dkron::api {

// The pipeline runs that have reached the job or may still do so, newest first.
Result<std::vector<store::PipelineRun>> list_pipeline_runs(const store::Reader& reader,
                                                           const std::string& job);

class PipelineView {
 public:
  static Result<PipelineView> read(const store::Reader& reader, const auth::Principal& caller,
                                   const store::PipelineRun& run);

  const store::PipelineStep* find(const std::string& job) const;
  // "(hidden N)" for a job that the caller may not read.
  std::string name_of(const std::string& job) const;
  // "blocked by extract", "waiting for left, right".
  std::string describe(const store::PipelineStep& step) const;
  boost::json::object to_json(std::size_t steps_limit, bool has_values) const;

 private:
  PipelineView(const auth::Principal& caller, store::PipelineRun run)
      : caller_(caller), run_(std::move(run)) {}
  Result<void> add_unreached(const store::Reader& reader);
  std::vector<const store::PipelineStep*> in_order() const;
  std::vector<std::string> awaited_by(const store::PipelineStep& step) const;
  boost::json::object step_json(const store::PipelineStep& step, bool has_values) const;

  const auth::Principal& caller_;
  store::PipelineRun run_;
  std::map<std::string, store::PipelineStep> steps_;
  mutable std::map<std::string, std::size_t> hidden_;
};

}  // namespace dkron::api
