#include "lib/net/http/unsent_bodies.h"

#include <gtest/gtest.h>

#include <vector>

namespace dkron::net {
namespace {

constexpr std::size_t kThird = UnsentBodies::kLimitBytes / 3;

TEST(UnsentBodies, gives_up_who_has_waited_for_longest) {
  UnsentBodies bodies;
  std::vector<UnsentBodies::Ticket> tickets(6);
  std::vector<std::size_t> given_up;
  const auto add = [&](std::size_t i, std::size_t bytes) {
    tickets[i] = bodies.add(bytes, [&, i] {
      given_up.push_back(i);
      bodies.remove(tickets[i]);
    });
  };
  for (std::size_t i = 0; i < 3; ++i) add(i, kThird);
  EXPECT_TRUE(given_up.empty());
  bodies.remove(tickets[0]);  // It was read.
  add(3, kThird);
  EXPECT_TRUE(given_up.empty());
  add(4, kThird);
  EXPECT_EQ(given_up, (std::vector<std::size_t>{1}));
  add(5, 2 * UnsentBodies::kLimitBytes);
  EXPECT_EQ(given_up, (std::vector<std::size_t>{1, 2, 3, 4})) << "alone it may be larger";
  bodies.remove(tickets[5]);
  bodies.remove(tickets[5]);
  EXPECT_EQ(bodies.bytes(), 0U);
}

}  // namespace
}  // namespace dkron::net
