// Direct transfers against libcurl's own, seen from a server's socket.
#include "lib/net/direct/direct_transfer.h"

#include <vector>

#include "lib/net/direct/direct_transfer_fixture.h"

namespace dkron::net {
namespace {

TEST_F(DirectTransferTest, sends_the_bytes_that_libcurl_sends) {
  for (const char* target : {"", "?a=1", "//a/./../b", "/a b/%2F{|}[]@?x=%zz \"+?/"}) {
    request_.url = origin_ + target;
    compare({ok_});
  }
  for (const char* host : {"http://LocalHost:", "http://127.1:0"}) {
    request_.url = host + origin_.substr(origin_.rfind(':') + 1);
    compare({ok_});
  }
  const std::vector<Headers> lists = {
      {},
      {{"A", "1"}, {"host", "site:1"}, {"B", ""}, {"a", "x;y: z"}, {"Host", "second"}},
      {{"Accept", ""}, {"Content-Type", ""}, {"User-Agent", ""}, {"Accept-Encoding", ""}},
      {{"Content-Type", "a/b"}, {"Content-Length", "9"}, {"Range", "bytes=1-"}, {"Host", ""}},
      {{"Authorization", "Bearer x"}, {"Cookie", "a=\xC3\xA4"}, {"TE", "trailers"}}};
  for (const char* method : {"GET", "HEAD", "POST", "DELETE", "get"}) {
    for (const char* body : {"", "body"}) {
      request_.method = method;
      request_.body = body;
      for (const Headers& headers : lists) {
        request_.headers = headers;
        compare({ok_});
      }
    }
  }
}

TEST_F(DirectTransferTest, follows_redirects_as_libcurl_does) {
  request_.url = origin_ + "/a/./b/c?d";
  for (const std::string& location :
       std::vector<std::string>{"e", "../e/./f", "?g", "/a b?c d", "/\xC3\xA4#f",
                                origin_.substr(5) + "/x", origin_ + "/x/../y z"})
    compare({"HTTP/1.1 302 Found\r\nLocation: " + location + "\r\n\r\n", ok_});
}

TEST_F(DirectTransferTest, carries_bodies_that_exceed_the_socket_buffers) {
  const std::string large(std::size_t{8} << 20, 'x');
  for (const char* head : {"HTTP/1.1 200 OK\r\n\r\n", "HTTP/1.1 200 OK\n\n"})
    EXPECT_TRUE(agreed(head + large) == "200 " + large) << head;
  request_.body = large;
  for (const std::string& response : {ok_, "HTTP/1.1 100 Continue\r\n\r\n" + ok_}) {
    const Seen accepted = exchange(true, {response});
    EXPECT_TRUE(accepted.request.ends_with(large));
    EXPECT_EQ(accepted.outcome, "200 ok");
  }
}

TEST_F(DirectTransferTest, stops_sending_to_a_server_that_refuses_or_closes) {
  request_.body = std::string(std::size_t{8} << 20, 'x');
  for (const auto& [status, header] : {std::pair{"413 ", "A: b"},
                                       {"413 ", "A:\tb"},
                                       {"200 ", "Connection: close"},
                                       {"200 ", "A:\tb\r\nConnection: close"}}) {
    auto outcome = start(true);
    const UniqueFd unread = accept();
    const std::string head = std::string("HTTP/1.1 ") + status + "\r\n" + header;
    EXPECT_TRUE(write_all(unread.get(), head + "\r\nContent-Length: 0\r\n\r\n", ""));
    EXPECT_EQ(test::describe_fetch(outcome.get()), status) << header;
  }
}

TEST_F(DirectTransferTest, reports_a_reset_with_both_addresses) {
  for (const bool is_direct : {true, false}) {
    auto outcome = start(is_direct);
    accept();
    const std::string text = test::describe_fetch(outcome.get());
    EXPECT_TRUE(text.ends_with("->" + origin_.substr(7) + ": read: connection reset by peer"))
        << text;
  }
}

}  // namespace
}  // namespace dkron::net
