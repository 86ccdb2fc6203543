// Connection reuse, seen from a server's sockets.
#include "lib/net/pool/http_pool.h"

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
#include "lib/net/http/http_url.h"
#include "lib/net/test_support.h"

namespace dkron::net {
namespace {

using Target = ConnectionPool::Target;

class ConnectionReuseTest : public testing::Test {
 protected:
  ConnectionReuseTest() {
    listener_ = test::listen_for_http(&url_);
    url_ += "/";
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
  auto connection = pool.take(Target(request), Duration(0));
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
  EXPECT_NE(pool.take(Target(request), Duration(0)).get(), pooled);
  const Duration now = ConnectionPool::kProbation;
  for (int use = 0; use < 2; ++use) {
    connection = pool.take(Target(request), now);
    ASSERT_EQ(connection.get(), pooled);
    pool.give_back(std::move(connection), {}, now);
  }
  // As the close notification of TLS would.
  ASSERT_TRUE(write_all(server.get(), "x", ""));
  connection = pool.take(Target(request), now);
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

TEST_F(ConnectionReuseTest, an_idle_connection_does_not_block_a_server_that_serves_one_at_a_time) {
  std::vector<std::future<std::string>> results(6);
  for (auto& result : results) result = send();
  const auto began = std::chrono::steady_clock::now();
  for (std::size_t served = 0; served < results.size();) {
    const UniqueFd connection = accept();
    for (; !receive(connection).empty(); ++served) {
      EXPECT_TRUE(
          write_all(connection.get(), "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok", ""));
    }
  }
  for (auto& result : results) EXPECT_EQ(result.get(), "ok");
  EXPECT_LT(std::chrono::steady_clock::now() - began, ConnectionPool::kIdleTimeout * 5);
}

// Real connections, on a clock that the test sets.
class IdleConnectionTest : public ConnectionReuseTest {
 protected:
  using Pooled = std::unique_ptr<ConnectionPool::Connection>;

  IdleConnectionTest() {
    EXPECT_TRUE(initialise_curl());
    request_.url = url_;
  }
  // Makes requests at once, and lets `pause` pass. Returns how many had to connect.
  std::size_t burst(std::size_t count, Duration pause, const Headers& response = {}) {
    const std::size_t before = ends_.size();
    std::vector<Pooled> used(count);
    for (Pooled& connection : used) {
      connection = pool_.take(Target(request_, ConnectionPool::Use::Direct), now_);
      if (connection->socket() < 0) connect(*connection);
    }
    for (Pooled& connection : used) pool_.give_back(std::move(connection), response, now_);
    pass(pause);
    return ends_.size() - before;
  }
  void connect(ConnectionPool::Connection& connection) {
    Exchange exchange(request_, connection.handle());
    EXPECT_TRUE(exchange.begin_direct({}));
    EXPECT_EQ(curl_easy_perform(exchange.connect()), CURLE_OK);
    connection.note_socket();
    ends_.push_back(accept());
  }
  void pass(Duration time) {
    const Duration end = now_ + time;
    while (pool_.next_expiry() <= end) pool_.close_expired(now_ = pool_.next_expiry());
    now_ = end;
  }
  void close_all_at_server() {
    for (UniqueFd& end : ends_) end.reset();
  }

  ConnectionPool pool_;
  FetchOptions request_;
  Duration now_{0};
  std::vector<UniqueFd> ends_;  // The server's.
};

TEST_F(IdleConnectionTest, they_bridge_a_pause_that_the_server_was_seen_to_allow) {
  for (int round = 0; round < 3; ++round) EXPECT_EQ(burst(4, seconds(3)), 4U) << round;
  burst(4, seconds(3));
  // With the one on trial, the server has served five at once.
  for (int round = 0; round < 3; ++round) EXPECT_EQ(burst(4, seconds(3)), 0U) << round;
  pass(seconds(1));
  EXPECT_EQ(pool_.size(), 0U) << "no request has come";
}

TEST_F(IdleConnectionTest, one_new_connection_renews_the_others_for_a_limited_time) {
  const auto count_new = [this](Duration until) {
    std::size_t count = 0;
    while (now_ < until) count += burst(4, milliseconds(500));
    return count;
  };
  EXPECT_EQ(count_new(seconds(19)), 4U);
  EXPECT_EQ(count_new(seconds(119)), 5U);
  count_new(ConnectionLease::kLongestLifetime + seconds(2));
  for (std::size_t first = 0; first < 4; ++first) EXPECT_EQ(receive(ends_[first]), "");
}

TEST_F(IdleConnectionTest, a_rare_larger_burst_does_not_cost_the_connections_of_the_usual_one) {
  for (int round = 0; round < 6; ++round) burst(4, seconds(1));
  burst(8, seconds(1));
  for (int round = 0; round < 5; ++round) EXPECT_EQ(burst(4, seconds(1)), 0U) << round;
  burst(8, seconds(1));
  for (int round = 0; round < 3; ++round) EXPECT_EQ(burst(4, seconds(1)), 0U) << round;
}

TEST_F(IdleConnectionTest, an_announced_limit_is_believed_and_never_reached) {
  const Headers response{{"Keep-Alive", "timeout=5, max=100"}};
  burst(4, seconds(4), response);
  burst(4, seconds(4), response);
  EXPECT_EQ(burst(4, seconds(5), response), 1U);
  for (int round = 0; round < 3; ++round) EXPECT_EQ(burst(4, seconds(5), response), 4U) << round;
  EXPECT_EQ(pool_.size(), 0U);
}

TEST_F(IdleConnectionTest, a_server_that_closes_sooner_keeps_none) {
  for (int round = 0; round < 8; ++round) {
    EXPECT_EQ(burst(4, seconds(2)), 4U) << round;
    if (round > 2) {
      EXPECT_EQ(pool_.size(), 0U) << round;
    }
    close_all_at_server();
    pass(seconds(1));
  }
}

TEST_F(IdleConnectionTest, one_that_the_server_has_closed_is_replaced_and_ends_the_keeping) {
  for (int round = 0; round < 6; ++round) burst(4, seconds(1));
  ASSERT_EQ(pool_.size(), 4U);
  close_all_at_server();
  EXPECT_EQ(burst(4, seconds(1)), 4U);
  EXPECT_EQ(pool_.size(), 0U);
}

TEST_F(IdleConnectionTest, none_is_kept_for_rare_requests_or_for_a_single_one) {
  for (int round = 0; round < 4; ++round) {
    burst(4, seconds(1));
    EXPECT_EQ(pool_.size(), 0U) << "every minute";
    pass(seconds(59));
  }
  request_.verify_peer = false;
  for (int round = 0; round < 6; ++round) {
    burst(1, seconds(1));
    EXPECT_EQ(pool_.size(), 0U) << "it may be the server's only slot";
  }
}

TEST_F(IdleConnectionTest, one_on_trial_outlasts_the_handshakes_with_a_distant_server) {
  for (int round = 0; round < 2; ++round) burst(4, seconds(3));
  ASSERT_EQ(pool_.size(), 1U);
  for (int request = 0; request < 4; ++request) pool_.begin_waiting(url_origin(url_), now_);
  pass(milliseconds(500));
  EXPECT_EQ(pool_.size(), 1U);
}

TEST_F(IdleConnectionTest, they_make_room_at_once_at_a_server_that_is_seen_to_be_full) {
  const std::string origin = url_origin(url_);
  for (int request = 0; request < 90; ++request) pool_.begin_waiting(origin, now_);
  // Returns whether the connection that was served stayed open for the usual patience.
  const auto serve_next = [&] {
    Pooled connection = pool_.take(Target(request_, ConnectionPool::Use::Direct), now_);
    connect(*connection);
    pool_.give_back(std::move(connection), {}, now_);
    pool_.end_waiting(origin, now_);
    pass(milliseconds(1));
    return pool_.size() > 0;
  };
  std::vector<int> patient;
  for (int served = 0; served < 65; ++served) {
    if (serve_next()) patient.push_back(served);
    pass(ConnectionPool::kPatience);
  }
  EXPECT_EQ(patient, (std::vector{0, 1, 2, 3, 4, 5, 6, 7, 64}));
  EXPECT_TRUE(serve_next());
  pool_.end_waiting(origin, now_);  // Served although the other is still open.
  pass(milliseconds(1));
  EXPECT_EQ(pool_.size(), 1U);
}

TEST_F(IdleConnectionTest, they_make_room_ever_more_slowly_for_a_new_one_that_gets_no_response) {
  burst(4, Duration(0));
  pool_.begin_waiting(url_origin(url_), now_);
  for (const std::size_t left : {3U, 2U, 2U, 1U}) {
    pass(ConnectionPool::kPatience * 2);
    EXPECT_EQ(pool_.size(), left);
  }
  pool_.end_waiting(url_origin(url_), now_);
  pass(ConnectionPool::kPatience * 20);
  EXPECT_EQ(pool_.size(), 1U);
}

class ConnectionPoolTest : public testing::Test {
 protected:
  ConnectionPoolTest() {
    EXPECT_TRUE(initialise_curl());
    request_.url = "https://example.com/a";
    add_marked_connection();
  }
  void add_marked_connection() {
    auto connection = pool_.take(Target(request_), Duration(0));
    curl_easy_setopt(connection->handle(), CURLOPT_PRIVATE, this);
    pool_.give_back(std::move(connection), {}, Duration(0));
  }
  bool reuses(const FetchOptions& request, Duration now = Duration(0)) {
    auto connection = pool_.take(Target(request), now);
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
