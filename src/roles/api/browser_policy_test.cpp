#include "roles/api/browser_policy.h"

#include <gtest/gtest.h>

namespace dkron::api {
namespace {

bool passes(const BrowserPolicy& policy, const char* host, const char* origin, const char* site,
            bool is_navigation_to_page = false) {
  net::Request request;
  request.headers = {{"Host", host},
                     {"Origin", origin},
                     {"Sec-Fetch-Site", site},
                     {"Sec-Fetch-Mode", is_navigation_to_page ? "navigate" : "no-cors"}};
  return policy.check(request, is_navigation_to_page).has_value();
}

TEST(BrowserPolicy, other_origins_are_refused_unless_they_are_listed) {
  for (const BrowserPolicy& policy : {BrowserPolicy{}, BrowserPolicy{{"self"}}}) {
    for (const char* origin : {"https://other.example", "null", ""})
      EXPECT_FALSE(passes(policy, "127.0.0.1:8080", origin, "cross-site")) << origin;
    EXPECT_TRUE(passes(policy, "127.0.0.1:8080", "", "cross-site", true));
    EXPECT_FALSE(passes(policy, "localhost:8080", "http://localhost:3000", "same-site"));
    EXPECT_FALSE(passes(policy, "dkron:8080", "http://dkron:8081", ""));
    EXPECT_FALSE(passes(policy, "dkron:8080", "self", ""));
    EXPECT_TRUE(passes(policy, "dkron:8080", "http://dkron:8080", ""));
    EXPECT_TRUE(passes(policy, "rewritten-by-a-proxy", "https://dkron.example", "same-origin"));
    EXPECT_TRUE(passes(policy, "dkron:8080", "", ""));
  }
  EXPECT_TRUE(passes({{"https://app.example"}}, "dkron", "https://app.example", ""));
  EXPECT_TRUE(passes({{"*"}}, "dkron:8080", "https://other.example", "cross-site"));
}

TEST(BrowserPolicy, a_list_of_hosts_stops_dns_rebinding) {
  const BrowserPolicy policy{{}, {"dkron.example", "*.corp.example"}};
  for (const char* host :
       {"Dkron.Example.:8080", "a.corp.example", "10.0.0.1", "[::1]:1", "localhost"})
    EXPECT_TRUE(passes(policy, host, "", "")) << host;
  for (const char* host : {"other.example", "xcorp.example", "dkron.example.other.example"})
    EXPECT_FALSE(passes(policy, host, "", "same-origin")) << host;
}

}  // namespace
}  // namespace dkron::api
