#include <gmock/gmock.h>

#include "roles/api/api_fixture.h"

namespace dkron::api {
namespace {

using net::Method;
using Peers = testing_support::ApiTest;

TEST_F(Peers, passes_the_target_and_force_to_the_server) {
  EXPECT_EQ(ask(Method::Delete, "/v1/peers/a%20b").status, 200);
  EXPECT_EQ(ask(Method::Delete, "/v1/peers/s2?force=true").status, 200);
  EXPECT_EQ(ask(Method::Delete, "/v1/members/s3?force=false").status, 200);
  EXPECT_EQ(ask(Method::Post, "/v1/leader/transfer", "{}").status, 200);
  EXPECT_EQ(ask(Method::Post, "/v1/leader/transfer?to=s2").status, 200);
  EXPECT_EQ(ask(Method::Post, "/v1/leave?force").status, 200);
  EXPECT_THAT(cluster_changes_,
              testing::ElementsAre("remove peer a b", "remove peer s2 by force", "remove node s3",
                                   "transfer to ", "transfer to s2", "leave by force"));
}

TEST_F(Peers, the_body_of_leave_may_name_only_this_node) {
  for (const char* body : {R"({"node":"node2"})", R"({"node":"node1","name":"node2"})",
                           R"({"node":"node1","dry_run":true})", "node=node12"})
    EXPECT_EQ(ask(Method::Post, "/v1/leave", body).status, 400) << body;
  EXPECT_THAT(cluster_changes_, testing::IsEmpty());
  for (const char* body : {R"({"node":"node1"})", R"({"Name":"node1"})", "node=node1"})
    EXPECT_EQ(ask(Method::Post, "/v1/leave", body).status, 200) << body;
  EXPECT_THAT(cluster_changes_, testing::ElementsAre("leave", "leave", "leave"));
}

TEST_F(Peers, refuses_options_that_it_would_ignore) {
  EXPECT_EQ(ask(Method::Delete, "/v1/peers/s2?force=no").status, 400);
  EXPECT_EQ(ask(Method::Delete, "/v1/members/s2?froce=true").status, 400);
  EXPECT_EQ(ask(Method::Post, "/v1/leader/transfer?to=a&to=b").status, 400);
  EXPECT_EQ(ask(Method::Post, "/v1/leader/transfer", R"({"to":"s2"})").status, 400);
  EXPECT_EQ(ask(Method::Post, "/v1/leave?node=s5").status, 400);
  EXPECT_EQ(ask(Method::Post, "/v1/leave?force=no").status, 400);
  EXPECT_THAT(cluster_changes_, testing::IsEmpty());
}

}  // namespace
}  // namespace dkron::api
