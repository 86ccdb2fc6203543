#include "recover/online/outdated.h"

#include <gtest/gtest.h>

#include "rpc/fake_client.h"
#include "runner/test_support.h"

namespace dkron::recover {
namespace {

class OutdatedCheckTest : public testing::Test {
 protected:
  static constexpr std::uint64_t kNext = std::uint64_t{1} << raft::kRecoveryCountShift;

  void hint(const std::string& address = "10.0.0.2:6868") {
    check.on_hint({"b", address, 77, 5, {ErrorCode::InvalidArgument, "outdated"}});
  }
  void answer(const Result<rpc::Standing>& standing) {
    const auto done = std::move(client.standings.front().second);
    client.standings.pop_front();
    done(standing);
  }
  static rpc::Standing standing(std::string name, std::uint64_t cluster, std::uint64_t epoch,
                                bool gives_way = false) {
    return {std::move(name), false, 0, 1, 1, cluster, epoch, gives_way, true};
  }

  rpc::test::FakeClient client;
  runner::testing_support::ManualClock clock;
  runner::testing_support::ManualLoop loop{clock};
  bool may_lead = true;
  std::vector<std::string> confirmed;
  OutdatedCheck check{{loop, client, clock, [this] { return may_lead; },
                       [] { return standing("a", 77, 5); },
                       [this](const Error& error) { confirmed.push_back(error.message); }}};
};

TEST_F(OutdatedCheckTest, a_hint_counts_when_that_server_confirms_it) {
  hint();
  EXPECT_TRUE(confirmed.empty());
  ASSERT_EQ(client.standings.size(), 1U);
  EXPECT_EQ(client.standings.front().first, "10.0.0.2:6868");
  answer(standing("b", 77, 6));
  EXPECT_EQ(confirmed, std::vector<std::string>{"outdated"});
}

TEST_F(OutdatedCheckTest, a_group_with_a_leader_lets_a_lone_server_give_way_for_a_while) {
  hint();
  answer(standing("b", 77, kNext, true));
  const auto wait = [this](Duration length) {
    for (; length > Duration(0); length -= OutdatedCheck::kAskAgain) {
      loop.pass(OutdatedCheck::kAskAgain);
      if (!client.standings.empty()) answer(standing("b", 77, kNext, true));
    }
  };
  wait(OutdatedCheck::kPatience - seconds(1));
  EXPECT_TRUE(confirmed.empty());
  // It was out of reach, and is to be given its time anew.
  clock.steady_now += minutes(5);
  wait(OutdatedCheck::kPatience - seconds(1));
  EXPECT_TRUE(confirmed.empty());
  wait(seconds(2));
  EXPECT_EQ(confirmed.size(), 1U);
  may_lead = false;
  confirmed.clear();
  hint();
  answer(standing("b", 77, kNext + 1, true));
  EXPECT_EQ(confirmed.size(), 1U) << "without a leader it has nothing to lose";
  may_lead = true;
  hint();
  answer(standing("b", 77, 6));
  EXPECT_EQ(confirmed.size(), 2U) << "the other one has decided to go on";
  hint();
  auto idle = standing("b", 77, 6);
  idle.has_leader = false;
  answer(idle);
  EXPECT_EQ(confirmed.size(), 2U) << "who does not lead ends nobody who does";
}

TEST_F(OutdatedCheckTest, nothing_else_counts) {
  for (const Result<rpc::Standing>& other :
       {Result<rpc::Standing>(standing("c", 77, 6)), Result<rpc::Standing>(standing("b", 78, 6)),
        Result<rpc::Standing>(standing("b", 77, 5)),
        Result<rpc::Standing>(fail(ErrorCode::Unavailable, "nobody there"))}) {
    hint();
    answer(other);
  }
  hint("");
  EXPECT_TRUE(client.standings.empty());
  EXPECT_TRUE(confirmed.empty());
}

TEST_F(OutdatedCheckTest, asks_each_address_once_at_a_time_and_few_at_once) {
  hint();
  hint();
  EXPECT_EQ(client.standings.size(), 1U);
  for (int i = 0; i < 100; ++i) hint("10.0.1." + std::to_string(i) + ":1");
  EXPECT_EQ(client.standings.size(), OutdatedCheck::kMaxAsked);
}

}  // namespace
}  // namespace dkron::recover
