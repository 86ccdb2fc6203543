// What a resume leaves undone around a step that runs after each of its parents.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace dkron::api {

using NameOfJob = std::function<std::string(const std::string&)>;

// One clause for each of these lists of state::ResumePlan that is not empty, in this order.
// `pipeline_run` is 0 for several runs.
std::vector<std::string> list_resume_caveats(const std::vector<std::string>& merged,
                                             const std::vector<std::string>& passed_over,
                                             const std::string& root, std::int64_t pipeline_run,
                                             const NameOfJob& name_of);
// The clause for `merged` alone, which must not be empty.
std::string describe_merged_step(const std::vector<std::string>& merged, const NameOfJob& name_of);

}  // namespace dkron::api
