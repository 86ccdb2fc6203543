// What a resume leaves undone around a step that runs after each of its parents.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace dkron::api {

using NameOfJob = std::function<std::string(const std::string&)>;

// Both take a list of state::ResumePlan, and return a clause, or "" for an empty list.
std::string describe_merged_step(const std::vector<std::string>& steps, const NameOfJob& name_of);
// `pipeline_run` is 0 for several runs.
std::string describe_passed_step(const std::vector<std::string>& steps, const std::string& root,
                                 std::int64_t pipeline_run, const NameOfJob& name_of);

}  // namespace dkron::api
