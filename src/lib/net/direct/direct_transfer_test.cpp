// Direct transfers against libcurl's own, seen from a server's socket.
#include "lib/net/direct/direct_transfer.h"

#include <vector>

#include "lib/net/direct/test_support.h"
#include "lib/net/test_support.h"

namespace dkron::net {
namespace {

class DirectTransferTest : public testing::Test {
 protected:
  using Seen = std::pair<std::string, std::string>;  // By the server, and by the client.

  DirectTransferTest() : listener_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    EXPECT_EQ(::bind(listener_.get(), generic, size), 0);
    EXPECT_EQ(::getsockname(listener_.get(), generic, &size), 0);
    EXPECT_EQ(::listen(listener_.get(), 8), 0);
    request_.url = origin_ = "http://127.0.0.1:" + std::to_string(ntohs(address.sin_port));
  }

  std::future<std::string> start(bool is_direct) const {
    return std::async(std::launch::async, [this, is_direct] {
      return test::describe_fetch(is_direct ? test::fetch_with(*make_fetcher(), request_)
                                            : http_fetch(request_));
    });
  }
  // Returns once the request begins to arrive.
  UniqueFd accept() const {
    if (!test::wait_for(listener_.get(), POLLIN)) return {};
    UniqueFd connection(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
    EXPECT_TRUE(test::wait_for(connection.get(), POLLIN));
    return connection;
  }
  // Each response is for one connection.
  Seen exchange(bool is_direct, const std::vector<std::string>& responses) const {
    auto outcome = start(is_direct);
    std::string received;
    for (const std::string& response : responses) {
      const UniqueFd connection = accept();
      ::send(connection.get(), response.data(), response.size(), MSG_NOSIGNAL);
      ::shutdown(connection.get(), SHUT_WR);
      char part[4096];
      for (ssize_t size = 0; (size = ::recv(connection.get(), part, sizeof part, 0)) > 0;)
        received.append(part, static_cast<std::size_t>(size));
    }
    return {received, outcome.get()};
  }
  void compare(const std::vector<std::string>& responses) const {
    ASSERT_TRUE(can_send_directly(request_)) << request_.url;
    EXPECT_EQ(exchange(true, responses), exchange(false, responses)) << responses.front();
  }

  const std::string ok_ = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";
  const std::string chunked_ = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
  UniqueFd listener_;
  std::string origin_;
  FetchOptions request_;
};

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

TEST_F(DirectTransferTest, reads_unusual_heads_as_libcurl_does) {
  for (const char* status :
       {"HTTP/1.0 200 OK", "HTTP/1.1 200", "HTTP/1.1 999 \xE4\x01", "HTTP/1.1 204 ",
        "HTTP/1.1 304 x", "HTTP/1.1 099 x", "HTTP/1.1 abc", "ICY 200 OK", "\r\nHTTP/1.1 200 OK",
        "HTTP/1.1 100 Go\r\n\r\nHTTP/1.1 201 OK"})
    compare({std::string(status) + "\r\n\r\nbody"});
  for (const char* lines :
       {"Content-Length: 2", "content-length:2  ", "Content-Length: 2, 2", "Content-Length: 02",
        "Content-Length: -1", "Content-Length: x", "Content-Length: 9", "Content-Length: 0",
        "Content-Length: 2\r\nContent-Length: 2", "Odd Name : 1\r\nContent-Length: 3", "no colon",
        "A: 1\r\n folded", "A: \x01\xFF", "A: 1\nContent-Length: 1", "Connection: a b;",
        "Transfer-Encoding: identity", ": empty"})
    compare({"HTTP/1.1 200 OK\r\n" + std::string(lines) + "\r\n\r\nbody"});
  compare({"HTTP/1.1 200 OK\nContent-Length: 2\n\nok"});
  compare({"HTTP/1.1 200 OK\r\nA: " + std::string(90'000, 'a') + "\r\n\r\nok"});
}

TEST_F(DirectTransferTest, reads_chunks_as_libcurl_does) {
  for (const char* chunks : {"0\r\n\r\n", "1\r\na\r\nA;x=\"y\"\r\n0123456789\r\n0\r\nT: 1\r\n\r\n",
                             "02  \r\nok\r\n000\r\n\r\n", "2\nok\n0\n\n", "2\r\nok\r\n0\r\n",
                             "2\r\nok\r\n", "5\r\nok", "2\r\nokay\r\n0\r\n\r\n"})
    compare({chunked_ + chunks});
  for (const char* framing : {"Content-Length: 1\r\nTransfer-Encoding: chunked",
                              "Transfer-Encoding: Chunked\r\nContent-Length: 1",
                              "Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked"})
    compare({"HTTP/1.1 200 OK\r\n" + std::string(framing) + "\r\n\r\n2\r\nok\r\n0\r\n\r\n"});
  for (const char* size : {"x\r\n", "-1\r\n", "10000000000000000\r\n"})
    EXPECT_TRUE(exchange(true, {chunked_ + size}).second.ends_with("in chunked-encoding"));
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
  EXPECT_TRUE(exchange(true, {"HTTP/1.1 200 OK\r\n\r\n" + large}).second == "200 " + large);
  request_.body = large;
  const Seen accepted = exchange(true, {ok_});
  EXPECT_TRUE(accepted.first.ends_with(large));
  EXPECT_EQ(accepted.second, "200 ok");
  for (const auto& [status, header] : {std::pair{"413 ", "A: b"}, {"200 ", "Connection: close"}}) {
    auto outcome = start(true);
    const UniqueFd unread = accept();
    const std::string head = std::string("HTTP/1.1 ") + status + "\r\n" + header;
    EXPECT_TRUE(write_all(unread.get(), head + "\r\nContent-Length: 0\r\n\r\n", ""));
    EXPECT_EQ(outcome.get(), status);
  }
}

TEST_F(DirectTransferTest, reports_a_reset_with_both_addresses) {
  auto outcome = start(true);
  accept();
  const std::string text = outcome.get();
  EXPECT_TRUE(text.ends_with("->" + origin_.substr(7) + ": read: connection reset by peer"))
      << text;
}

}  // namespace
}  // namespace dkron::net
