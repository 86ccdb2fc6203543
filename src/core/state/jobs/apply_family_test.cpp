#include <gtest/gtest.h>

#include "core/state/test_support.h"

namespace dkron::state {
namespace {

using testing_support::at;
using testing_support::Bench;
using testing_support::job_named;
using testing_support::kStart;

store::JobDefinition child_of(const std::string& name, const std::vector<std::string>& parents,
                              const std::string& needed = "") {
  store::JobDefinition definition = job_named(name);
  for (const std::string& parent : parents) definition.add_parents(parent);
  definition.set_parents_needed(needed);
  return definition;
}

// The children that the last command found ready.
std::vector<std::string> ready(const Bench& bench) {
  std::vector<std::string> names;
  for (const FollowUpOpened& opened : bench.changes_of<FollowUpOpened>()) {
    for (const std::string& name : opened.follow_up.children()) names.push_back(name);
  }
  return names;
}

void start(Bench* bench, const std::string& child, const std::string& parent,
           std::int64_t parent_group, std::int64_t group, bool has_node = true) {
  store::DependentRunCommand command;
  command.set_name(child);
  command.set_parent_uid(bench->definition(parent).uid());
  command.set_parent_group(parent_group);
  command.set_group(group);
  if (has_node) command.add_targets("n1");
  model::set_time(command.mutable_now(), at(kStart + group));
  EXPECT_EQ(bench->apply(Kind::DependentRun, command).code, ErrorCode::Ok);
}

using Names = std::vector<std::string>;

// root, and behind it left and right.
void add_diamond(Bench* bench) {
  bench->set_job(job_named("root"));
  bench->set_job(job_named("left", "root"));
  bench->set_job(job_named("right", "root"));
}

TEST(Family, what_keeps_a_child_from_running_stands_in_its_ledger) {
  Bench bench;
  bench.set_job(job_named("root"));
  store::JobDefinition child = job_named("child", "root");
  child.set_concurrency("forbid");
  bench.set_job(child);
  const std::int64_t second = 1'000'000'000;
  for (const std::int64_t run : {1, 2, 3}) {
    bench.launch("root", run);
    bench.finish("root", run, true);
    start(&bench, "child", "root", run, 10 * second + run);
  }
  std::vector<store::LedgerRow> rows;
  const std::string prefix = store::keys::ledger_of(bench.definition("child").uid());
  for (auto it = bench.store.rows().lower_bound(prefix);
       it != bench.store.rows().end() && it->first.starts_with(prefix); ++it)
    rows.emplace_back().ParseFromString(it->second);
  ASSERT_EQ(rows.size(), 1U) << "twice for the same reason";
  EXPECT_EQ(rows[0].reason(), store::LedgerRow::CONCURRENCY);
  EXPECT_EQ(rows[0].blocked_by(), 10 * second + 1);
  EXPECT_EQ(rows[0].count(), 2U);
  EXPECT_EQ(model::get_time(rows[0].last()), Instant::from_unix_nanos(10 * second + 3));
}

TEST(Family, a_child_waits_for_all_parents_of_one_root_run) {
  Bench bench;
  add_diamond(&bench);
  bench.set_job(child_of("last", {"left", "right"}));
  for (const std::int64_t run : {1, 2}) {
    bench.launch("root", run);
    bench.finish("root", run, true);
    EXPECT_EQ(ready(bench), (Names{"left", "right"}));
    start(&bench, "left", "root", run, 10 + run);
    start(&bench, "right", "root", run, 20 + run);
  }
  // Both have run, but not for the same run of the root.
  bench.finish("left", 11, true);
  bench.finish("right", 22, true);
  EXPECT_EQ(ready(bench), Names{});
  bench.finish("left", 12, true);
  EXPECT_EQ(ready(bench), Names{"last"});
  bench.finish("right", 21, false);
  EXPECT_EQ(ready(bench), Names{});
  EXPECT_EQ(bench.count("p/"), 1U);
}

TEST(Family, a_parent_that_finds_no_node_has_failed_for_its_children_too) {
  Bench bench;
  bench.set_job(job_named("root"));
  bench.set_job(job_named("next", "root"));
  store::JobDefinition handler = job_named("handler", "root");
  handler.set_on_parent("failure");
  bench.set_job(handler);
  bench.launch("root", 1, {});
  EXPECT_EQ(ready(bench), Names{"handler"});
}

TEST(Family, a_run_that_was_replaced_starts_no_children) {
  Bench bench;
  store::JobDefinition root = job_named("root");
  root.set_concurrency("replace");
  bench.set_job(root);
  store::JobDefinition handler = job_named("handler", "root");
  handler.set_on_parent("failure");
  bench.set_job(handler);
  bench.launch("root", 1);
  bench.launch("root", 2);
  bench.finish("root", 1, false);
  EXPECT_EQ(ready(bench), Names{});
  bench.finish("root", 2, false);
  EXPECT_EQ(ready(bench), Names{"handler"});
}

TEST(Family, a_child_may_run_behind_any_parent) {
  Bench bench;
  bench.set_job(job_named("a"));
  bench.set_job(job_named("b"));
  bench.set_job(child_of("c", {"a", "b"}, "any"));
  for (const char* parent : {"a", "b"}) {
    bench.launch(parent, 1);
    bench.finish(parent, 1, true);
    EXPECT_EQ(ready(bench), Names{"c"});
  }
}

TEST(Family, runs_that_never_get_whole_leave_room_for_others) {
  Bench bench;
  add_diamond(&bench);
  bench.set_job(child_of("last", {"root", "left"}));
  for (std::int64_t run = 1; run <= 150; ++run) {
    bench.launch("root", run);
    bench.finish("root", run, true);
  }
  EXPECT_EQ(bench.count("p/"), kGatherings);
  store::DeleteJobCommand removal;
  removal.set_name("last");
  bench.apply(Kind::DeleteJob, removal);
  EXPECT_EQ(bench.count("p/"), 0U);
}

TEST(Family, refuses_cycles_and_parents_that_have_no_run_in_common) {
  Bench bench;
  add_diamond(&bench);
  bench.set_job(child_of("last", {"left", "right"}));
  const auto refusal = [&bench](const store::JobDefinition& definition) {
    store::SetJobCommand command;
    *command.mutable_definition() = definition;
    const auto outcome = bench.apply(Kind::SetJob, command);
    EXPECT_EQ(outcome.code, ErrorCode::InvalidArgument);
    return outcome.message;
  };
  EXPECT_EQ(refusal(job_named("root", "last")), "parent job cycle: root -> last -> left -> root");
  bench.set_job(job_named("other"));
  EXPECT_TRUE(
      refusal(child_of("x", {"left", "other"})).starts_with("the parents have no common ancestor"));
  bench.set_job(child_of("x", {"left", "other"}, "any"));
  bench.set_job(child_of("x", {"left", "root"}));
  EXPECT_EQ(bench.state("other").dependent_jobs_size(), 0);
  EXPECT_EQ(bench.state("root").dependent_jobs_size(), 3);
}

}  // namespace
}  // namespace dkron::state
