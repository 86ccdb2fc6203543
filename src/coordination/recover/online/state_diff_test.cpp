#include "coordination/recover/online/state_diff.h"

#include <gmock/gmock.h>

#include <ranges>

#include "restore.pb.h"
#include "secrets.pb.h"

namespace dkron::recover {
namespace {

using DiffRow = std::pair<const std::string, std::string>;

DiffRow job_row(const std::string& name, const std::string& parent = {}, std::uint64_t uid = 1) {
  store::JobDefinition job;
  job.set_name(name);
  job.set_parent_job(parent);
  job.set_uid(uid);
  job.set_revision(uid);
  return {"j/" + name, job.SerializeAsString()};
}

DiffRow secret_row(std::int64_t changed_at, const std::string& ciphertext) {
  store::Secret secret;
  secret.mutable_changed_at()->set_seconds(changed_at);
  secret.mutable_value()->set_ciphertext(ciphertext);
  return {"v/db", secret.SerializeAsString()};
}

StateDiff diff_of(std::initializer_list<DiffRow> fenced, std::initializer_list<DiffRow> cluster) {
  return compare_states("s1", {.rows = fenced}, {.rows = cluster});
}

TEST(StateDiff, ignores_revisions_and_key_rotations) {
  EXPECT_TRUE(diff_of({job_row("a", "", 9), secret_row(1, "x")}, {job_row("a"), secret_row(1, "y")})
                  .differences.empty());
}

TEST(StateDiff, names_the_side_and_the_fields_but_no_secret) {
  const std::string text =
      to_json(diff_of({job_row("a"), job_row("b", "a"), secret_row(2, "hidden")},
                      {job_row("b"), {"t/p/ops", ""}, secret_row(1, "hidden")}));
  for (const char* part : {R"("a","difference":"only_on_fenced")", R"("fields":["parent_job"])",
                           R"("ops","difference":"only_on_cluster","kind":"policies")",
                           R"("db","difference":"changed","kind":"secrets")"})
    EXPECT_THAT(text, testing::HasSubstr(part));
  EXPECT_EQ(text.find("hidden"), std::string::npos);
}

TEST(StateDiff, a_merged_job_brings_its_hold_and_comes_before_the_pause) {
  const StateDiff diff = diff_of({job_row("a"), {"~holds/a", ""}, {"~pauses/submissions", ""}}, {});
  const auto steps = plan_merge(diff, {"pauses/submissions", "jobs/a", "holds/a"}).value();
  EXPECT_THAT(steps | std::views::transform(&MergeStep::what) |
                  std::views::filter([](const auto& what) { return !what.empty(); }) |
                  std::ranges::to<std::vector>(),
              testing::ElementsAre("the jobs", "pauses/submissions"));
  EXPECT_EQ(plan_merge(diff, {"holds/a"}).error().code, ErrorCode::InvalidArgument);
}

TEST(StateDiff, a_merge_puts_dependencies_first_and_refuses_what_it_cannot_copy) {
  const StateDiff diff =
      diff_of({job_row("child", "parent"), job_row("parent"), {"t/p/ops", ""}, {"t/t/a", ""}},
              {job_row("newer")});
  const auto steps =
      plan_merge(diff, {"jobs/child", "tokens/a", "jobs/parent", "policies/ops", "tokens/a"});
  ASSERT_EQ(steps.value().size(), 5U) << "the jobs' upload has a beginning and an end";
  EXPECT_EQ(steps->front().what, "policies/ops");
  store::RestoreObjectsCommand jobs;
  ASSERT_TRUE(jobs.ParseFromString(std::get<state::Write>(steps->at(3).request).payload));
  EXPECT_THAT(jobs.jobs(), testing::ElementsAre("parent", "child"));
  EXPECT_EQ(plan_merge(diff, {"jobs/child", "typo"}).error().code, ErrorCode::NotFound);
  EXPECT_EQ(plan_merge(diff, {"jobs/child"}).error().code, ErrorCode::InvalidArgument);
  EXPECT_EQ(plan_merge(diff, {"jobs/newer"}).error().code, ErrorCode::InvalidArgument);
}

}  // namespace
}  // namespace dkron::recover
