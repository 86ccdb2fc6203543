#include "tools/cli/api_client.h"
#include "lib/base/error_detail.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "lib/base/text/lists.h"
#include "tools/cli/api_addresses.h"

namespace dkron::cli {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

// The servers a, b and c. Nothing is sent over a network.
class ApiClientTest : public testing::Test {
 protected:
  struct Server {
    bool is_up = true;
    bool is_ready = true;
    bool drops_connection = false;  // After it has received the request.
    int status = 200;
    std::string body = "ok";
    net::Headers headers{{"X-Whom", "server"}};
  };

  static Server without_leader() {
    return {
        .status = 503,
        .body = "no leader",
        .headers = {{"X-Dkron-Error-Code", "unavailable"}, {"X-Dkron-Error-Detail", "no_leader"}}};
  }

  ApiClient make_client(const std::string& addresses) {
    return ApiClient(addresses, {}, [this](const net::FetchOptions& o) { return fetch(o); });
  }

  Result<net::FetchResult> fetch(const net::FetchOptions& request) {
    const char name = request.url.at(std::string_view("http://").size());
    const Server& server = servers_[name];
    if (!server.is_up) return fail(ErrorCode::Unavailable, "connection refused");
    if (request.url.ends_with("/health/ready"))
      return net::FetchResult{server.is_ready ? 200 : 503, {}, ""};
    if (request.on_connected) request.on_connected();
    receivers_ += name;
    if (request.on_body && server.status == 200) request.on_body(server.body);
    if (server.drops_connection) return fail(ErrorCode::Unavailable, "EOF");
    return net::FetchResult{server.status, server.headers, server.body};
  }

