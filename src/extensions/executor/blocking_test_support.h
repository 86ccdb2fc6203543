// One run of an executor in a test, and a server that follows a script.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "extensions/executor/executor.h"
#include "lib/net/test_support.h"
#include "lib/process/output_file.h"
#include "lib/process/test_support.h"

namespace dkron::executor {

class TestRun {
 public:
  TestRun(net::Loop& loop, Executor& executor, Config config, SecretValues secrets = {})
      : loop_(loop) {
    RunContext context;
    context.job_name = "job";
    context.node_name = "node";
    context.group = 7;
    context.config = std::move(config);
    context.secrets = std::move(secrets);
    context.spool_path = directory_.path() / "output";
    context.keeps_streams = true;
    run_ = executor.start(std::move(context), {[](const Handle&) {},
                                               [this](RunResult result) {
                                                 EXPECT_FALSE(result_) << "finished twice";
                                                 result_ = std::move(result);
                                                 loop_.stop();
                                               }});
  }

  RunResult wait() {
    testing_support::run_until(loop_, [this] { return result_.has_value(); });
    return result_.value_or(RunResult{});
  }
  void cancel() { run_->cancel("by a test"); }
  std::string output() const { return testing_support::content_of(directory_.path() / "output"); }
  std::string output(process::StreamKind stream) const {
    return testing_support::content_of(process::stream_path(directory_.path() / "output", stream));
  }

 private:
  net::Loop& loop_;
  testing_support::TemporaryDirectory directory_;
  std::optional<RunResult> result_;
  std::unique_ptr<Run> run_;
};

// A TCP server on loopback that treats each connection in the same way, one after another.
class ScriptedPeer {
 public:
  struct Step {
    std::string awaited;  // Empty: it replies at once.
    std::string reply;
  };
  enum class End { Close, Wait };

  explicit ScriptedPeer(std::vector<Step> steps, End end = End::Close)
      : listener_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(address);
    EXPECT_EQ(::bind(listener_.get(), reinterpret_cast<sockaddr*>(&address), size), 0);
    EXPECT_EQ(::listen(listener_.get(), 8), 0);
    ::getsockname(listener_.get(), reinterpret_cast<sockaddr*>(&address), &size);
    address_ = "127.0.0.1:" + std::to_string(ntohs(address.sin_port));
    thread_ = std::thread([this, steps = std::move(steps), end] {
      for (UniqueFd client;
           (client = UniqueFd(::accept(listener_.get(), nullptr, nullptr))).is_open();
           client.reset())
        serve(client.get(), steps, end);
    });
  }
  ~ScriptedPeer() {
    ::shutdown(listener_.get(), SHUT_RDWR);
    thread_.join();
  }
  const std::string& address() const { return address_; }

 private:
  void serve(int client, const std::vector<Step>& steps, End end) const {
    std::string received;
    for (const Step& step : steps) {
      while (received.find(step.awaited) == std::string::npos) {
        if (!receive(client, &received)) return;
      }
      received.erase(0, received.find(step.awaited) + step.awaited.size());
      ::send(client, step.reply.data(), step.reply.size(), MSG_NOSIGNAL);
    }
    if (end == End::Close) ::shutdown(client, SHUT_WR);
    while (receive(client, &received)) received.clear();
  }

  // False once the client has closed or the test has ended.
  bool receive(int client, std::string* received) const {
    std::array<pollfd, 2> events{{{client, POLLIN, 0}, {listener_.get(), 0, 0}}};
    if (::poll(events.data(), events.size(), -1) < 0 || events[1].revents != 0) return false;
    std::array<char, 4096> buffer{};
    const ssize_t size = ::recv(client, buffer.data(), buffer.size(), 0);
    if (size > 0) received->append(buffer.data(), static_cast<std::size_t>(size));
    return size > 0;
  }

  const UniqueFd listener_;
  std::string address_;
  std::thread thread_;
};

}  // namespace dkron::executor
