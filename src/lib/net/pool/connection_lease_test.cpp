#include "lib/net/pool/connection_lease.h"

#include <gtest/gtest.h>

namespace dkron::net {
namespace {

TEST(ConnectionLease, only_a_new_connection_to_the_same_address_renews_the_others) {
  ConnectionLease lease;
  lease.confirm("a", seconds(0));
  EXPECT_FALSE(lease.begin_renewal(seconds(19)));
  EXPECT_TRUE(lease.begin_renewal(seconds(20)));
  EXPECT_FALSE(lease.begin_renewal(seconds(21)));
  EXPECT_EQ(lease.end_of("a", seconds(0)), seconds(30)) << "the new one may have failed";
  lease.confirm("a", seconds(20));
  EXPECT_EQ(lease.end_of("a", seconds(0)), seconds(50));
  EXPECT_EQ(lease.end_of("", seconds(0)), seconds(30));
  lease.confirm("b", seconds(40));
  lease.confirm("a", seconds(39));
  EXPECT_EQ(lease.end_of("a", seconds(0)), seconds(30)) << "DNS has changed";
  lease.confirm("b", minutes(9));
  EXPECT_EQ(lease.end_of("b", seconds(40)), seconds(40) + ConnectionLease::kLongestLifetime);
}

}  // namespace
}  // namespace dkron::net
