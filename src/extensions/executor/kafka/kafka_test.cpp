// The kafka executor against librdkafka's mock cluster, which has neither TLS nor SASL.
#include <gmock/gmock.h>
#include <librdkafka/rdkafka.h>
#include <librdkafka/rdkafka_mock.h>

#include "extensions/executor/blocking_test_support.h"
#include "extensions/executor/brokers.h"
#include "extensions/executor/kafka/kafka_descriptor.h"
#include "extensions/executor/kafka/kafka_producer.h"

namespace dkron::executor {
namespace {

class KafkaTest : public testing::Test {
 protected:
  static constexpr std::int16_t kProduceRequest = 0;

  void SetUp() override {
    rd_kafka_conf_t* conf = rd_kafka_conf_new();
    rd_kafka_conf_set_log_cb(conf, nullptr);
    client_ = rd_kafka_new(RD_KAFKA_CONSUMER, conf, nullptr, 0);
    cluster_ = rd_kafka_mock_cluster_new(client_, broker_count_);
    rd_kafka_mock_topic_create(cluster_, "jobs", 7, 1);
  }
  void TearDown() override {
    executor_.reset();
    rd_kafka_mock_cluster_destroy(cluster_);
    rd_kafka_destroy(client_);
  }
  RunResult run(Config config = {}) {
    config.insert(
        {{"brokerAddress", rd_kafka_mock_cluster_bootstraps(cluster_)}, {"topic", "jobs"}});
    TestRun test_run(loop_, *executor_, std::move(config));
    RunResult result = test_run.wait();
    output_ = test_run.output();
    return result;
  }
  void fail_next(rd_kafka_resp_err_t error) {
    rd_kafka_mock_push_request_errors_array(cluster_, kProduceRequest, 1, &error);
  }
  // Waits for the first message of the partition that an empty key selects.
  void consume(const std::function<void(const rd_kafka_message_t*)>& check) {
    rd_kafka_brokers_add(client_, rd_kafka_mock_cluster_bootstraps(cluster_));
    rd_kafka_topic_t* topic = rd_kafka_topic_new(client_, "jobs", nullptr);
    rd_kafka_consume_start(topic, 2, 0);
    rd_kafka_message_t* message = rd_kafka_consume(topic, 2, 30'000);
    ASSERT_NE(message, nullptr);
    check(message);
    rd_kafka_message_destroy(message);
    rd_kafka_consume_stop(topic, 2);
    rd_kafka_topic_destroy(topic);
  }

  int broker_count_ = 1;
  net::Loop loop_;
  std::unique_ptr<Executor> executor_ = kafka_descriptor(loop_).make();
  rd_kafka_t* client_ = nullptr;
  rd_kafka_mock_cluster_t* cluster_ = nullptr;
  std::string output_;
};

TEST_F(KafkaTest, places_an_empty_key_as_dkron_4_does_and_sends_the_run_id) {
  EXPECT_EQ(run({{"message", "hello"}}).error, "");
  // The hash of no bytes is 0x811c9dc5, or -2128831035, and 2128831035 % 7 is 2.
  EXPECT_EQ(output_,
            "Result: successfully produced the message on Kafka broker\n"
            "Topic: jobs, partition: 2, offset: 0\n");
  consume([](const rd_kafka_message_t* message) {
    EXPECT_EQ(std::string_view(static_cast<char*>(message->payload), message->len), "hello");
    EXPECT_NE(message->key, nullptr);
    rd_kafka_headers_t* headers = nullptr;
    ASSERT_EQ(rd_kafka_message_headers(message, &headers), RD_KAFKA_RESP_ERR_NO_ERROR);
    const void* id = nullptr;
    std::size_t size = 0;
    rd_kafka_header_get_last(headers, "dkron-run-id", &id, &size);
    EXPECT_EQ(std::string_view(static_cast<const char*>(id), size), "job/7/node");
  });
}

TEST_F(KafkaTest, survives_a_connection_that_breaks_in_a_run_or_between_runs) {
  fail_next(RD_KAFKA_RESP_ERR__TRANSPORT);
  EXPECT_EQ(run({{"partition", "4"}}).error, "");
  EXPECT_THAT(output_, testing::EndsWith("partition: 4, offset: 0\n"));
  rd_kafka_mock_broker_set_down(cluster_, 1);
  rd_kafka_mock_broker_set_up(cluster_, 1);
  EXPECT_EQ(run({{"partition", "4"}}).error, "");
  EXPECT_THAT(output_, testing::EndsWith("partition: 4, offset: 1\n"));
}

TEST_F(KafkaTest, fails_when_the_broker_refuses) {
  fail_next(RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED);
  EXPECT_THAT(run().error, testing::StartsWith("kafka server: Topic authorization failed"));
  EXPECT_THAT(run({{"partition", "7"}}).error, testing::HasSubstr("does not exist on this broker"));
  EXPECT_THAT(run({{"message", std::string(2'000'000, 'x')}}).error,
              testing::HasSubstr("too large"));
}

// The library refuses a message at once only if an earlier run has taught it the topic.
TEST_F(KafkaTest, a_message_that_the_library_refuses_does_not_corrupt_the_heap) {
  const std::string headers = R"({"a": "1", "b": "2"})";
  for (int round = 0; round < 3; ++round) {
    EXPECT_EQ(run({{"headers", headers}, {"idempotent", "false"}}).error, "");
    EXPECT_THAT(run({{"headers", headers}, {"idempotent", "false"}, {"partition", "7"}}).error,
                testing::HasSubstr("does not exist on this broker"));
  }
}

TEST_F(KafkaTest, fails_when_the_topic_is_missing) {
  rd_kafka_mock_topic_set_error(cluster_, "gone", RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART);
  EXPECT_THAT(run({{"topic", "gone"}}).error, testing::EndsWith("does not exist on this broker"));
}

TEST_F(KafkaTest, fails_when_the_producer_cannot_be_made) {
  EXPECT_THAT(run({{"tlsEnable", "true"}, {"tlsCAFile", "/missing/ca.pem"}}).error,
              testing::StartsWith("kafka: ssl.ca.location"));
}

// Its time is almost over as soon as the stage mentions `awaited`.
class ExpiringCall final : public BlockingCall {
 public:
  explicit ExpiringCall(std::string awaited) : awaited_(std::move(awaited)) {}
  const std::atomic<bool>& abandoned_flag() const override { return is_abandoned_; }
  milliseconds remaining() const override { return milliseconds(is_expiring_ ? 1000 : 60'000); }
  void wait_for(milliseconds) override { is_abandoned_ = true; }
  void set_stage(std::string_view text) override {
    stage = text;
    if (stage.find(awaited_) != std::string::npos) is_expiring_ = true;
  }
  void watch_socket(int) override {}
  void write(std::string_view) override {}

  std::string stage;

 private:
  const std::string awaited_;
  std::atomic<bool> is_abandoned_{false};
  bool is_expiring_ = false;
};

class KafkaPairTest : public KafkaTest {
 protected:
  KafkaPairTest() { broker_count_ = 2; }

  // Leaves the first broker to bootstrap from. It advertises the second as the partition's leader.
  std::pair<std::string, std::string> hide_the_leader() {
    const std::string both = rd_kafka_mock_cluster_bootstraps(cluster_);
    rd_kafka_mock_partition_set_leader(cluster_, "jobs", 0, 2);
    rd_kafka_mock_broker_set_down(cluster_, 2);
    return {both.substr(0, both.find(',')), both.substr(both.find(',') + 1)};
  }
};

TEST_F(KafkaPairTest, an_unreachable_advertised_address_is_named_and_nothing_was_published) {
  const auto [first, leader] = hide_the_leader();
  const auto producer = open_kafka_producer(kafka_properties({{"brokerAddress", first}}).value());
  ExpiringCall call(leader);
  EXPECT_FALSE(produce_to_kafka(call, *producer.value(), {"jobs", 0, "", "hello", {}}));
  EXPECT_THAT(call.stage, testing::AllOf(testing::HasSubstr(leader),
                                         testing::HasSubstr("the message was not sent"),
                                         testing::Not(testing::HasSubstr("may have been"))));
}

TEST(KafkaLogin, an_old_library_is_named_as_a_cause_of_a_refused_scram_login) {
  const std::string refusal = "b:9092/1: SASL authentication error: invalid credentials";
  EXPECT_THAT(explain_kafka_login(refusal, "SCRAM-SHA-512", 0x020600),
              testing::HasSubstr("librdkafka 2.6.0, whose SCRAM nonce Kafka 4 refuses"));
  EXPECT_EQ(explain_kafka_login(refusal, "SCRAM-SHA-512", 0x020601), refusal);
  EXPECT_EQ(explain_kafka_login(refusal, "PLAIN", 0x020002), refusal);
  EXPECT_EQ(explain_kafka_login("handshake failed", "SCRAM-SHA-256", 0x020002), "handshake failed");
}

TEST_F(KafkaTest, fails_when_the_broker_is_absent) {
  rd_kafka_mock_broker_set_down(cluster_, 1);
  const std::string error = run().error;
  EXPECT_THAT(error, testing::StartsWith("kafka: client has run out of available brokers"));
  EXPECT_THAT(error, testing::Not(testing::HasSubstr("may have been")));
}

TEST_F(KafkaTest, fails_when_the_broker_is_slow) {
  rd_kafka_mock_broker_set_rtt(cluster_, 1, 60'000);
  EXPECT_TRUE(run({{"timeout", "200ms"}}).timed_out);
}

TEST_F(KafkaTest, a_broker_that_dies_before_it_confirms_leaves_the_outcome_open) {
  rd_kafka_mock_broker_push_request_error_rtts(cluster_, 1, kProduceRequest, 1,
                                               RD_KAFKA_RESP_ERR_NO_ERROR, 60'000);
  TestRun waiting(
      loop_, *executor_,
      {{"brokerAddress", rd_kafka_mock_cluster_bootstraps(cluster_)}, {"topic", "jobs"}});
  consume([](const rd_kafka_message_t* message) { EXPECT_EQ(message->err, 0); });
  rd_kafka_mock_broker_set_down(cluster_, 1);
  const std::string error = waiting.wait().error;
  EXPECT_THAT(error, testing::StartsWith("kafka: client has run out of available brokers"));
  EXPECT_THAT(error, testing::EndsWith("; the message may have been published"));
}

TEST(KafkaProperties, tls_and_sasl_are_accepted_by_the_library) {
  Config properties = kafka_properties({{"brokerAddress", "a:1, b:2"},
                                        {"tlsEnable", "true"},
                                        {"saslUsername", "u"},
                                        {"saslPassword", "p"},
                                        {"saslMechanism", "sha512"}})
                          .value();
  EXPECT_EQ(properties.at("bootstrap.servers"), "a:1,b:2");
  EXPECT_EQ(properties.at("security.protocol"), "sasl_ssl");
  EXPECT_EQ(properties.at("sasl.mechanisms"), "SCRAM-SHA-512");
  EXPECT_EQ(properties.at("ssl.endpoint.identification.algorithm"), "https");
  properties.erase("bootstrap.servers");  // So that it connects to nothing.
  EXPECT_TRUE(open_kafka_producer(properties));
}

}  // namespace
}  // namespace dkron::executor
