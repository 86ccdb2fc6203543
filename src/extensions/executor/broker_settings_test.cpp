#include "extensions/executor/broker_settings.h"

#include <gtest/gtest.h>

#include "extensions/executor/broker_url.h"
#include "extensions/executor/brokers.h"
#include "lib/net/loop.h"

namespace dkron::executor {
namespace {

TEST(BrokerSettings, a_url_is_split_and_decoded) {
  const BrokerUrl url = parse_broker_url("AMQP://me:p%40s@[::1]:99/%2Fv?heartbeat=1").value();
  EXPECT_EQ(url.scheme, "amqp");
  EXPECT_EQ(url.password, "p@s");
  EXPECT_EQ(url.address(), "[::1]:99");
  EXPECT_EQ(url.path, "/v");
  EXPECT_EQ(url.query, "heartbeat=1");
  EXPECT_EQ(parse_broker_url("host:4222").value().host, "host");
  EXPECT_FALSE(parse_broker_url("amqp://me:p/w@host"));
}

TEST(BrokerSettings, the_deduplication_key_fits_any_name) {
  RunContext context;
  context.job_name = std::string(300, 'j');
  const std::string first = deduplication_key(context);
  EXPECT_LE(first.size(), kShortTextBytes);
  context.attempt = 2;
  EXPECT_EQ(deduplication_key(context), first);
  context.group = 1;
  EXPECT_NE(deduplication_key(context), first);
}

TEST(BrokerSettings, the_deduplication_key_follows_a_retry_to_another_node) {
  RunContext context;
  context.job_name = "job";
  context.group = 7;
  context.node_name = "a";
  EXPECT_EQ(deduplication_key(context), "job/7/a");
  context.target_number = 2;
  EXPECT_EQ(deduplication_key(context), "job/7/2");
  context.node_name = "b";
  EXPECT_EQ(deduplication_key(context), "job/7/2");
}

TEST(BrokerSettings, wrong_settings_are_accepted_with_a_reason_why_runs_will_fail) {
  net::Loop loop;
  const auto expect = [](const Descriptor& descriptor, const Config& config,
                         std::string_view text) {
    EXPECT_TRUE(descriptor.validate(config));
    const auto plan = descriptor.check_plan(config);
    ASSERT_FALSE(plan) << text;
    EXPECT_TRUE(plan.error().message.starts_with(text)) << plan.error().message;
  };
  const Descriptor kafka = kafka_descriptor(loop);
  expect(kafka, {}, "brokerAddress is empty");
  expect(kafka, {{"brokerAddress", "b"}}, "topic is empty");
  expect(kafka, {{"brokerAddress", "b"}, {"saslUsername", "u"}}, "set both saslUsername and");
  expect(kafka, {{"brokerAddress", "b"}, {"saslUsername", "u"}, {"saslPassword", "p"}},
         "invalid SASL mechanism, must be 'sha256' or 'sha512'");
  const Descriptor nats = nats_descriptor(loop);
  expect(nats, {}, "url is empty");
  expect(nats, {{"url", "h"}}, "subject is empty");
  expect(nats, {{"url", "h"}, {"subject", "a\r\nb"}}, "subject must not");
  expect(nats, {{"url", "h"}, {"subject", "a"}, {"headers", R"({"a":"b\n"})"}}, "headers: names");
  expect(nats, {{"url", "h"}, {"subject", "a"}, {"timeout", "0"}}, "timeout: use");
  const Descriptor rabbitmq = rabbitmq_descriptor(loop);
  expect(rabbitmq, {}, "RabbitMQ config is empty");
  expect(rabbitmq, {{"url", ""}}, "RabbitMQ url is empty");
  expect(rabbitmq, {{"url", "amqp://h"}}, "RabbitMQ queue name is empty");
  expect(rabbitmq, {{"url", "amqp://h"}, {"queue.name", "q"}, {"message.delivery_mode", "x"}},
         R"(strconv.ParseUint: parsing "x": invalid syntax)");
}

}  // namespace
}  // namespace dkron::executor
