// A server's socket, from which tests compare direct transfers with libcurl's own.
#pragma once

#include <future>
#include <string>
#include <utility>
#include <vector>

#include "lib/net/direct/direct_transfer.h"
#include "lib/net/direct/test_support.h"
#include "lib/net/test_support.h"

namespace dkron::net {

class DirectTransferTest : public testing::Test {
 protected:
  struct Seen {
    std::string request;  // By the server.
    std::string outcome;  // The status and the body, or the error.
    Headers headers{};
    bool is_truncated = false;
  };

  DirectTransferTest() {
    listener_ = test::listen_for_http(&origin_);
    request_.url = origin_;
  }

  std::future<Result<FetchResult>> start(bool is_direct) const {
    return std::async(std::launch::async, [this, is_direct] {
      return is_direct ? test::fetch_with(*make_fetcher(), request_) : http_fetch(request_);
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
      if (is_closing_) ::shutdown(connection.get(), SHUT_WR);
      char part[4096];
      for (ssize_t size = 0; (size = ::recv(connection.get(), part, sizeof part, 0)) > 0;)
        received.append(part, static_cast<std::size_t>(size));
    }
    const Result<FetchResult> result = outcome.get();
    if (!result) return {received, result.error().message};
    return {received, test::describe_fetch(result), result->headers, result->body_truncated};
  }
  // Expects the same of both clients, and returns it.
  Seen compare(const std::vector<std::string>& responses) const {
    SCOPED_TRACE(testing::PrintToString(responses.front().substr(0, 200)));
    EXPECT_TRUE(can_send_directly(request_)) << request_.url;
    const Seen direct = exchange(true, responses);
    Seen curl = exchange(false, responses);
    EXPECT_EQ(direct.request, curl.request);
    EXPECT_EQ(direct.outcome, curl.outcome);
    EXPECT_EQ(direct.headers, curl.headers);
    EXPECT_EQ(direct.is_truncated, curl.is_truncated);
    return curl;
  }
  std::string agreed(const std::string& response) const { return compare({response}).outcome; }

  const std::string ok_ = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok";
  const std::string chunked_ = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
  UniqueFd listener_;
  std::string origin_;
  FetchOptions request_;
  bool is_closing_ = true;  // Whether the server closes the connection after its response.
};

}  // namespace dkron::net
