#include "coordination/recover/online/job_diff.h"

#include <gtest/gtest.h>

namespace dkron::recover {
namespace {

model::Job job_named(const std::string& name, const std::string& parent = {}) {
  model::Job job;
  job.name = name;
  job.schedule = "@manually";
  job.parent_job = parent;
  return job;
}

TEST(JobDiff, ignores_what_the_server_computes) {
  model::Job used = job_named("a");
  used.success_count = 3;
  used.uid = used.revision = used.version = 9;
  used.next = used.last_success = Instant::from_unix(1'000);
  used.dependent_jobs = {"child"};
  used.status = "success";
  EXPECT_TRUE(compare_jobs({used}, {job_named("a")}).empty());
}

TEST(JobDiff, names_the_side_and_the_fields) {
  model::Job changed = job_named("b");
  changed.disabled = true;
  changed.jitter = seconds(5);
  const auto differences =
      compare_jobs({job_named("a"), changed}, {job_named("b"), job_named("c")});
  ASSERT_EQ(differences.size(), 3U);
  EXPECT_FALSE(differences[0].cluster);
  EXPECT_EQ(differences[1].fields, (std::vector<std::string>{"disabled", "jitter"}));
  EXPECT_FALSE(differences[2].fenced);
}

TEST(JobDiff, a_merge_puts_parents_first_and_refuses_what_it_cannot_copy) {
  const JobDiff diff{"s1", compare_jobs({job_named("child", "parent"), job_named("parent")},
                                        {job_named("newer")})};
  const auto jobs = select_for_merge(diff, {"child", "parent", "child"});
  ASSERT_TRUE(jobs);
  ASSERT_EQ(jobs->size(), 2U);
  EXPECT_EQ(jobs->front().name, "parent");
  EXPECT_EQ(select_for_merge(diff, {"child", "typo"}).error().code, ErrorCode::NotFound);
  EXPECT_EQ(select_for_merge(diff, {"child"}).error().code, ErrorCode::InvalidArgument);
  EXPECT_EQ(select_for_merge(diff, {"newer"}).error().code, ErrorCode::InvalidArgument);
}

}  // namespace
}  // namespace dkron::recover
