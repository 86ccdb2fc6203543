#include "roles/api/pipelines/resume_caveats.h"

#include <fmt/format.h>

namespace dkron::api {
namespace {

const char* others_of(const std::vector<std::string>& steps) {
  return steps.size() > 1 ? ", like other steps," : "";
}

}  // namespace

std::string describe_merged_step(const std::vector<std::string>& steps, const NameOfJob& name_of) {
  if (steps.empty()) return "";
  return fmt::format(
      "a resume starts step {0}{1} only once, although its runs had different values; to keep "
      "those, repeat each failed run with `dkron job replay {0} RUN`",
      name_of(steps.front()), others_of(steps));
}

std::string describe_passed_step(const std::vector<std::string>& steps, const std::string& root,
                                 std::int64_t pipeline_run, const NameOfJob& name_of) {
  if (steps.empty()) return "";
  return fmt::format(
      "step {0}{1} has run for another parent, and does not run again; if it must, use `dkron "
      "pipeline resume {2} {3} --from {0}` afterwards",
      name_of(steps.front()), others_of(steps), name_of(root),
      pipeline_run == 0 ? "RUN" : std::to_string(pipeline_run));
}

}  // namespace dkron::api
