#include "core/state/test_support.h"
#include "core/state/views.h"

namespace dkron::state {
namespace {

using testing_support::at;
using testing_support::Bench;
using testing_support::job_named;
using testing_support::kStart;
using testing_support::refused;

TEST(NodeDrain, is_idempotent_and_counts_the_active_runs) {
  Bench bench;
  bench.set_job(job_named("a"));
  bench.launch("a", 1, {"n1", "n2"});
  bench.launch("a", 2, {"n1"});
  EXPECT_EQ(bench.set_drained("n1", true).active_runs(), 2U);
  EXPECT_EQ(bench.changes_of<DrainChanged>().size(), 1U);
  bench.finish("a", 1, true);
  const store::NodeDrainAnswer again = bench.set_drained("n1", true);
  EXPECT_FALSE(again.changed());
  EXPECT_EQ(again.active_runs(), 1U);
  EXPECT_TRUE(bench.set_drained("n1", false).changed());
  EXPECT_FALSE(bench.set_drained("n1", false).changed());
}

TEST(NodeDrain, refuses_new_runs_but_not_those_that_the_node_already_has) {
  Bench bench;
  bench.set_job(job_named("a"));
  bench.aim_at("a", 1);
  bench.set_drained("n1", true);
  refused(bench, Kind::Launch, bench.launch_of("a", 1, {"n2", "n1"}));
  store::ManualRunCommand manual;
  manual.set_name("a");
  manual.set_group(7);
  manual.add_targets("n1");
  refused(bench, Kind::ManualRun, manual);
  manual.set_is_recalled(true);
  EXPECT_EQ(bench.apply(Kind::ManualRun, manual).code, ErrorCode::Ok);
}

TEST(NodeDrain, an_attempt_is_not_moved_to_a_drained_node) {
  Bench bench;
  store::RetryCommand move;
  move.set_uid(bench.set_job(job_named("a")));
  bench.launch("a", 1);
  bench.set_drained("n2", true);
  move.set_group(1);
  move.set_node("n1");
  move.set_attempt(1);
  move.set_is_move(true);
  add_others(&move, {{"n2", 1}, {"n3", 1}});
  bench.apply(Kind::Retry, move);
  EXPECT_EQ(bench.changes_of<AttemptOpened>().at(0).node, "n3");
}

TEST(NodeDrain, a_job_whose_nodes_are_all_drained_fails_with_that_reason) {
  Bench bench;
  bench.set_job(job_named("a"));
  bench.aim_at("a", 1);
  store::LaunchCommand launch = bench.launch_of("a", 1, {});
  launch.set_is_drained(true);
  bench.apply(Kind::Launch, launch);
  EXPECT_EQ(bench.ledger("a").at(0).reason(), store::LedgerRow::DRAINED);
  EXPECT_EQ(bench.state("a").status(), "failed");
}

store::SetFencedServerCommand fence(const std::string& name, const std::string& address,
                                    std::int64_t second, bool forget = false) {
  store::SetFencedServerCommand command;
  command.mutable_server()->set_name(name);
  command.mutable_server()->set_address(address);
  model::set_time(command.mutable_server()->mutable_since(), at(kStart + second));
  command.set_forget(forget);
  return command;
}

TEST(FencedServers, are_keyed_by_name_and_address) {
  Bench bench;
  const auto list = [&bench] { return read_fenced_servers(bench.store.reader()).value(); };
  for (const char* address : {"a:1", "a:2", "a:3"})
    bench.apply(Kind::SetFencedServer, fence("s1", address, 1));
  bench.apply(Kind::SetFencedServer, fence("s2", "a:1", 1));
  bench.apply(Kind::SetFencedServer, fence("s1", "a:1", 2));
  ASSERT_EQ(list().size(), 4U);
  EXPECT_EQ(model::get_time(list()[0].since()), at(kStart + 1));
  bench.apply(Kind::SetFencedServer, fence("s1", "a:2", 3, true));
  EXPECT_EQ(list().size(), 3U);
  bench.apply(Kind::SetFencedServer, fence("s1", "", 3, true));
  ASSERT_EQ(list().size(), 1U);
  EXPECT_EQ(list()[0].name(), "s2");
  EXPECT_EQ(refused(bench, Kind::SetFencedServer, fence("s1", "", 3, true)).code,
            ErrorCode::NotFound);
}

TEST(FencedServers, are_limited) {
  Bench bench;
  for (int i = 0; i < 32; ++i) bench.apply(Kind::SetFencedServer, fence(std::to_string(i), "a", 1));
  EXPECT_EQ(refused(bench, Kind::SetFencedServer, fence("more", "a", 1)).code,
            ErrorCode::Overloaded);
  EXPECT_EQ(bench.apply(Kind::SetFencedServer, fence("0", "a", 2)).code, ErrorCode::Ok);
}

}  // namespace
}  // namespace dkron::state
