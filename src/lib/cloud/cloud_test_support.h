// For the tests of clouds: a service of theirs on loopback, and variables that are not the
// process's own.
#pragma once

#include <gtest/gtest.h>

#include <cstdlib>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "lib/base/test_directory.h"
#include "lib/cloud/cloud.h"
#include "lib/net/http/http_server.h"
#include "lib/net/test_support.h"

namespace dkron::cloud::test {

// Answers every request with what `respond` makes of it, on a thread of its own.
class HttpPeer {
 public:
  using Respond = std::function<net::Response(const net::Request&)>;

  explicit HttpPeer(Respond respond) {
    loop_.run([&] {
      net::HttpServerOptions options;
      options.host = "127.0.0.1";
      options.port = 0;
      server_ =
          *net::HttpServer::listen(loop_.loop(), options,
                                   [respond = std::move(respond)](const net::Request& request,
                                                                  const net::Responder& responder) {
                                     responder(respond(request));
                                   });
    });
  }
  ~HttpPeer() {
    loop_.run([this] { server_.reset(); });
  }
  std::string address() const { return "127.0.0.1:" + std::to_string(server_->port()); }

 private:
  net::test::LoopThread loop_;
  std::unique_ptr<net::HttpServer> server_;
};

// Answers "GET /path" (without the query) with what the test says, else with 404, and remembers
// everything that it was asked.
class CloudTest : public testing::Test {
 protected:
  using Answer = std::function<net::Response(const net::Request&)>;

  CloudTest() {
    ::setenv("no_proxy", "*", 1);  // The machine's own proxy does not know our loopback.
    host_ = service_.address();
    url_ = "http://" + host_;
  }

  static net::Response says(int status, std::string body) {
    net::Response response;
    response.status = status;
    response.body = std::move(body);
    return response;
  }
  void on(const std::string& what, const std::string& body, int status = 200) {
    on(what, [=](const net::Request&) { return says(status, body); });
  }
  void on(const std::string& what, Answer answer) {
    const std::lock_guard lock(mutex_);
    answers_[what] = std::move(answer);
  }
  // The requests so far, in their order.
  std::vector<net::Request> requests() {
    const std::lock_guard lock(mutex_);
    return requests_;
  }
  // "GET /a?b=c" of each.
  std::vector<std::string> targets() {
    std::vector<std::string> texts;
    for (const auto& request : requests()) {
      texts.push_back(request.method_text + " " + request.target);
    }
    return texts;
  }
  std::string header(std::size_t request, std::string_view name) {
    return std::string(net::find_header(requests().at(request).headers, name));
  }
  Environment environment() {
    return [this](const char* name) {
      const auto found = variables_.find(name);
      return found == variables_.end() ? std::string() : found->second;
    };
  }

  std::map<std::string, std::string> variables_;
  testing_support::TemporaryDirectory directory_;
  std::string host_;
  std::string url_;

 private:
  net::Response answer(const net::Request& request) {
    const std::lock_guard lock(mutex_);
    requests_.push_back(request);
    const auto found = answers_.find(request.method_text + " " + request.path);
    return found == answers_.end() ? says(404, "nothing here") : found->second(request);
  }

  std::mutex mutex_;
  std::map<std::string, Answer> answers_;
  std::vector<net::Request> requests_;
  HttpPeer service_{
      [this](const net::Request& request) { return answer(request); }};  // Ends first.
};

}  // namespace dkron::cloud::test
