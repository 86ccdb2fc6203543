// Exchanges at once; what one of them does is told in http_client_test.
#include "lib/net/http/http_fetcher.h"

#include <condition_variable>
#include <map>
#include <mutex>
#include <vector>

#include "lib/net/http/http_server.h"
#include "lib/net/test_support.h"

namespace dkron::net {
namespace {

class HttpFetcherTest : public testing::Test {
 protected:
  HttpFetcherTest() {
    loop_.run([this] {
      HttpServerOptions options;
      options.host = "127.0.0.1";
      options.port = 0;
      server_ = *HttpServer::listen(loop_.loop(), options,
                                    [this](const Request& request, Responder responder) {
                                      answer(request, std::move(responder));
                                    });
    });
    base_ = "http://127.0.0.1:" + std::to_string(server_->port());
  }
  ~HttpFetcherTest() override {
    fetcher_->stop();
    loop_.run([this] {
      held_.clear();
      server_.reset();
    });
  }

  void answer(const Request& request, Responder responder) {
    if (request.path == "/hold") {
      held_.push_back(std::move(responder));
      return;
    }
    Response response;
    response.body = request.path;
    if (request.path == "/away") {
      response.status = 302;
      response.headers = {{"Location", "/there"}};
    }
    responder(std::move(response));
  }

  void fetch(std::uint64_t id, const std::string& path, Duration timeout = seconds(30)) {
    FetchOptions options;
    options.url = base_ + path;
    options.timeout = timeout;
    fetcher_->fetch(id, std::move(options), [this, id](Result<FetchResult> result) {
      std::lock_guard lock(mutex_);
      EXPECT_TRUE(results_.emplace(id, std::move(result)).second) << "answered twice";
      changed_.notify_all();
    });
  }
  // "200 body" or the error.
  std::string wait(std::uint64_t id) {
    std::unique_lock lock(mutex_);
    const bool is_there =
        changed_.wait_for(lock, test::kPatience, [&] { return results_.count(id) != 0; });
    if (!is_there) return "nothing";
    const auto& result = results_.at(id);
    return result ? std::to_string(result->status) + " " + result->body : result.error().message;
  }
  void wait_for_held(std::size_t count) {
    const Duration deadline = system_clock().steady() + test::kPatience;
    std::size_t held = 0;
    while (held < count && system_clock().steady() < deadline) {
      loop_.run([&] { held = held_.size(); });
    }
    ASSERT_EQ(held, count);
  }

  test::LoopThread loop_;
  std::unique_ptr<HttpServer> server_;
  std::string base_;
  std::vector<Responder> held_;  // Of the loop's thread.
  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<std::uint64_t, Result<FetchResult>> results_;
  std::unique_ptr<Fetcher> fetcher_ = make_fetcher();
};

TEST_F(HttpFetcherTest, requests_that_wait_hold_up_no_other) {
  constexpr std::size_t kWaiting = 300;
  for (std::size_t i = 0; i < kWaiting; ++i) fetch(i, "/hold");
  wait_for_held(kWaiting);
  fetch(1000, "/now");
  EXPECT_EQ(wait(1000), "200 /now");
  loop_.run([this] {
    for (const Responder& responder : held_) responder(Response{});
  });
  for (std::size_t i = 0; i < kWaiting; ++i) EXPECT_EQ(wait(i), "200 ");
}

TEST_F(HttpFetcherTest, follows_redirects_and_reports_errors_as_a_single_exchange_does) {
  fetch(1, "/away");
  EXPECT_EQ(wait(1), "200 /there");
  fetch(2, "/hold", milliseconds(50));
  EXPECT_EQ(wait(2),
            "Get \"" + base_ +
                "/hold\": context deadline exceeded (Client.Timeout exceeded while awaiting "
                "headers)");
  base_ = "gopher://x";
  fetch(3, "/");
  EXPECT_EQ(wait(3), "Get \"gopher://x/\": unsupported protocol scheme \"gopher\"");
}

TEST_F(HttpFetcherTest, ends_a_canceled_exchange_at_once) {
  fetch(1, "/hold", Duration(0));
  fetch(2, "/hold", Duration(0));
  wait_for_held(2);
  fetcher_->cancel(1);
  fetcher_->cancel(1);
  fetcher_->cancel(77);
  EXPECT_EQ(wait(1), "Get \"" + base_ + "/hold\": context canceled");
  loop_.run([this] {
    for (const Responder& responder : held_) responder(Response{});
  });
  EXPECT_EQ(wait(2), "200 ");
}

TEST_F(HttpFetcherTest, refuses_what_exceeds_its_limit) {
  fetcher_ = make_fetcher(2);
  fetch(1, "/hold");
  fetch(2, "/hold");
  fetch(3, "/now");
  EXPECT_EQ(wait(3), "http: this node has reached its limit of concurrent requests (2)");
  fetcher_->cancel(1);
  wait(1);
  fetch(4, "/now");
  EXPECT_EQ(wait(4), "200 /now");
}

TEST_F(HttpFetcherTest, queued_exchanges_wait_and_can_be_canceled) {
  fetcher_ = make_fetcher(1, 2);
  fetch(1, "/hold");
  for (std::uint64_t id = 2; id <= 4; ++id) fetch(id, "/now");
  EXPECT_EQ(wait(4), "http: this node has reached its limit of concurrent requests (1)");
  fetcher_->cancel(2);
  EXPECT_EQ(wait(2), "http: canceled before the request was sent");
  fetcher_->cancel(1);
  EXPECT_EQ(wait(3), "200 /now");
}

TEST_F(HttpFetcherTest, stops_with_exchanges_under_way) {
  fetch(1, "/hold");
  wait_for_held(1);
  fetcher_->stop();
  fetch(2, "/now");
  fetcher_->cancel(1);
  EXPECT_TRUE(results_.empty());
}

}  // namespace
}  // namespace dkron::net
