// The failure paths of the rabbitmq executor, with frames as AMQP 0-9-1 defines them.
// test_brokers.py tests it with a real server.
#include <gmock/gmock.h>

#include "extensions/executor/blocking_test_support.h"
#include "extensions/executor/brokers.h"

namespace dkron::executor {
namespace {

class RabbitTest : public testing::Test {
 protected:
  using Steps = std::vector<ScriptedPeer::Step>;

  static std::string number(std::size_t value, int size_bytes) {
    std::string bytes;
    while (size_bytes-- > 0) bytes.push_back(static_cast<char>(value >> (8 * size_bytes)));
    return bytes;
  }
  static std::string text(const std::string& value, int size_bytes = 1) {
    return number(value.size(), size_bytes) + value;
  }
  static std::string method(std::size_t kind, std::size_t id) {
    return number(kind, 2) + number(id, 2);
  }
  // Only the methods of class 10, the connection, are on channel 0.
  static std::string frame(std::size_t kind, std::size_t id, const std::string& arguments = "") {
    return "\1" + number(kind == 10 ? 0 : 1, 2) + text(method(kind, id) + arguments, 4) + "\xce";
  }
  static std::string closing(std::size_t code, const std::string& reason) {
    return number(code, 2) + text(reason) + method(0, 0);
  }
  static ScriptedPeer::Step start() {
    return {"AMQP",
            frame(10, 10, number(9, 2) + text("", 4) + text("PLAIN", 4) + text("en_US", 4))};
  }
  static Steps after_message(const std::string& reply) {
    return {start(),
            {method(10, 11), frame(10, 30, number(8, 2) + number(131'072, 4) + number(0, 2))},
            {method(10, 40), frame(10, 41, text(""))},
            {method(20, 10), frame(20, 11, text("", 4))},
            {method(85, 10), frame(85, 11)},
            {"hello", reply}};
  }
  RunResult run(Steps steps, Config config = {}, ScriptedPeer::End end = ScriptedPeer::End::Close) {
    const ScriptedPeer server(std::move(steps), end);
    config.insert({{"url", "amqp://"},
                   {"queue.name", "jobs"},
                   {"message.body", "hello"},
                   {"message.headers", R"({"a": 1, "b": "c"})"}});
    config["url"] += server.address();
    const auto executor = rabbitmq_descriptor(loop_).make();
    return TestRun(loop_, *executor, std::move(config)).wait();
  }

  net::Loop loop_;
};

TEST_F(RabbitTest, a_refused_or_broken_handshake_fails_the_run) {
  EXPECT_THAT(run({start(), {method(10, 11), frame(10, 50, closing(403, "ACCESS_REFUSED"))}}).error,
              testing::HasSubstr("username or password not allowed"));
  EXPECT_THAT(run({{"AMQP", "HTTP/1.1 400 Bad Request\r\n"}}).error,
              testing::HasSubstr("the connection failed"));
  EXPECT_THAT(run({{"\x16\x03", "this is not TLS"}}, {{"url", "amqps://"}}).error,
              testing::StartsWith("dial tcp"));
  EXPECT_THAT(run({}, {{"url", "amqps://"}, {"tls.ca_file", "/missing"}}).error,
              testing::HasSubstr("cannot read CA certificates"));
}

TEST_F(RabbitTest, a_refusal_is_told_from_an_unknown_outcome) {
  const std::string tag = number(1, 8) + number(0, 1);
  const std::vector<std::pair<std::string, std::string>> cases = {
      {frame(60, 120, tag), "the queue may be full"},
      {frame(60, 50, number(312, 2) + text("NO_ROUTE") + text("") + text("jobs")), "312 NO_ROUTE"},
      {frame(20, 40, closing(404, "NOT_FOUND")), "\"NOT_FOUND\""},
      {frame(10, 50, closing(320, "CONNECTION_FORCED")), "may have been published"},
      {frame(60, 80, "short"), "may have been published"},
      {"", "may have been published"}};
  for (const auto& [reply, error] : cases)
    EXPECT_THAT(run(after_message(reply)).error, testing::EndsWith(error));
  EXPECT_TRUE(run(after_message(frame(60, 80, tag))).success);
}

TEST_F(RabbitTest, a_message_is_persistent_by_default) {
  Steps steps = after_message("");
  // The delivery mode follows the last header.
  steps.back() = {text("c", 4) + number(2, 1), frame(60, 80, number(1, 8) + number(0, 1))};
  EXPECT_TRUE(run(steps).success);
}

TEST_F(RabbitTest, a_silent_server_times_out) {
  EXPECT_TRUE(run(after_message(""), {{"timeout", "200ms"}}, ScriptedPeer::End::Wait).timed_out);
}

}  // namespace
}  // namespace dkron::executor
