#include <gtest/gtest.h>

#include "api/restore.h"
#include "model/job_json.h"

namespace dkron::api {
namespace {

// "a b/a c/b" (name/parent) -> "a b c" in trees divided by "|". "c/a/b" has two parents.
std::string trees_of(const std::string& text) {
  std::vector<model::Job> jobs;
  for (std::size_t at = 0; at < text.size();) {
    const std::string word = text.substr(at, text.find(' ', at) - at);
    at += word.size() + 1;
    std::size_t slash = std::min(word.find('/'), word.size());
    model::Job job;
    job.name = word.substr(0, slash);
    while (slash < word.size()) {
      const std::size_t end = std::min(word.find('/', slash + 1), word.size());
      job.parents.push_back(word.substr(slash + 1, end - slash - 1));
      slash = end;
    }
    if (job.parents.size() == 1) {
      job.parent_job = job.parents.front();
      job.parents.clear();
    }
    jobs.push_back(std::move(job));
  }
  const auto trees = make_trees(std::move(jobs));
  if (!trees) return trees.error().message;
  std::string told;
  for (const JobTree& tree : *trees) {
    for (const model::Job& job : tree)
      told += (told.empty() || told.back() == '|' ? "" : " ") + job.name;
    told += '|';
  }
  return told;
}

TEST(JobTrees, parents_come_before_their_children_in_the_order_of_the_file) {
  EXPECT_EQ(trees_of(""), "");
  EXPECT_EQ(trees_of("c/b b/a a d"), "a b c|d|");
  EXPECT_EQ(trees_of("a x/a y/a z/x"), "a x z y|");
}

TEST(JobTrees, a_child_of_several_comes_behind_the_last) {
  EXPECT_EQ(trees_of("d/b/c b/a c/a a"), "a b c d|");
  EXPECT_EQ(trees_of("x z/x/y y o"), "x y z|o|");
  EXPECT_EQ(trees_of("a b/a/c c/b"), "job b is its own ancestor: its parents form a cycle");
}

TEST(JobTrees, a_parent_may_be_stored_already) {
  EXPECT_EQ(trees_of("k/elsewhere a"), "k|a|");
}

TEST(JobTrees, later_definitions_of_a_name_follow_the_first) {
  EXPECT_EQ(trees_of("s t s"), "s s|t|");
}

TEST(JobTrees, refuses_jobs_that_are_their_own_ancestors) {
  EXPECT_EQ(trees_of("ok a/b b/a"), "job a is its own ancestor: its parents form a cycle");
  EXPECT_EQ(trees_of("a/a"), "job a is its own ancestor: its parents form a cycle");
}

}  // namespace
}  // namespace dkron::api
