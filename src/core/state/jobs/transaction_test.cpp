#include "core/state/jobs/transaction.h"

#include "core/state/test_support.h"

namespace dkron::state {
namespace {

using testing_support::Bench;
using testing_support::job_named;

raft::Command set_command(const std::string& name, const std::string& parent = "") {
  store::SetJobCommand command;
  *command.mutable_definition() = job_named(name, parent);
  return make_command(Kind::SetJob, command);
}

ErrorCode set_if(Bench& bench, const std::string& name, Condition condition) {
  return bench.apply(with_options(set_command(name), name, {std::move(condition), {}})).code;
}

TEST(Transaction, a_write_happens_only_on_its_condition) {
  using Kind = Condition::Kind;
  Bench bench;
  EXPECT_EQ(set_if(bench, "a", {Kind::Exists, {}}), ErrorCode::Conflict);
  EXPECT_EQ(set_if(bench, "a", {Kind::Revision, {0}}), ErrorCode::Conflict);
  EXPECT_EQ(set_if(bench, "a", {Kind::Absent, {}}), ErrorCode::Ok);
  const std::uint64_t revision = bench.definition("a").revision();
  EXPECT_EQ(set_if(bench, "a", {Kind::Absent, {}}), ErrorCode::Conflict);
  EXPECT_EQ(set_if(bench, "a", {Kind::Revision, {revision + 1}}), ErrorCode::Conflict);
  EXPECT_EQ(bench.definition("a").revision(), revision);
  EXPECT_EQ(set_if(bench, "a", {Kind::Revision, {3, revision}}), ErrorCode::Ok);
  EXPECT_GT(bench.definition("a").revision(), revision);
  EXPECT_EQ(set_if(bench, "a", {Kind::Exists, {}}), ErrorCode::Ok);
}

TEST(Transaction, all_steps_or_none) {
  Bench bench;
  store::TransactionCommand tree;
  add_step(set_command("root"), &tree);
  add_step(set_command("child", "root"), &tree);
  auto broken = tree;
  add_step(set_command("lost", "nobody"), &broken);
  const auto before = bench.dump();
  EXPECT_EQ(bench.apply(Kind::Transaction, broken).code, ErrorCode::NotFound);
  EXPECT_EQ(bench.dump(), before);
  EXPECT_TRUE(bench.changes.empty());
  EXPECT_EQ(bench.apply(Kind::Transaction, tree).code, ErrorCode::Ok);
  EXPECT_EQ(bench.state("root").dependent_jobs_size(), 1);
}

TEST(Transaction, the_same_question_has_the_same_outcome_and_another_one_is_refused) {
  Bench bench;
  const auto ask = [&](const std::string& name, std::uint64_t fingerprint) {
    return bench.apply(with_options(set_command(name), name, {{}, {77, fingerprint}})).code;
  };
  EXPECT_EQ(ask("a", 1), ErrorCode::Ok);
  const std::uint64_t revision = bench.definition("a").revision();
  EXPECT_EQ(ask("a", 1), ErrorCode::Ok);
  EXPECT_EQ(bench.definition("a").revision(), revision);
  EXPECT_EQ(ask("b", 2), ErrorCode::Conflict);
  EXPECT_EQ(bench.definition("b").name(), "");
}

TEST(Transaction, what_was_refused_may_be_asked_again_under_its_key) {
  Bench bench;
  const auto ask = [&] {
    return bench.apply(with_options(set_command("k", "p"), "k", {{}, {78, 5}})).code;
  };
  EXPECT_EQ(ask(), ErrorCode::NotFound);
  bench.set_job(job_named("p"));
  EXPECT_EQ(ask(), ErrorCode::Ok);
}

}  // namespace
}  // namespace dkron::state
