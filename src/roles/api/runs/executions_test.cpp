#include <gmock/gmock.h>

#include "core/state/views.h"
#include "roles/api/api_fixture.h"

namespace dkron::api {
namespace {

using net::Method;
using state::testing_support::at;
using state::testing_support::kStart;
using ExecutionsTest = testing_support::ApiTest;

TEST_F(ExecutionsTest, a_replay_asks_for_what_the_run_had) {
  add(R"({"name":"a","schedule":"@every 1s"})");
  store::ManualRunCommand run_by_hand;
  run_by_hand.set_name("a");
  run_by_hand.set_group(10);
  run_by_hand.add_targets("n1");
  run_by_hand.mutable_inputs()->add_args("x");
  model::set_time(run_by_hand.mutable_scheduled_at(), at(kStart));
  bench_.apply(state::Kind::ManualRun, run_by_hand);
  bench_.finish("a", 10, true);
  const auto job = state::find_job(bench_.store.reader(), "a").value().value();
  const auto run = state::list_executions(bench_.store.reader(), job, 1).value().at(0);
  ask(Method::Post, "/v1/jobs/a/executions/" + run.id() + "/replay?respect_concurrency=true");
  ASSERT_EQ(control_.runs.size(), 1U);
  const state::RunJob& options = control_.runs[0];
  EXPECT_EQ(options.inputs->args, std::vector<std::string>{"x"});
  EXPECT_EQ(options.repeats, run.id());
  EXPECT_EQ(options.scheduled_at, at(kStart));
  EXPECT_EQ(options.respect_concurrency, true);
}

TEST_F(ExecutionsTest, a_run_that_ends_during_a_request_is_not_missed) {
  const std::string id = model::Execution::make_id(at(kStart + 10), "n1");
  const auto read_while_it_ends = [&](const std::string& job, const std::string& target) {
    store::StartedCommand started;
    started.set_uid(bench_.set_job(state::testing_support::job_named(job)));
    started.set_group(10);
    started.set_node("n1");
    started.set_attempt(1);
    model::set_time(started.mutable_started_at(), at(kStart + 10));
    bench_.launch(job, 10);
    bench_.apply(state::Kind::Started, started);
    bench_.store.after_next_scan([&] { bench_.finish(job, 10, true); });
    net::Response response = ask(Method::Get, target);
    bench_.store.after_next_scan(nullptr);
    return response;
  };
  read_output_ = [](std::uint64_t) { return model::OutputPart(); };
  EXPECT_THAT(read_while_it_ends("a", "/v1/jobs/a/executions").body, testing::HasSubstr(id));
  EXPECT_EQ(read_while_it_ends("b", "/v1/jobs/b/executions/" + id).status, 200);
  EXPECT_EQ(read_while_it_ends("c", "/v1/jobs/c/executions/" + id + "/output").status, 200);
  EXPECT_THAT(read_while_it_ends("d", "/v1/recent-runs?job=d").body,
              testing::HasSubstr(R"("group":"10")"));
}

TEST_F(ExecutionsTest, the_id_of_a_lost_attempt_finds_its_pipeline_run_after_the_real_result) {
  bench_.raise_version(state::kMaxClusterVersion);
  bench_.set_job(state::testing_support::job_named("a"));
  bench_.set_job(state::testing_support::job_named("b", "a"));
  bench_.launch("a", 10);
  store::DoneCommand lost = bench_.done_of("a", 10, false);
  lost.set_lost(true);
  lost.clear_started_at();
  bench_.apply(state::Kind::Done, lost);
  const std::string id = model::Execution::make_id(model::get_time(lost.finished_at()), "n1");
  ASSERT_EQ(ask(Method::Get, "/v1/jobs/a/pipeline-runs/" + id).status, 200);
  bench_.finish("a", 10, true);
  EXPECT_EQ(ask(Method::Get, "/v1/jobs/a/pipeline-runs/" + id).status, 200);
}

TEST_F(ExecutionsTest, a_run_that_is_gone_cannot_be_replayed) {
  add(R"({"name":"a","schedule":"@every 1s"})");
  EXPECT_EQ(ask(Method::Post, "/v1/jobs/a/executions/1-n/replay").status, 404);
  EXPECT_EQ(ask(Method::Post, "/v1/jobs/b/executions/1-n/replay").status, 404);
  EXPECT_TRUE(control_.runs.empty());
}

TEST_F(ExecutionsTest, a_write_finds_what_other_servers_know_already) {
  int questions = 0;
  on_catch_up_ = [this, &questions] {
    ++questions;
    bench_.set_job(state::testing_support::job_named("late"));
  };
  EXPECT_EQ(ask(Method::Get, "/v1/jobs/late").status, 404);
  EXPECT_EQ(questions, 0);
  EXPECT_EQ(ask(Method::Delete, "/v1/jobs/late").status, 200);
  EXPECT_EQ(questions, 1);
  EXPECT_EQ(ask(Method::Post, "/v1/jobs/late/executions/1-n/cancel").status, 404);
  EXPECT_EQ(questions, 2);
}

}  // namespace
}  // namespace dkron::api
