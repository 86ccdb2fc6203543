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

TEST(BrowserPolicy, an_open_server_on_the_network_accepts_every_origin) {
  EXPECT_TRUE(passes({}, "dkron:8080", "https://other.example", "cross-site"));
}

TEST(BrowserPolicy, a_server_on_loopback_accepts_only_local_pages) {
  const BrowserPolicy policy{.is_bound_to_loopback = true};
  for (const char* origin : {"https://other.example", "null", "", "http://localhost.other.example",
                             "http://127.0.0.1.other.example"})
    EXPECT_FALSE(passes(policy, "127.0.0.1:8080", origin, "cross-site")) << origin;
  EXPECT_FALSE(passes(policy, "0.0.0.0:8080", "http://other.example", ""));
  for (const char* origin : {"http://localhost:3000", "http://127.0.0.2", "http://[::1]:3000"})
    EXPECT_TRUE(passes(policy, "127.0.0.1:8080", origin, "cross-site")) << origin;
  EXPECT_TRUE(passes(policy, "127.0.0.1:8080", "http://set-by-a-script.example", ""));
  EXPECT_TRUE(passes(policy, "127.0.0.1:8080", "", "cross-site", true));
}

TEST(BrowserPolicy, authentication_or_a_list_refuses_all_other_origins) {
  for (const BrowserPolicy& policy :
       {BrowserPolicy{.requires_authentication = true}, BrowserPolicy{{"self"}}}) {
    EXPECT_FALSE(passes(policy, "localhost:8080", "http://localhost:3000", "same-site"));
    EXPECT_FALSE(passes(policy, "dkron:8080", "http://dkron:8081", ""));
    EXPECT_FALSE(passes(policy, "dkron:8080", "self", ""));
    EXPECT_TRUE(passes(policy, "dkron:8080", "http://dkron:8080", ""));
    EXPECT_TRUE(passes(policy, "rewritten-by-a-proxy", "https://dkron.example", "same-origin"));
    EXPECT_TRUE(passes(policy, "dkron:8080", "", ""));
  }
  EXPECT_TRUE(passes({{"https://app.example"}, {}, true}, "dkron", "https://app.example", ""));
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
