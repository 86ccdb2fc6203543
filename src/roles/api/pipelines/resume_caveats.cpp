#include "roles/api/pipelines/resume_caveats.h"

#include <fmt/format.h>

#include "lib/base/assert.h"

namespace dkron::api {
namespace {

const char* others_of(const std::vector<std::string>& steps) {
  return steps.size() > 1 ? ", like other steps," : "";
}

}  // namespace

std::string describe_merged_step(const std::vector<std::string>& merged, const NameOfJob& name_of) {
  DK_ASSERT(!merged.empty());
  return fmt::format(
      "a resume starts step {0}{1} only once, although its runs had different values; to keep "
      "those, repeat each failed run with `dkron job replay {0} RUN`",
      name_of(merged.front()), others_of(merged));
}

std::vector<std::string> list_resume_caveats(const std::vector<std::string>& merged,
                                             const std::vector<std::string>& passed_over,
                                             const std::string& root, std::int64_t pipeline_run,
                                             const NameOfJob& name_of) {
  std::vector<std::string> caveats;
  if (!merged.empty()) caveats.push_back(describe_merged_step(merged, name_of));
  if (passed_over.empty()) return caveats;
  caveats.push_back(fmt::format(
      "step {0}{1} has run for another parent, and does not run again; if it must, use `dkron "
      "pipeline resume {2} {3} --from {0}` afterwards",
      name_of(passed_over.front()), others_of(passed_over), name_of(root),
      pipeline_run == 0 ? "RUN" : std::to_string(pipeline_run)));
  return caveats;
}

}  // namespace dkron::api
