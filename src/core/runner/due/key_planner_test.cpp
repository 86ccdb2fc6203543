// The order in which overdue jobs take a concurrency key. In each test, `a` has the older time.
#include <string>
#include <tuple>

#include "core/runner/rules_fixture.h"

namespace dkron::runner {
namespace {

class KeyOrder : public testing_support::RulesFixture {
 protected:
  static std::string on_key(const std::string& concurrency = "queue") {
    return "concurrency: '" + concurrency + "' concurrency_key: 'k' ";
  }
  static std::string window(const std::string& policy, std::int64_t length_s) {
    return "missed_runs <policy: " + policy +
           " window_ns: " + std::to_string(Duration(seconds(length_s)).count()) + ">";
  }
  // `x` has the key, and the time 10 of `a` is queued behind it. The next time of `a` is 110.
  void queue_time_that_expires(const std::string& policy) {
    save("x", on_key());
    run("x");
    save("a", on_key() + window(policy, 30), 10, "@every 100s");
    pass_until(10);
    ASSERT_TRUE(bench_.state("a").is_queued());
  }
  // Lets each run finish, until no further one starts.
  void finish_all() {
    for (std::size_t finished = 0; finished < started().size(); ++finished) {
      finish_last();
      pass_until(leader_.clock.wall().unix_seconds() - testing_support::kStart + 2);
    }
  }
};

// The parameters are the missed-run policy of `a`, and the concurrency of `b`.
class ExpiredTurn : public KeyOrder,
                    public testing::WithParamInterface<std::tuple<const char*, const char*>> {
 protected:
  ExpiredTurn() {
    save("b", on_key(std::get<1>(GetParam())), 115);
    queue_time_that_expires(std::get<0>(GetParam()));
  }
};

TEST_P(ExpiredTurn, does_not_cost_its_job_the_key_after_an_outage) {
  step_down();
  finish_last();
  pass_until(120);
  leader_.is_outage_unrecorded = true;
  become_leader();
  settle();
  leader_.loop.pass(milliseconds(600));
  settle();
  leader_.is_outage_unrecorded = false;
  leader_.loop.pass(milliseconds(400));
  pass_until(123);
  EXPECT_EQ(started(), "xa");
  finish_last();
  pass_until(125);
  EXPECT_EQ(started(), "xab");
  EXPECT_EQ(rows().at(0), "10+1 outside window");
}

TEST_P(ExpiredTurn, does_not_cost_its_job_the_key_after_a_pause) {
  pause();
  finish_last();
  pass_until(120);
  resume();
  pass_until(123);
  EXPECT_EQ(started(), "xa");
  finish_last();
  pass_until(125);
  EXPECT_EQ(started(), "xab");
}

INSTANTIATE_TEST_SUITE_P(Policies, ExpiredTurn,
                         testing::Combine(testing::Values("LATEST", "ALL"),
                                          testing::Values("queue", "forbid")));

TEST_F(KeyOrder, a_queued_time_that_expired_behind_a_run_does_not_cost_its_job_the_key) {
  save("b", on_key(), 115);
  queue_time_that_expires("ALL");
  step_down();
  pass_until(120);
  become_leader();
  settle();
  finish_all();
  EXPECT_EQ(started(), "xab");
}

TEST_F(KeyOrder, a_turn_that_meets_a_manual_run_of_another_job_waits_again) {
  save("x", on_key());
  save("p", "");
  save("b", on_key("forbid") + "parent_job: 'p'");
  save("a", on_key(), 1);
  run("x");
  pass_until(2);
  pause();
  finish_last();
  run("p");
  finish_last();  // `b` is queued behind the turn of `a`.
  resume();
  step_down();
  finish_last();
  run("x");
  become_leader();
  pass_until(4);
  finish_last();
  pass_until(6);
  EXPECT_EQ(started(), "xpaxb");
}

TEST_F(KeyOrder, a_catch_up_that_cannot_queue_goes_before_a_newer_queued_time) {
  save("x", on_key());
  run("x");
  save("a", on_key("forbid") + window("ALL", 60), 10);
  save("b", on_key(), 15);
  step_down();
  pass_until(20);
  become_leader();
  settle();
  finish_all();
  EXPECT_EQ(started(), "xab");
}

TEST_F(KeyOrder, a_long_catch_up_takes_turns_with_the_queue) {
  save("a", on_key() + window("ALL", 600), 10, "@every 100s");
  save("b", on_key(), 215);
  step_down();
  pass_until(220);
  become_leader();
  settle();
  finish_all();
  EXPECT_EQ(started(), "abaa");
}

TEST_F(KeyOrder, a_time_that_the_leader_delays_keeps_its_place) {
  save("a", on_key(), 10);
  save("b", on_key(), 21);
  step_down();
  pass_until(20);
  become_leader();
  launcher_.await_reports(seconds(2));
  pass_until(21);
  EXPECT_EQ(started(), "");
  pass_until(22);
  finish_all();
  EXPECT_EQ(started(), "ab");
}

TEST_F(KeyOrder, a_time_without_a_node_lets_a_newer_one_pass) {
  leader_.nodes.dead = {"n2"};
  save("a", on_key() + "wait_for_node_ns: 60000000000 tags <entries <key: 'node' value: 'n2'>>", 1);
  save("b", on_key(), 2);
  pass_until(2);
  EXPECT_EQ(started(), "b");
}

TEST_F(KeyOrder, a_job_that_is_edited_while_its_key_is_read_is_read_again) {
  save("a", on_key(), 1);
  leader_.loop.pass(seconds(1));
  leader_.work();  // Reads the job, which names the key.
  ASSERT_FALSE(leader_.workers.tasks.empty());
  for (const Task& read : std::exchange(leader_.workers.tasks, {})) read();
  save("a", on_key() + "tags <entries <key: 'node' value: 'n2'>>", 1);
  pass_until(2);
  ASSERT_EQ(started(), "a");
  EXPECT_EQ(leader_.nodes.dispatched.at(0).node, "n2");
}

}  // namespace
}  // namespace dkron::runner