  std::map<char, Server> servers_;
  std::string receivers_;  // The servers that received a request other than the probe, in order.
  const ApiClient client_ = make_client("a:1,b:1,c:1");
};

TEST_F(ApiClientTest, keeps_the_first_server_that_responds_until_it_fails) {
  servers_['a'].is_up = false;
  EXPECT_TRUE(client_.call("POST", "/x"));
  servers_['a'].is_up = true;
  EXPECT_TRUE(client_.call("POST", "/x"));
  EXPECT_EQ(client_.base_url(), "http://b:1");
  servers_['b'].is_up = false;
  EXPECT_TRUE(client_.call("POST", "/x"));
  EXPECT_EQ(receivers_, "bba");
}

TEST_F(ApiClientTest, a_page_that_is_not_from_dkron_confirms_nothing) {
  servers_['a'].headers = {{"Content-Type", "text/html"}};
  for (const char* method : {"GET", "POST", "DELETE"})
    EXPECT_THAT(make_client("a:1").call(method, "/x").error().message, HasSubstr("sign-in page"));
  servers_['a'].headers.clear();
  EXPECT_FALSE(make_client("a:1").call("PUT", "/x"));
  EXPECT_TRUE(make_client("a:1").call("GET", "/metrics"));
}

TEST_F(ApiClientTest, names_the_redirect_of_a_write_and_does_not_follow_it) {
  servers_['a'] = {.status = 301, .headers = {{"Location", "https://b/x?state=1"}}};
  EXPECT_THAT(make_client("a:1").call("POST", "/x").error().message,
              HasSubstr("http://a:1 redirects to https://b/x, but"));
  EXPECT_EQ(receivers_, "a");
}

TEST_F(ApiClientTest, prefers_a_ready_server_but_settles_for_one_that_responds) {
  servers_['a'].is_ready = servers_['b'].is_ready = false;
  EXPECT_TRUE(client_.call("GET", "/x"));
  servers_['c'].is_up = false;
  EXPECT_TRUE(client_.call("GET", "/x"));
  EXPECT_EQ(receivers_, "ca");
}

TEST_F(ApiClientTest, repeats_a_write_that_was_refused_for_lack_of_a_leader) {
  servers_['a'] = without_leader();
  EXPECT_TRUE(client_.call("POST", "/x"));
  EXPECT_EQ(receivers_, "ab");
}

TEST_F(ApiClientTest, never_repeats_a_write_whose_outcome_is_unknown) {
  servers_['a'].drops_connection = true;
  EXPECT_THAT(client_.call("POST", "/x").error().message, HasSubstr("may have taken effect"));
  servers_['a'] = {.status = 503, .body = "leadership lost; no leader: quorum lost"};
  EXPECT_EQ(client_.ask("POST", "/x")->status, 503);
  EXPECT_EQ(receivers_, "aa");
}

TEST_F(ApiClientTest, says_that_an_outcome_is_unknown_until_the_same_write_succeeds) {
  const ApiClient client = make_client("a:1");
  const auto unknown = HasSubstr("the outcome is unknown");
  servers_['a'].drops_connection = true;
  EXPECT_THAT(client.call("GET", "/x").error().message, Not(unknown));
  EXPECT_THAT(client.call("POST", "/x").error().message, unknown);
  servers_['a'].is_up = false;
  EXPECT_THAT(client.call("POST", "/x").error().message, unknown);
  EXPECT_THAT(client.call("POST", "/y").error().message, Not(unknown));
  servers_['a'] = {};
  EXPECT_TRUE(client.call("POST", "/x"));
  servers_['a'] = without_leader();
  EXPECT_EQ(client.call("POST", "/x").error().message, "no leader");
  servers_['a'] = {.status = 504, .body = "Gateway Timeout"};
  EXPECT_THAT(client.call("POST", "/x").error().message, unknown);
}

TEST_F(ApiClientTest, repeats_a_read_unless_a_part_of_it_was_delivered) {
  servers_['a'].drops_connection = true;
  EXPECT_FALSE(client_.download("/x", [](std::string_view) { return true; }));
  servers_['b'] = {.status = 503, .body = "this server is not a voter yet"};
  EXPECT_TRUE(client_.call("GET", "/x"));
  EXPECT_EQ(receivers_, "aabc");
}

TEST_F(ApiClientTest, the_error_names_every_address) {
  servers_['a'].is_up = servers_['c'].is_up = false;
  servers_['b'] = without_leader();
  EXPECT_THAT(client_.call("POST", "/x").error().message,
              AllOf(HasSubstr("http://a:1: connection refused"),
                    HasSubstr("http://b:1 responded: no leader"), HasSubstr("http://c:1")));
}

TEST_F(ApiClientTest, only_the_headers_of_a_current_server_decide_whether_a_write_is_repeated) {
  const auto refusal = [](const char* code, const char* detail, const char* text) {
    return Server{.status = 503,
                  .body = text,
                  .headers = {{"X-Dkron-Error-Code", code}, {"X-Dkron-Error-Detail", detail}}};
  };
  servers_['a'] = refusal("unavailable", "no_leader", "reworded");
  servers_['b'] = refusal("unavailable", "fenced", "reworded");
  servers_['c'] = refusal("unavailable", "none", "no leader, the outcome is unknown");
  EXPECT_EQ(client_.call("POST", "/x").error().detail, ErrorDetail::None);
  EXPECT_EQ(receivers_, "abc");
  servers_['c'] = refusal("outcome unknown", "no_leader", "reworded");
  EXPECT_EQ(client_.call("POST", "/x").error().detail, ErrorDetail::OutcomeUnknown);
  EXPECT_EQ(receivers_, "abcc");
  servers_['c'].is_up = false;
  EXPECT_EQ(client_.call("POST", "/y").error().detail, ErrorDetail::NoLeader);
  EXPECT_EQ(client_.call("POST", "/x").error().detail, ErrorDetail::OutcomeUnknown);
}

TEST_F(ApiClientTest, errors_without_the_headers_get_a_detail_from_their_status) {
  const ApiClient client = make_client("a:1");
  const auto detail_for = [&](const Server& server) {
    servers_['a'] = server;
    return client.call("GET", "/x").error().detail;
  };
  EXPECT_EQ(detail_for({.status = 404, .body = "token not found"}), ErrorDetail::None);
  EXPECT_EQ(detail_for({.status = 401, .body = "token not found"}),
            ErrorDetail::CredentialsRefused);
  EXPECT_EQ(detail_for({.status = 403}), ErrorDetail::PermissionDenied);
  EXPECT_EQ(detail_for({.is_up = false}), ErrorDetail::Unreachable);
}

TEST_F(ApiClientTest, a_pinned_client_does_not_move) {
  servers_['b'].is_up = false;
  EXPECT_FALSE(client_.pinned_to("http://b:1").call("GET", "/x"));
  EXPECT_EQ(receivers_, "");
}

TEST_F(ApiClientTest, the_error_names_an_implied_port_and_no_credentials) {
  servers_['a'].is_up = false;
  EXPECT_THAT(make_client("a:secret@host").call("GET", "/x").error().message,
              AllOf(HasSubstr("port 80 was used"), Not(HasSubstr("secret"))));
  EXPECT_THAT(make_client("a:1").call("GET", "/x").error().message, Not(HasSubstr("port")));
}

TEST_F(ApiClientTest, refuses_an_invalid_list_before_it_sends_anything) {
  std::string longest = "a:1";
  for (std::size_t i = 1; i < kApiAddressLimit; ++i) longest += ",a:1";
  for (const std::string& list : {std::string(), std::string("a:1,"), longest + ",a:1"})
    EXPECT_EQ(make_client(list).call("GET", "/x").error().code, ErrorCode::InvalidArgument);
  EXPECT_EQ(receivers_, "");
  EXPECT_TRUE(make_client(longest).call("GET", "/x"));
}

TEST(ApiAddresses, are_split_at_commas_outside_of_passwords) {
  EXPECT_THAT(split_api_addresses(":1, https://b/ ,[::1]:2,u:p,w@c:3,d:4,u:p@e"),
              ElementsAre("http://127.0.0.1:1", "https://b", "http://[::1]:2", "http://u:p,w@c:3",
                          "http://d:4", "http://u:p@e"));
}

}  // namespace
}  // namespace dkron::cli
