#include "core/state/views.h"
#include "lib/base/error_detail.h"
#include "roles/api/api_fixture.h"

namespace dkron::api {
namespace {

using net::Method;

class LiveRunsTest : public testing_support::ApiTest {
 protected:
  // Follows the output of a run that is over.
  std::shared_ptr<net::BodyStream> follow_one() {
    add(R"({"name":"a","schedule":"@every 1s"})");
    store::ManualRunCommand run_by_hand;
    run_by_hand.set_name("a");
    run_by_hand.set_group(10);
    run_by_hand.add_targets("n1");
    bench_.apply(state::Kind::ManualRun, run_by_hand);
    bench_.finish("a", 10, true);
    const auto job = state::find_job(bench_.store.reader(), "a").value().value();
    const auto run = state::list_executions(bench_.store.reader(), job, 1).value().at(0);
    return ask(Method::Get, "/v1/jobs/a/executions/" + run.id() + "/output?follow=true").stream;
  }
  // What is due on the main loop by now.
  void turn() {
    loop_.post([this] { loop_.stop(); });
    loop_.run();
  }
};

// Bytes of zero are the longest in JSON.
TEST_F(LiveRunsTest, an_output_is_followed_as_fast_as_the_client_reads) {
  constexpr std::size_t kParts = 8;
  std::size_t reads = 0;
  read_output_ = [&reads](std::uint64_t offset) {
    ++reads;
    model::OutputPart part{offset, {}, false};
    if (offset < kParts * model::OutputPart::kLimitBytes)
      part.text.resize(model::OutputPart::kLimitBytes);
    return part;
  };
  const auto stream = follow_one();
  ASSERT_NE(stream, nullptr);
  for (int i = 0; i < 100; ++i) turn();
  EXPECT_EQ(reads, 1U);
  EXPECT_TRUE(stream->is_open());
  std::string taken;
  const Duration limit = system_clock().steady() + seconds(20);
  while (taken.find("event: end") == taken.npos && system_clock().steady() < limit) {
    taken += stream->take_waiting();
    turn();
  }
  EXPECT_EQ(reads, kParts + 1);
  EXPECT_GT(taken.size(), kParts * model::OutputPart::kLimitBytes);
  EXPECT_FALSE(stream->is_open());
}

// A client sends a request again if it was refused with `no_leader`, and would cancel later runs.
TEST_F(LiveRunsTest, a_partial_cancel_does_not_look_like_a_refusal) {
  std::int64_t group = 10;
  for (const std::string name : {"a", "b"}) {
    add(R"({"schedule":"@manually","name":")" + name + "\"}");
    store::ManualRunCommand run;
    run.set_name(name);
    run.set_group(++group);
    run.add_targets("n1");
    bench_.apply(state::Kind::ManualRun, run);
  }
  follow();
  control_.refusal = Error{ErrorCode::Unavailable, "no leader", ErrorDetail::NoLeader};
  control_.refused_job = "b";
  const net::Response response = ask(Method::Post, "/v1/busy/cancel?all=true");
  EXPECT_EQ(response.status, 503);
  EXPECT_EQ(response.body, "the runs of only 1 of 2 jobs were canceled; job b: no leader");
  EXPECT_EQ(net::find_header(response.headers, "X-Dkron-Error-Detail"), "none");
}

}  // namespace
}  // namespace dkron::api
