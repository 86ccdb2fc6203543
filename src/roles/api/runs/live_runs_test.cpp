#include "core/state/views.h"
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

}  // namespace
}  // namespace dkron::api
