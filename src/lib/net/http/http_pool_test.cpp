// Connection reuse, seen from a server's sockets.
#include "lib/net/http/http_pool.h"

#include <curl/curl.h>

#include <chrono>
#include <fstream>
#include <future>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "lib/base/test_directory.h"
#include "lib/net/http/http_exchange.h"
#include "lib/net/http/http_fetcher.h"
#include "lib/net/test_support.h"

namespace dkron::net {
namespace {

class ConnectionReuseTest : public testing::Test {
 protected:
  ConnectionReuseTest() : listener_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    EXPECT_EQ(::bind(listener_.get(), generic, size), 0);
    EXPECT_EQ(::getsockname(listener_.get(), generic, &size), 0);
    EXPECT_EQ(::listen(listener_.get(), 8), 0);
    url_ = "http://127.0.0.1:" + std::to_string(ntohs(address.sin_port)) + "/";
  }

  std::future<std::string> send(Headers headers = {}) {
    FetchOptions options;
    options.url = url_;
    options.headers = std::move(headers);
    const auto outcome = std::make_shared<std::promise<std::string>>();
    fetcher_->fetch(++last_id_, std::move(options), [outcome](const Result<FetchResult>& result) {
      outcome->set_value(result ? result->body : result.error().message);
    });
    return outcome->get_future();
  }
  UniqueFd accept() const {
    EXPECT_TRUE(test::wait_for(listener_.get(), POLLIN));
    return UniqueFd(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
  }
  bool has_new_connection() const {
    pollfd entry{listener_.get(), POLLIN, 0};
    return ::poll(&entry, 1, 0) == 1;
  }
  // Empty if the client has closed the connection.
  static std::string receive(const UniqueFd& connection) {
    EXPECT_TRUE(test::wait_for(connection.get(), POLLIN));
    std::string bytes(4096, '\0');
    const ssize_t size = ::recv(connection.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
    bytes.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
    return bytes;
  }
  void respond(const UniqueFd& connection) const {
    EXPECT_NE(receive(connection), "");
    const std::string head = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n" + promise_;
    EXPECT_TRUE(write_all(connection.get(), head + "\r\nok", ""));
  }
  // The server's end of a connection that is now in the pool.
  UniqueFd warm_up(Headers headers = {}) {
    auto first = send(std::move(headers));
    UniqueFd connection = accept();
    respond(connection);
    EXPECT_EQ(first.get(), "ok");
    return connection;
  }

  UniqueFd listener_;
  std::string url_;
  std::string promise_ = "Connection: keep-alive\r\n";
  std::uint64_t last_id_ = 0;
  std::unique_ptr<Fetcher> fetcher_ = make_fetcher();
};

TEST_F(ConnectionReuseTest, requests_share_a_connection_that_is_closed_when_idle) {
  const UniqueFd connection = warm_up();
  for (int i = 0; i < 3; ++i) {
    auto next = send();
    respond(connection);
    EXPECT_EQ(next.get(), "ok");
  }
  EXPECT_FALSE(has_new_connection());
  EXPECT_EQ(receive(connection), "");
}

TEST_F(ConnectionReuseTest, a_request_that_may_have_arrived_is_not_sent_again) {
  UniqueFd connection = warm_up();
  auto second = send();
  EXPECT_NE(receive(connection), "");
  connection.reset();
  EXPECT_EQ(second.get(), "Get \"" + url_ + "\": EOF");
  EXPECT_FALSE(has_new_connection());
}

TEST_F(ConnectionReuseTest, a_connection_that_the_server_has_closed_is_replaced) {
  warm_up();
  EXPECT_TRUE(warm_up().is_open());
}

TEST_F(ConnectionReuseTest,
       a_new_connection_is_on_probation_unless_the_server_promises_to_keep_it) {
  ConnectionPool pool;
  FetchOptions request;
  request.url = url_;
  promise_ = "";
  ASSERT_TRUE(initialise_curl());
  auto connection = pool.take(request, Duration(0));
  const auto* pooled = connection.get();
  UniqueFd server;
  {
    Exchange exchange(request, connection->handle());
    auto code = std::async([easy = exchange.begin()] { return curl_easy_perform(easy); });
    server = accept();
    respond(server);
    ASSERT_EQ(code.get(), CURLE_OK);
  }
  connection->note_socket();
  pool.give_back(std::move(connection), {}, Duration(0));
  EXPECT_NE(pool.take(request, Duration(0)).get(), pooled);
  const Duration now = ConnectionPool::kProbation;
  for (int use = 0; use < 2; ++use) {
    connection = pool.take(request, now);
    ASSERT_EQ(connection.get(), pooled);
    pool.give_back(std::move(connection), {}, now);
  }
  // As the close notification of TLS would.
  ASSERT_TRUE(write_all(server.get(), "x", ""));
  connection = pool.take(request, now);
  EXPECT_EQ(receive(server), "") << "it was closed, not reused";
}

TEST_F(ConnectionReuseTest, a_request_with_a_connection_header_gets_a_connection_to_itself) {
  const UniqueFd pooled = warm_up();
  EXPECT_EQ(receive(warm_up({{"Connection", "close"}})), "");
}

TEST_F(ConnectionReuseTest, a_redirect_does_not_hold_two_connections) {
  auto result = send();
  const UniqueFd first = accept();
  EXPECT_NE(receive(first), "");
  EXPECT_TRUE(write_all(first.get(),
                        "HTTP/1.1 302 Found\r\nLocation: /b\r\nContent-Length: 0\r\n\r\n", ""));
  const UniqueFd second = accept();
  EXPECT_EQ(receive(first), "");
  respond(second);
  EXPECT_EQ(result.get(), "ok");
}

// Real connections, on a clock that the test sets.
class EarlyConnectionTest : public ConnectionReuseTest {
 protected:
  using Pooled = std::unique_ptr<ConnectionPool::Connection>;
  static constexpr Duration kLead = milliseconds(200);

  EarlyConnectionTest() {
    EXPECT_TRUE(initialise_curl());
    request_.url = url_;
  }
  Pooled take() { return pool_.take(request_, now_, ConnectionPool::Use::Direct); }
  Pooled connect(Pooled connection) {
    Exchange exchange(request_, connection->handle());
    EXPECT_TRUE(exchange.begin_direct({}));
    EXPECT_EQ(curl_easy_perform(exchange.connect()), CURLE_OK);
    connection->note_socket();
    ends_.push_back(accept());
    sockets_.push_back(connection->socket());
    return connection;
  }
  void serve_at_once(std::size_t count) {
    std::vector<Pooled> used(count);
    for (Pooled& connection : used) connection = connect(take());
    for (Pooled& connection : used) pool_.give_back(std::move(connection), {}, now_);
    now_ += seconds(1);
  }
  void close_at_server(std::size_t index) {
    ends_.at(index).reset();
    EXPECT_TRUE(test::wait_for(sockets_.at(index), POLLIN));
  }
  std::size_t connect_early(std::size_t count, std::size_t limit = 100) {
    auto planned = pool_.plan_early(request_, count, now_ + kLead, now_, limit);
    for (Pooled& connection : planned) pool_.add_early(connect(std::move(connection)), now_);
    return planned.size();
  }

  ConnectionPool pool_;
  FetchOptions request_;
  Duration now_{0};
  std::vector<UniqueFd> ends_;  // The server's.
  std::vector<int> sockets_;    // The client's.
};

TEST_F(EarlyConnectionTest, a_server_must_have_kept_several_connections_at_once) {
  EXPECT_EQ(connect_early(9), 0U) << "unknown";
  for (int round = 0; round < 2; ++round) {
    serve_at_once(1);
    EXPECT_EQ(connect_early(9), 0U) << "one at a time";
  }
  serve_at_once(3);
  for (std::size_t index = 2; index < 5; ++index) close_at_server(index);
  EXPECT_EQ(connect_early(9), 0U) << "closes after each response";
}

TEST_F(EarlyConnectionTest, they_are_bounded_by_the_requests_the_node_and_the_server) {
  serve_at_once(6);
  EXPECT_TRUE(pool_.plan_early(request_, 9, now_, now_, 9).empty()) << "too late";
  EXPECT_TRUE(pool_.plan_early(request_, 9, now_ + seconds(1), now_, 9).empty()) << "too soon";
  EXPECT_EQ(connect_early(2), 2U);
  EXPECT_EQ(connect_early(9, 1), 1U);
  EXPECT_EQ(connect_early(9), 2U) << "the server has room for another client";
  request_.verify_peer = false;
  EXPECT_EQ(connect_early(9), 0U) << "no request has had these settings";
}

TEST_F(EarlyConnectionTest, an_unused_one_is_closed_without_a_byte) {
  serve_at_once(2);
  ASSERT_EQ(connect_early(1), 1U);
  pool_.close_expired(now_ + kLead + ConnectionPool::kEarlyGrace);
  EXPECT_EQ(receive(ends_.back()), "");
  now_ += ConnectionPool::kServerMemory;
  EXPECT_EQ(connect_early(1), 0U);
}

TEST_F(EarlyConnectionTest, one_that_the_server_closes_is_skipped_and_not_repeated) {
  serve_at_once(4);
  ASSERT_EQ(connect_early(3), 3U);
  close_at_server(4);
  EXPECT_EQ(take()->socket(), sockets_[5]);
  EXPECT_EQ(take()->socket(), sockets_[6]);
  EXPECT_EQ(connect_early(3), 0U);
  now_ += ConnectionPool::kEarlyBackoff;
  EXPECT_EQ(connect_early(1), 1U);
}

TEST_F(EarlyConnectionTest, one_that_fails_is_not_repeated) {
  serve_at_once(2);
  pool_.add_early(std::move(pool_.plan_early(request_, 1, now_ + kLead, now_, 1).at(0)), now_);
  EXPECT_EQ(pool_.size(), 0U);
  EXPECT_EQ(connect_early(1), 0U);
}

TEST_F(EarlyConnectionTest, the_backoff_after_a_failure_doubles_until_the_failures_stop) {
  serve_at_once(3);
  const auto fail_early = [this] {
    auto planned = pool_.plan_early(request_, 2, now_ + kLead, now_, 2);
    for (Pooled& connection : planned) pool_.add_early(std::move(connection), now_);
    return planned.size();
  };
  for (const int backoff_s : {2, 4, 8, 16, 32, 64, 128, 256, 512, 600, 600}) {
    ASSERT_EQ(fail_early(), 2U) << backoff_s;
    now_ += seconds(backoff_s - 1);
    ASSERT_EQ(fail_early(), 0U) << backoff_s;
    now_ += seconds(1);
  }
  now_ += ConnectionPool::kEarlyBackoff + seconds(1);
  ASSERT_EQ(fail_early(), 2U);
  now_ += seconds(2);
  EXPECT_EQ(fail_early(), 2U);
}

class ConnectionPoolTest : public testing::Test {
 protected:
  ConnectionPoolTest() {
    EXPECT_TRUE(initialise_curl());
    request_.url = "https://example.com/a";
    add_marked_connection();
  }
  void add_marked_connection() {
    auto connection = pool_.take(request_, Duration(0));
    curl_easy_setopt(connection->handle(), CURLOPT_PRIVATE, this);
    pool_.give_back(std::move(connection), {}, Duration(0));
  }
  bool reuses(const FetchOptions& request, Duration now = Duration(0)) {
    auto connection = pool_.take(request, now);
    char* mark = nullptr;
    if (connection != nullptr) curl_easy_getinfo(connection->handle(), CURLINFO_PRIVATE, &mark);
    if (mark == nullptr) return false;
    pool_.give_back(std::move(connection), {}, now);
    return true;
  }

  ConnectionPool pool_;
  FetchOptions request_;
};

TEST_F(ConnectionPoolTest, only_the_same_origin_and_tls_settings_share_a_connection) {
  const auto changed = [this](const auto& change) {
    FetchOptions other = request_;
    change(other);
    return other;
  };
  EXPECT_TRUE(reuses(changed([](auto& r) { r.url = "https://example.com/b?c"; })));
  EXPECT_FALSE(reuses(changed([](auto& r) { r.url = "http://example.com/a"; })));
  EXPECT_FALSE(reuses(changed([](auto& r) { r.url = "https://example.com:8443/a"; })));
  EXPECT_FALSE(reuses(changed([](auto& r) { r.headers = {{"Authorization", "negotiate x"}}; })));
  EXPECT_FALSE(reuses(changed([](auto& r) { r.verify_peer = false; })));
  EXPECT_FALSE(reuses(changed([](auto& r) { r.certificate_file = "/dev/null"; })));
}

TEST_F(ConnectionPoolTest, a_certificate_that_changed_on_disk_gets_a_new_connection) {
  const testing_support::TemporaryDirectory directory;
  request_.ca_file = directory.path() / "ca.pem";
  std::ofstream(request_.ca_file) << "old";
  add_marked_connection();
  EXPECT_TRUE(reuses(request_));
  std::ofstream(request_.ca_file) << "newer";
  EXPECT_FALSE(reuses(request_));
}

TEST_F(ConnectionPoolTest, idle_and_old_connections_are_not_reused) {
  EXPECT_FALSE(reuses(request_, ConnectionPool::kIdleTimeout));
  add_marked_connection();
  Duration now{0};
  while (now < ConnectionPool::kLifetime) {
    now += ConnectionPool::kIdleTimeout / 2;
    ASSERT_TRUE(reuses(request_, now));
  }
  pool_.close_expired(pool_.next_expiry());
  EXPECT_EQ(pool_.next_expiry(), Duration::max()) << "the last use has retired it";
}

}  // namespace
}  // namespace dkron::net
