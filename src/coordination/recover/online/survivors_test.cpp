#include "coordination/recover/online/survivors.h"

#include <gtest/gtest.h>

namespace dkron::recover {
namespace {

using Decision = Survivors::Decision;

constexpr std::uint64_t kDigest = 5;

rpc::Standing standing(const std::string& name, std::uint64_t term, std::uint64_t index) {
  return {name, true, kDigest, term, index};
}

std::vector<raft::Server> peers() {
  return {
      {1, "a", "a:1", true}, {2, "b", "b:1", true}, {3, "c", "c:1", true}, {4, "d", "d:1", false}};
}

TEST(Survivors, wait_until_all_voters_have_answered) {
  Survivors a(standing("a", 3, 100), peers());
  EXPECT_EQ(a.decide(), Decision::Wait);
  a.hear("b", standing("b", 3, 90));
  a.hear("c", fail(ErrorCode::Unavailable, "connection refused"));
  a.hear("d", standing("d", 9, 999));  // Has no vote, so nobody waits for it.
  EXPECT_EQ(a.decide(), Decision::Wait);
  EXPECT_NE(a.waits_for().find("c (connection refused)"), std::string::npos) << a.waits_for();
  a.hear("c", standing("c", 2, 500));
  EXPECT_EQ(a.decide(), Decision::Lead);
}

TEST(Survivors, exactly_one_leads_whoever_is_asked) {
  const std::vector<rpc::Standing> all = {standing("a", 3, 100), standing("b", 3, 100),
                                          standing("c", 2, 500)};
  std::vector<std::string> leaders;
  for (const rpc::Standing& own : all) {
    Survivors server(own, peers());
    for (const rpc::Standing& other : all) server.hear(other.node_name, other);
    if (server.decide() == Decision::Lead) leaders.push_back(own.node_name);
  }
  EXPECT_EQ(leaders, (std::vector<std::string>{"a"}));
}

TEST(Survivors, the_others_begin_empty_once_one_leads) {
  Survivors c(standing("c", 2, 500), peers());
  c.hear("a", standing("a", 3, 100));
  c.hear("b", standing("b", 3, 90));
  EXPECT_EQ(c.decide(), Decision::Wait);
  EXPECT_NE(c.waits_for().find("being recovered from a,"), std::string::npos) << c.waits_for();
  c.hear("b", fail(ErrorCode::Unavailable, "gone"));
  c.hear("a", rpc::Standing{"a", false, kDigest, 1 << 20, 102});
  EXPECT_EQ(c.decide(), Decision::BeginEmpty);
}

TEST(Survivors, nobody_answers_for_another) {
  Survivors a(standing("a", 3, 100), peers());
  a.hear("b", standing("c", 2, 500));
  a.hear("c", standing("c", 2, 500));
  EXPECT_EQ(a.decide(), Decision::Wait);
  EXPECT_NE(a.waits_for().find("b (its address in peers.json belongs to c)"), std::string::npos);
}

TEST(Survivors, say_when_files_differ_or_are_missing) {
  Survivors a(standing("a", 3, 100), peers());
  auto other_file = standing("b", 3, 90);
  other_file.digest = 6;
  a.hear("b", other_file);
  a.hear("c", rpc::Standing{"c", false, 0, 3, 90});
  EXPECT_EQ(a.decide(), Decision::Wait);
  EXPECT_NE(a.waits_for().find("b (its peers.json differs"), std::string::npos);
  EXPECT_NE(a.waits_for().find("c (it was started without"), std::string::npos);
}

TEST(Survivors, stay_when_the_group_is_at_work) {
  const auto of_epoch = [](const std::string& name, std::uint64_t epoch) {
    rpc::Standing standing{name, false, 0, 3, 90, 77, epoch};
    standing.has_leader = true;
    return standing;
  };
  auto own = of_epoch("a", 1);
  own.is_waiting = true;
  own.digest = kDigest;
  Survivors a(own, peers());
  a.hear("b", of_epoch("b", 2));
  EXPECT_EQ(a.decide(), Decision::Wait) << "that one has gone through a recovery";
  a.hear("c", of_epoch("c", 1));
  EXPECT_EQ(a.decide(), Decision::Stay);
}

}  // namespace
}  // namespace dkron::recover
