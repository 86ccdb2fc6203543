#include "domain/model/jobs/pipeline_warnings.h"

#include <gtest/gtest.h>

#include <map>

namespace dkron::model {
namespace {

TEST(PipelineWarnings, always_is_reported_only_where_a_failure_can_block_it) {
  std::map<std::string, Job> jobs;
  std::size_t lookups = 0;
  const auto warns = [&](const std::string& name, const std::vector<std::string>& parents,
                         const char* condition, const char* needed = "") {
    Job& job = jobs[name];
    job.parents = parents;
    job.on_parent = condition;
    job.parents_needed = needed;
    lookups = 0;
    const auto find = [&](const std::string& other) {
      ++lookups;
      return jobs[other];
    };
    return find_blocking_warning(job, find).has_value();
  };
  EXPECT_FALSE(warns("step", {"root"}, ""));
  EXPECT_FALSE(warns("last", {"step"}, "finally"));
  EXPECT_FALSE(warns("0", {"root", "last"}, "always"));
  EXPECT_TRUE(warns("join", {"root", "step"}, "always"));
  EXPECT_TRUE(warns("below", {"join"}, "always"));
  EXPECT_FALSE(warns("any", {"step", "root"}, "always", "any"));
  EXPECT_TRUE(warns("any", {"step", "join"}, "always", "any"));
  for (int i = 1; i < 100; ++i)
    EXPECT_FALSE(warns(std::to_string(i), {std::to_string(i - 1)}, "always"));
  EXPECT_EQ(lookups, Job::kParentsLimit);
}

TEST(PipelineWarnings, a_step_with_several_parents_counts_once) {
  for (const std::size_t size : {kSupportedPipelineSteps, kSupportedPipelineSteps + 1}) {
    const auto children = [size](const std::string& name) {
      std::vector<std::string> names;
      for (std::size_t i = std::stoul(name) + 1; i < size && names.size() < 2; ++i)
        names.push_back(std::to_string(i));
      return names;
    };
    EXPECT_EQ(find_size_warning("0", children).has_value(), size > kSupportedPipelineSteps);
  }
}

TEST(PipelineWarnings, dependencies_are_limited_too) {
  const auto children = [](const std::string& name) {
    std::vector<std::string> names;
    for (int i = std::stoi(name) + 1; i < 1'100 && names.size() < Job::kParentsLimit; ++i)
      names.push_back(std::to_string(i));
    return names;
  };
  EXPECT_NE(find_size_warning("0", children).value_or("").find("64000 dep"), std::string::npos);
}

}  // namespace
}  // namespace dkron::model
