// What becomes of ordered runs, also over restarts.
#include <poll.h>
#include <signal.h>
#include <sys/inotify.h>

#include "roles/node/node_runs_fixture.h"

namespace dkron::node {
namespace {

using dkron::testing_support::content_of;
using dkron::testing_support::wait_for_end;
using testing_support::kFirst;
using testing_support::Node;
using testing_support::NodeRunsTest;

TEST_F(NodeRunsTest, executes_an_order_and_hands_out_its_result) {
  Node node(runs_directory());
  node.runs->resume();
  node.runs->start(order(1, "echo out; exit 3"));
  EXPECT_EQ(node.runs->waiting(), 1U);
  EXPECT_EQ(node.runs->active(), 1U);
  node.wait_for_results(1);
  const model::Execution& execution = node.finished[0].second;
  EXPECT_EQ(execution.output, "exit status 3\nout\n");
  EXPECT_EQ(execution.job_name, "job");
  EXPECT_EQ(execution.node_name, "node1");
  EXPECT_EQ(execution.group, 5);
  EXPECT_FALSE(execution.success);
  EXPECT_FALSE(execution.lost);
  EXPECT_LE(execution.started_at, execution.finished_at);
  EXPECT_EQ(node.runs->waiting(), 0U);
  EXPECT_EQ(node.runs->active(), 0U);
  EXPECT_FALSE(node.runs->is_known(kFirst));
}

TEST_F(NodeRunsTest, executes_an_order_once_however_often_it_comes) {
  const std::string count = "echo x >> " + (directory_.path() / "count").string();
  {
    Node node(runs_directory());
    node.runs->resume();
    node.acknowledges = false;
    node.runs->start(order(1, count));
    node.runs->start(order(1, count));
    node.wait_for_results(1);
    node.runs->start(order(1, count));  // The result comes once more.
    node.wait_for_results(2);
    node.runs->acknowledge(kFirst);
    node.runs->start(order(1, count));  // Ended: nothing.
    node.settle();
    EXPECT_EQ(node.finished.size(), 2U);
  }
  Node node(runs_directory());  // Remembered.
  node.runs->resume();
  node.runs->start(order(1, count));
  node.runs->start(order(2, "true"));
  node.wait_for_results(1);
  EXPECT_EQ(node.finished[0].first.uid, 2U);
  EXPECT_EQ(content_of(directory_.path() / "count"), "x\n");
}

TEST_F(NodeRunsTest, repeated_orders_of_a_finished_run_do_not_use_up_the_places_of_results) {
  Node node(runs_directory());
  node.runs->resume();
  node.acknowledges = false;
  node.runs->start(order(1, "true"));
  node.wait_for_results(1);
  for (std::size_t i = 0; i < 2 * NodeRuns::kResultsInMemory; ++i) {
    node.runs->start(order(1, "true"));
    node.wait_for_results(i + 2);
  }
}

TEST_F(NodeRunsTest, delivers_again_what_was_not_committed) {
  Node node(runs_directory());
  node.runs->resume();
  node.acknowledges = false;
  node.runs->start(order(1, "echo out"));
  node.wait_for_results(1);
  node.runs->redeliver();
  node.wait_for_results(2);
  EXPECT_EQ(node.finished[1].second.output, "out\n");
}

TEST_F(NodeRunsTest, delivers_a_result_of_an_earlier_life) {
  {
    Node node(runs_directory());
    node.runs->resume();
    node.acknowledges = false;
    node.runs->start(order(1, "echo out; exit 1"));
    node.wait_for_results(1);
  }
  Node node(runs_directory());
  EXPECT_TRUE(node.runs->is_known(kFirst));
  node.settle();
  EXPECT_TRUE(node.finished.empty());  // Only after resume().
  node.runs->resume();
  node.wait_for_results(1);
  EXPECT_EQ(node.finished[0].second.output, "exit status 1\nout\n");
  EXPECT_FALSE(node.finished[0].second.lost);
}

TEST_F(NodeRunsTest, the_journal_keeps_its_id_until_it_is_lost) {
  std::uint64_t id = 0;
  for (int life = 0; life < 2; ++life) {
    Node node(runs_directory());
    node.runs->resume();
    EXPECT_NE(node.runs->journal_id(), 0U);
    if (life == 1) {
      EXPECT_EQ(node.runs->journal_id(), id);
    }
    id = node.runs->journal_id();
    RunOrder own = order(static_cast<std::uint64_t>(life) + 1, "true");
    own.journal = id;
    node.runs->start(own);
    node.wait_for_results(1);
    EXPECT_TRUE(node.finished[0].second.success);
  }
  std::filesystem::remove_all(runs_directory());
  Node node(runs_directory());
  EXPECT_NE(node.runs->journal_id(), id);
}

TEST_F(NodeRunsTest, an_order_for_another_journal_is_lost_and_not_started) {
  const Path marker = directory_.path() / "marker";
  RunOrder other = order(1, "touch " + marker.string());
  {
    Node node(runs_directory());
    node.runs->resume();
    node.acknowledges = false;
    other.journal = node.runs->journal_id() + 1;
    node.runs->start(other);
    node.wait_for_results(1);
    EXPECT_TRUE(node.finished[0].second.lost);
    EXPECT_EQ(node.finished[0].second.output, std::string(kJournalLost) + "\n");
    EXPECT_EQ(node.runs->waiting(), 0U);
  }
  Node node(runs_directory());
  node.runs->resume();
  node.runs->start(other);
  node.wait_for_results(1);
  EXPECT_TRUE(node.finished[0].second.lost);
  EXPECT_FALSE(std::filesystem::exists(marker));
}

TEST_F(NodeRunsTest, a_run_that_never_began_starts_when_it_is_ordered_again) {
  write_journal({of_this_boot(starting())});
  Node node(runs_directory());
  node.runs->resume();
  node.settle();
  EXPECT_TRUE(node.finished.empty());
  EXPECT_FALSE(node.runs->is_known(kFirst));
  RunOrder again = order(1, "echo now");
  again.started_at = Instant::from_unix(1);  // Its slow start was announced.
  EXPECT_EQ(node.runs->start(again), NodeRuns::Known::New);
  node.wait_for_results(1);
  EXPECT_EQ(node.finished[0].second.output, "now\n");
}

TEST_F(NodeRunsTest, a_process_that_was_not_written_down_is_found_by_its_output) {
  const Path spool = runs_directory() / "spool" / "1-5-1";
  std::filesystem::create_directories(spool.parent_path());
  write_journal({of_this_boot(starting())});
  {
    net::Loop loop;
    const auto lock = lock_file(runs_directory() / "LOCK").value();
    process::Spawner spawner(loop, dkron::testing_support::the_reaper.connect(lock.get()).value());
    process::Command command;
    command.argv = {"sleep", "1000"};
    command.output_path = spool;
    std::unique_ptr<process::Child> child;
    spawner.spawn(std::move(command), {[&](auto started) {
                                         ASSERT_TRUE(started) << started.error().message;
                                         child = std::move(*started);
                                         loop.stop();
                                       },
                                       nullptr});
    dkron::testing_support::run_until(loop, [&] { return child != nullptr; });
  }
  Node node(runs_directory());
  node.runs->resume();
  ASSERT_EQ(node.runs->running().size(), 1U);
  EXPECT_EQ(node.runs->cancel(kFirst, "enough"), NodeRuns::Canceled::Ends);
  node.wait_for_results(1);
  EXPECT_EQ(node.finished[0].second.output, "canceled: enough\n");
}

TEST_F(NodeRunsTest, a_run_whose_start_is_uncertain_is_lost) {
  write_journal({starting()});  // Of another boot, whose files say nothing.
  Node node(runs_directory());
  node.runs->resume();
  node.wait_for_results(1);
  EXPECT_TRUE(node.finished[0].second.lost);
  EXPECT_EQ(node.finished[0].second.started_at, Instant::from_unix(1'700'000'000));
  EXPECT_EQ(node.finished[0].second.output,
            "the run ended while the node was down; its exit status is unknown\n");
  EXPECT_EQ(node.runs->waiting(), 0U);
}

TEST_F(NodeRunsTest, a_process_that_is_gone_is_lost) {
  journal::Record process;
  set_key(process.mutable_process()->mutable_key());
  process.mutable_process()->set_pid(::getpid());  // The number lives, the process is another.
  process.mutable_process()->set_start_time_ticks(1);
  write_journal({starting(), process});
  Node node(runs_directory());
  node.runs->resume();
  node.wait_for_results(1);
  EXPECT_TRUE(node.finished[0].second.lost);
}

// Its work is identified by a token, as a container is.
class TokenExecutor final : public executor::Executor {
 public:
  TokenExecutor(TaskLoop& loop, std::string* found) : loop_(loop), found_(found) {}
  std::unique_ptr<executor::Run> start(executor::RunContext, executor::Events events) override {
    struct Endless final : executor::Run {
      void cancel(std::string_view) override {}
    };
    loop_.post([events] { events.started({.token = "container-7"}); });
    return std::make_unique<Endless>();
  }
  std::unique_ptr<executor::Run> adopt(executor::RunContext, const executor::Handle& handle,
                                       executor::Events) override {
    *found_ = handle.token;
    return nullptr;
  }

 private:
  TaskLoop& loop_;
  std::string* found_;
};

TEST_F(NodeRunsTest, an_executor_gets_its_token_back_after_a_restart) {
  std::string found;
  net::Loop unused;
  TaskLoop* loop = nullptr;
  const executor::Descriptor tokens{"tokens",
                                    [&] { return std::make_unique<TokenExecutor>(*loop, &found); }};
  {
    Node node(runs_directory(), &tokens);
    loop = &node.loop;
    node.runs->resume();
    RunOrder one = order(1, "");
    one.executor = "tokens";
    node.runs->start(one);
    node.wait([&] { return !node.announced.empty(); });
    // A finished run has been synced to the journal, and so has every record before it.
    node.runs->start(order(2, "true"));
    node.wait_for_results(1);
  }
  loop = &unused;
  const Node node(runs_directory(), &tokens);
  EXPECT_EQ(found, "container-7");
}

TEST_F(NodeRunsTest, a_process_that_lives_on_is_watched_to_its_end) {
  pid_t pid = 0;
  {
    Node node(runs_directory());
    node.runs->resume();
    pid = start_endless(node, 1);
  }
  Node node(runs_directory());
  node.runs->resume();
  ASSERT_EQ(node.runs->running().size(), 1U);
  EXPECT_EQ(node.runs->active(), 1U);
  node.runs->start(order(1, "true"));  // Known: not a second process.
  node.settle();
  EXPECT_TRUE(node.finished.empty());
  EXPECT_EQ(::kill(pid, SIGKILL), 0);
  node.wait_for_results(1);
  EXPECT_FALSE(node.finished[0].second.lost);
  EXPECT_EQ(node.finished[0].second.output, "signal: killed\noutput\n");
}

TEST_F(NodeRunsTest, a_run_that_ended_meanwhile_has_left_its_exit_behind) {
  const Path fifo = directory_.path() / "fifo";
  ASSERT_EQ(::mkfifo(fifo.c_str(), 0600), 0);
  pid_t pid = 0;
  {
    Node node(runs_directory());
    node.runs->resume();
    RunOrder patient = order(1, "echo $$; read -r code < " + fifo.string() + "; exit $code");
    patient.config["success_codes"] = "4";
    node.runs->start(patient);
    node.wait([&] { return !node.announced.empty(); });
    pid = std::stoi(content_of(node.runs->spool_path(kFirst)));
  }
  std::ofstream(fifo) << "4\n";
  EXPECT_TRUE(wait_for_end(pid));
  while (::kill(pid, 0) == 0) {  // Its exit is still being written down.
  }
  const Instant before = system_clock().wall();
  Node node(runs_directory());
  node.runs->resume();
  node.wait_for_results(1);
  EXPECT_TRUE(node.finished[0].second.success) << node.finished[0].second.output;
  EXPECT_LE(node.finished[0].second.finished_at, before);
  node.runs.reset();
  EXPECT_TRUE(std::filesystem::is_empty(runs_directory() / "spool"));
}

TEST_F(NodeRunsTest, an_adopted_run_can_be_canceled) {
  pid_t pid = 0;
  {
    Node node(runs_directory());
    node.runs->resume();
    pid = start_endless(node, 1);
  }
  Node node(runs_directory());
  node.runs->resume();
  EXPECT_EQ(node.runs->cancel(kFirst, "enough"), NodeRuns::Canceled::Ends);
  node.wait_for_results(1);
  EXPECT_TRUE(wait_for_end(pid));
}

TEST_F(NodeRunsTest, cancels_a_run_in_every_phase) {
  Node node(runs_directory());
  node.runs->resume();
  EXPECT_EQ(node.runs->cancel({9, 9, 1}, "unknown"), NodeRuns::Canceled::NeverBegins);
  NodeRuns::Canceled barred = node.runs->cancel({9, 9, 1}, "again");
  EXPECT_EQ(barred, NodeRuns::Canceled::IsOver);
  node.runs->start(order(1, "sleep 1000"));
  EXPECT_EQ(node.runs->cancel(kFirst, "before the start"), NodeRuns::Canceled::NeverBegins);
  node.wait_for_results(1);
  EXPECT_EQ(node.finished[0].second.output, "canceled: before the start\n");
  start_endless(node, 2);
  EXPECT_EQ(node.runs->cancel({2, 5, 1}, "while running"), NodeRuns::Canceled::Ends);
  node.wait_for_results(2);
  EXPECT_EQ(node.finished[1].second.output, "canceled: while running\noutput\n");
  EXPECT_EQ(node.runs->cancel({2, 5, 1}, "after the end"), NodeRuns::Canceled::IsOver);
}

TEST_F(NodeRunsTest, tells_who_orders_a_run_that_was_canceled_before_that_it_never_begins) {
  std::optional<Node> node(std::in_place, runs_directory());
  EXPECT_EQ(node->runs->cancel(kFirst, "by a leader that dies"), NodeRuns::Canceled::NeverBegins);
  node->settle();
  node.emplace(runs_directory());  // It reads its journal.
  node->runs->resume();
  EXPECT_EQ(node->runs->start(order(1, "true")), NodeRuns::Known::Ended);
  node->runs->tell_end(kFirst, "job");
  ASSERT_EQ(node->finished.size(), 1U);
  const model::Execution& execution = node->finished[0].second;
  EXPECT_EQ(execution.output, kBarredText);
  EXPECT_FALSE(execution.finished_at.is_zero());
  EXPECT_FALSE(execution.success);
}

TEST_F(NodeRunsTest, knows_behind_a_restart_that_it_has_ended_a_run_for_its_time) {
  {
    Node node(runs_directory(), nullptr, Duration(0));
    node.acknowledges = false;
    node.runs->resume();
    RunOrder limited = order(1, "sleep 1000");
    limited.max_run_time = milliseconds(50);
    node.runs->start(limited);
    node.wait_for_results(1);
  }
  Node node(runs_directory());
  node.runs->resume();
  node.wait_for_results(1);
  EXPECT_EQ(node.finished[0].second.canceled_by, "its max_run_time of 50ms");
}

TEST_F(NodeRunsTest, ends_a_run_over_its_time_that_no_leader_ends) {
  {
    Node node(runs_directory(), nullptr, Duration(0));
    node.runs->resume();
    RunOrder limited = order(1, "sleep 1000");
    limited.max_run_time = milliseconds(50);
    node.runs->start(limited);
    node.wait_for_results(1);
    EXPECT_EQ(node.finished[0].second.output, "canceled: its max_run_time of 50ms\n");
    EXPECT_EQ(node.finished[0].second.canceled_by, "its max_run_time of 50ms");
    limited.key.uid = 2;
    limited.max_run_time = seconds(1);
    node.runs->start(limited);
    node.wait([&] { return !node.announced.empty() && node.announced.back().uid == 2; });
  }
  Node node(runs_directory(), nullptr, Duration(0));
  node.runs->resume();
  node.wait_for_results(1);
  EXPECT_EQ(node.finished[0].first.uid, 2U);
}

TEST_F(NodeRunsTest, announces_only_runs_that_last) {
  Node node(runs_directory());
  node.runs->resume();
  node.runs->start(order(1, "true"));
  start_endless(node, 2);
  node.wait([&] { return !node.announced.empty() && !node.finished.empty(); });
  ASSERT_EQ(node.announced.size(), 1U);
  EXPECT_EQ(node.announced[0].uid, 2U);
  node.runs->cancel({2, 5, 1}, "over");
  node.wait_for_results(2);
}

TEST_F(NodeRunsTest, fails_an_order_that_names_no_executor_of_ours) {
  Node node(runs_directory());
  node.runs->resume();
  RunOrder nameless = order(1, "true");
  nameless.executor = "";
  node.runs->start(nameless);
  RunOrder unknown = order(2, "true");
  unknown.executor = "nope";
  node.runs->start(unknown);
  node.wait_for_results(2);
  // Two threads read outputs, so results come in any order.
  std::map<std::uint64_t, std::string> outputs;
  for (const auto& [key, execution] : node.finished) outputs[key.uid] = execution.output;
  EXPECT_EQ(outputs[1], "grpc_agent: No executor defined, nothing to do\n");
  EXPECT_EQ(outputs[2], "grpc_agent: Specified executor is not present: nope\n");
  EXPECT_EQ(node.runs->waiting(), 0U);
}

// Takes every run and never begins it.
class StuckExecutor final : public executor::Executor {
 public:
  std::unique_ptr<executor::Run> start(executor::RunContext, executor::Events) override {
    struct Stuck final : executor::Run {
      void cancel(std::string_view) override {}
    };
    return std::make_unique<Stuck>();
  }
};

TEST_F(NodeRunsTest, an_executor_that_begins_nothing_holds_up_its_own_runs_only) {
  const executor::Descriptor stuck{"stuck", [] { return std::make_unique<StuckExecutor>(); }};
  Node node(runs_directory(), &stuck);
  node.runs->resume();
  for (std::uint64_t uid = 1; uid <= 2 * NodeRuns::kStartsAtOnce; ++uid) {
    RunOrder one = order(uid, "true");
    one.executor = "stuck";
    node.runs->start(one);
  }
  node.runs->start(order(1'000, "true"));
  node.wait_for_results(1);
  EXPECT_EQ(node.finished[0].first.uid, 1'000U);
}

TEST_F(NodeRunsTest, executes_many_runs_and_leaves_no_file_behind) {
  constexpr std::size_t kCount = 600;  // More than the results in memory.
  {
    Node node(runs_directory());
    node.runs->resume();
    for (std::uint64_t uid = 1; uid <= kCount; ++uid) node.runs->start(order(uid, "exit 0"));
    EXPECT_EQ(node.runs->waiting(), kCount);
    node.wait_for_results(kCount);
    std::set<RunKey> keys;
    std::set<Instant> instants;
    for (const auto& [key, execution] : node.finished) {
      EXPECT_TRUE(execution.success) << execution.output;
      keys.insert(key);
      instants.insert(execution.started_at);
    }
    EXPECT_EQ(keys.size(), kCount);
    EXPECT_EQ(instants.size(), kCount);  // So that no two share a public id.
    EXPECT_EQ(node.runs->active(), 0U);
  }
  EXPECT_TRUE(std::filesystem::is_empty(runs_directory() / "spool"));
}

TEST_F(NodeRunsTest, can_end_at_any_time) {
  for (int turns = 0; turns < 8; ++turns) {
    Node node(runs_directory());
    node.runs->resume();
    for (std::uint64_t uid = 1; uid <= 20; ++uid) {
      node.runs->start(order(static_cast<std::uint64_t>(turns) * 100 + uid, "exit 0"));
    }
    for (int i = 0; i < turns; ++i) node.settle();
    node.runs.reset();
    node.settle();
  }
}

TEST_F(NodeRunsTest, an_output_ends_with_the_last_who_writes_to_it) {
  Node node(runs_directory());
  node.runs->resume();
  node.runs->start(order(1, "(sleep 1; echo late) & echo early"));
  node.wait_for_results(1);
  const model::Execution& execution = node.finished[0].second;
  EXPECT_EQ(execution.output, "early\nlate\n");
  EXPECT_TRUE(execution.success);
  // The run itself ended with its process.
  EXPECT_LT(execution.finished_at - execution.started_at, seconds(1));
}

TEST_F(NodeRunsTest, a_daemon_that_keeps_the_output_open_does_not_keep_the_run) {
  Node node(runs_directory());
  node.runs->resume();
  node.runs->start(order(1, "setsid sleep 1000 & echo $!"));
  node.runs->start(order(2, "setsid sleep 1000 >/dev/null 2>&1 & echo $!"));
  node.wait_for_results(2);
  EXPECT_EQ(node.finished[0].first.uid, 2U) << "it left the output alone";
  const std::string output = node.finished[1].second.output;
  EXPECT_EQ(output.substr(output.find('\n') + 1), kOutputHeldText);
  EXPECT_TRUE(node.finished[1].second.success);
  for (const auto& [key, execution] : node.finished) {
    EXPECT_EQ(::kill(std::stoi(execution.output), SIGKILL), 0);
  }
}

TEST_F(NodeRunsTest, removes_the_output_of_a_background_process_only_after_its_end) {
  Node node(runs_directory());
  node.runs->resume();
  node.runs->start(order(1, "sleep 1000 & echo $!"));
  node.wait_for_results(1);
  const pid_t background = std::stoi(node.finished[0].second.output);
  const Path spool = node.runs->spool_path(kFirst);
  const UniqueFd watch(::inotify_init1(IN_CLOEXEC));
  ASSERT_GE(::inotify_add_watch(watch.get(), spool.parent_path().c_str(), IN_MOVED_FROM), 0);
  EXPECT_TRUE(std::filesystem::exists(spool));  // Acknowledged, but still open.
  EXPECT_EQ(::kill(background, SIGKILL), 0);
  pollfd item{watch.get(), POLLIN, 0};
  EXPECT_EQ(::poll(&item, 1, 20'000), 1);
  EXPECT_FALSE(std::filesystem::exists(spool));
}

TEST_F(NodeRunsTest, tells_again_how_a_run_ended_after_its_result_was_taken) {
  RunOrder failing = order(1, "echo text; exit 3");
  failing.scheduled_at = Instant::from_unix(1'700'000'000);
  std::optional<Node> node(std::in_place, runs_directory());
  node->runs->resume();
  node->runs->start(failing);
  node->wait_for_results(1);
  const model::Execution before = node->finished[0].second;
  node.reset();
  node.emplace(runs_directory());  // It reads its journal.
  node->runs->resume();
  EXPECT_EQ(node->runs->start(failing), NodeRuns::Known::Ended);
  EXPECT_EQ(node->runs->list_known({}).size(), 1U);
  EXPECT_TRUE(node->runs->list_known(system_clock().wall()).empty());
  node->runs->tell_end(failing.key, "a");
  ASSERT_EQ(node->finished.size(), 1U);
  const model::Execution& again = node->finished[0].second;
  EXPECT_EQ(again.started_at, before.started_at);
  EXPECT_EQ(again.finished_at, before.finished_at);
  EXPECT_EQ(again.scheduled_at, failing.scheduled_at);
  EXPECT_EQ(again.exit_code, 3);
  EXPECT_FALSE(again.success);
  EXPECT_EQ(again.output, kOutputGoneText);
}

TEST_F(NodeRunsTest, counts_the_runs_that_wait_for_their_process_and_for_their_record) {
  Node node(runs_directory());
  node.runs->resume();
  RunOrder nameless = order(1, "true");
  nameless.executor = "";
  node.runs->start(nameless);  // Ends before it has begun.
  EXPECT_EQ(node.runs->waiting(), 1U);
  node.wait_for_results(1);
  EXPECT_EQ(node.runs->waiting(), 0U);
  start_endless(node, 2);
  node.acknowledges = false;
  node.runs->cancel({2, 5, 1}, "over");
  node.wait_for_results(2);
  EXPECT_EQ(node.runs->unrecorded(), 1U);
  node.runs->acknowledge({2, 5, 1});
  EXPECT_EQ(node.runs->unrecorded(), 0U);
  node.runs->start(order(3, "true"));
  node.runs->cancel({3, 5, 1}, "before the start");
  EXPECT_EQ(node.runs->waiting(), 0U);
}

}  // namespace
}  // namespace dkron::node
