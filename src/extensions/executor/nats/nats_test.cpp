// The failure paths of the nats executor. test_brokers.py tests it with a real server.
#include <gmock/gmock.h>

#include "extensions/executor/blocking_test_support.h"
#include "extensions/executor/brokers.h"

namespace dkron::executor {
namespace {

class NatsTest : public testing::Test {
 protected:
  using Steps = std::vector<ScriptedPeer::Step>;

  static ScriptedPeer::Step greeting(const std::string& fields = "") {
    return {"", R"(INFO {"proto": 1, "headers": true, "max_payload": 1024)" + fields + "}\r\n"};
  }
  static Steps after_message(const std::string& reply) {
    return {greeting(), {"PING\r\n", "PONG\r\n"}, {"hello", reply}};
  }
  RunResult run(Steps steps, Config config = {}, ScriptedPeer::End end = ScriptedPeer::End::Close) {
    const ScriptedPeer server(std::move(steps), end);
    config.insert({{"url", "nats://"}, {"subject", "jobs"}, {"message", "hello"}});
    config["url"] += server.address();
    const auto executor = nats_descriptor(loop_).make();
    return TestRun(loop_, *executor, std::move(config)).wait();
  }

  net::Loop loop_;
};

TEST_F(NatsTest, a_refused_or_broken_handshake_fails_the_run) {
  EXPECT_THAT(run({greeting(), {"PING\r\n", "-ERR 'Authorization Violation'\r\n"}}).error,
              testing::HasSubstr("Authorization Violation"));
  for (const char* text : {"", "HTTP/1.1 400 Bad Request\r\n", "INFO [\r\n"})
    EXPECT_THAT(run({{"", text}}).error, testing::StartsWith("error connecting to NATS")) << text;
}

TEST_F(NatsTest, tls_begins_only_with_a_server_that_offers_it) {
  const Config secure = {{"url", "tls://"}};
  EXPECT_THAT(run({greeting()}, secure).error, testing::HasSubstr("not available"));
  for (const char* field : {R"(, "tls_available": true)", R"(, "tls_required": true)"}) {
    EXPECT_THAT(run({greeting(field), {"\x16\x03", "this is not TLS"}}, secure).error,
                testing::HasSubstr("SSL handshake error"));
  }
}

TEST_F(NatsTest, a_refusal_is_told_from_an_unknown_outcome) {
  const std::string refusal = "-ERR 'Permissions Violation for Publish to jobs'\r\nPONG\r\n";
  for (const Config& mode : {Config{}, Config{{"request", "1"}}, Config{{"jetstream", "1"}}}) {
    EXPECT_THAT(run(after_message(refusal), mode, ScriptedPeer::End::Wait).error,
                testing::EndsWith("Violation for Publish to jobs"));
    EXPECT_THAT(run(after_message(""), mode).error, testing::EndsWith("may have been published"));
  }
  EXPECT_THAT(run(after_message(""), {{"message", std::string(2000, 'x')}}).error,
              testing::HasSubstr("maximum allowed"));
}

TEST_F(NatsTest, a_silent_server_times_out) {
  EXPECT_TRUE(run(after_message(""), {{"timeout", "200ms"}}, ScriptedPeer::End::Wait).timed_out);
}

}  // namespace
}  // namespace dkron::executor
