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
    cluster_ = rd_kafka_mock_cluster_new(client_, 1);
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
