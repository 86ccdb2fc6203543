#include "domain/model/jobs/job_order.h"

#include <gtest/gtest.h>

#include <sstream>

namespace dkron::model {
namespace {

// "a b/a c/a/b" lists jobs as name/parent/parent. In the result, "|" ends a tree and "!" marks a
// job in a cycle.
std::string trees_of(const std::string& text) {
  JobOrder order;
  std::istringstream words(text);
  for (std::string word; words >> word;) {
    std::vector<std::string> names;
    std::istringstream parts(word);
    for (std::string name; std::getline(parts, name, '/');) names.push_back(name);
    order.add(names.front(), {names.begin() + 1, names.end()});
  }
  const JobOrder::Arrangement arranged = order.arrange();
  std::string shown;
  std::size_t next = 0;
  for (const std::size_t end : arranged.tree_ends) {
    for (; next < end; ++next)
      shown.append(order.name(arranged.jobs[next])).append(next + 1 == end ? "|" : " ");
  }
  for (const auto job : arranged.in_cycles) shown.append("!").append(order.name(job));
  return shown;
}

TEST(JobOrder, parents_come_before_their_children_in_the_order_of_the_file) {
  EXPECT_EQ(trees_of(""), "");
  EXPECT_EQ(trees_of("c/b b/a a d"), "a b c|d|");
  EXPECT_EQ(trees_of("a x/a y/a z/x"), "a x z y|");
}

TEST(JobOrder, a_child_of_several_comes_after_the_last) {
  EXPECT_EQ(trees_of("d/b/c b/a c/a a"), "a b c d|");
  EXPECT_EQ(trees_of("x o z/x/y y"), "x y z|o|");
}

TEST(JobOrder, a_parent_may_be_stored_already) {
  EXPECT_EQ(trees_of("k/elsewhere a"), "k|a|");
}

TEST(JobOrder, later_definitions_of_a_name_follow_the_first) {
  EXPECT_EQ(trees_of("s t s"), "s s|t|");
}

TEST(JobOrder, finds_jobs_that_are_their_own_ancestors) {
  EXPECT_EQ(trees_of("ok a/b b/a"), "ok|!a!b");
  EXPECT_EQ(trees_of("a b/a/c c/b"), "a|!b!c");
  EXPECT_EQ(trees_of("a/a"), "!a");
}

TEST(JobOrder, orders_a_long_chain_that_is_listed_backwards) {
  constexpr JobOrder::Number kCount = 20'000;
  JobOrder order;
  for (JobOrder::Number i = 0; i < kCount; ++i)
    order.add(std::to_string(i), {std::to_string(i + 1)});
  const auto arranged = order.arrange();
  ASSERT_EQ(arranged.jobs.size(), kCount);
  EXPECT_EQ(arranged.jobs.front(), kCount - 1);
}

}  // namespace
}  // namespace dkron::model
