// The settings of the kafka executor.
#include "extensions/executor/kafka/kafka_descriptor.h"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "extensions/executor/broker_settings.h"
#include "extensions/executor/brokers.h"
#include "extensions/executor/config_text.h"
#include "extensions/executor/kafka/kafka_producer.h"

namespace dkron::executor {
namespace {

constexpr const char* kKafkaRunHeader = "dkron-run-id";

// Lower than the defaults, because each producer has several threads of its own.
constexpr BlockingLimits kKafkaLimits{
    .threads = 128, .threads_per_destination = 8, .idle_connections = 32};

std::vector<Setting> kafka_settings() {
  using enum Setting::Type;
  using enum Setting::Use;
  return {
      {"brokerAddress", "Brokers", Text, Required,
       "The brokers to contact first, as host:port, separated by commas.", "", false,
       "brokers broker bootstrap.servers"},
      {"topic", "Topic", Text, Required, "The topic to produce to."},
      {"key", "Message key", Text, Common,
       "The message's key, whose hash chooses the partition. By default, it is empty."},
      {"message", "Message", MultilineText, Common, "The message's value.", "", false,
       "value body payload"},
      {"headers", "Headers", Text, Rare, R"(Message headers as JSON, such as {"source": "cron"}.)"},
      {"partition", "Partition", Integer, Rare, "The partition to use, regardless of the key."},
      {"nullKey", "Null key", Boolean, Rare,
       "Send a null key instead of an empty one, and spread messages over the partitions.",
       "false"},
      {"compression", "Compression", Text, Rare, "One of none, gzip, snappy, lz4 and zstd.",
       "none"},
      {"idempotent", "Idempotent producer", Boolean, Rare,
       "Let the broker drop a message that is resent within an attempt. Before Kafka 2.8, this "
       "needs the IdempotentWrite permission.",
       "true"},
      {"saslUsername", "SASL user name", Text, Rare, "The user name for SASL authentication.", "",
       false, "username user"},
      {"saslPassword", "SASL password", Text, Rare, "The password for SASL authentication.", "",
       true, "password"},
      {"saslMechanism", "SASL mechanism", Text, Rare,
       "Required with a user name: sha256 or sha512 for SCRAM, or plain."},
      {"tlsEnable", "Use TLS", Boolean, Rare, "Connect with TLS.", "false", false, "tls ssl"},
  };
}

Result<void> add_kafka_tls(const Config& config, Config* properties) {
  const bool uses_tls = read_flag(config, "tlsEnable");
  for (const auto& [key, property] : {std::pair("tlsCAFile", "ssl.ca.location"),
                                      std::pair("tlsCertFile", "ssl.certificate.location"),
                                      std::pair("tlsKeyFile", "ssl.key.location")}) {
    const std::string_view path = find_value(config, key);
    if (path.empty()) continue;
    if (!uses_tls) return invalid(std::string(key).append(" needs TLS; set tlsEnable to true"));
    (*properties)[property] = path;
  }
  (*properties)["security.protocol"] = uses_tls ? "ssl" : "plaintext";
  if (!uses_tls) return {};
  const bool verifies = !read_flag(config, "tlsInsecureSkipVerify");
  (*properties)["enable.ssl.certificate.verification"] = verifies ? "true" : "false";
  (*properties)["ssl.endpoint.identification.algorithm"] = verifies ? "https" : "none";
  return check_pair(config, "tlsCertFile", "tlsKeyFile");
}

Result<void> add_kafka_sasl(const Config& config, Config* properties) {
  if (auto paired = check_pair(config, "saslUsername", "saslPassword"); !paired) return paired;
  if (find_value(config, "saslUsername").empty()) return {};
  const Config mechanisms = {
      {"sha256", "SCRAM-SHA-256"}, {"sha512", "SCRAM-SHA-512"}, {"plain", "PLAIN"}};
  const std::string_view mechanism = find_value(mechanisms, find_value(config, "saslMechanism"));
  if (mechanism.empty())
    return invalid("invalid SASL mechanism, must be 'sha256' or 'sha512', or 'plain'");
  (*properties)["security.protocol"].insert(0, "sasl_");
  (*properties)["sasl.mechanisms"] = mechanism;
  (*properties)["sasl.username"] = config.at("saslUsername");
  (*properties)["sasl.password"] = config.at("saslPassword");
  return {};
}

Result<KafkaMessage> read_kafka_message(const RunContext& context,
                                        std::vector<std::string>* hidden) {
  const Config& config = context.config;
  KafkaMessage message;
  message.topic = find_value(config, "topic");
  if (message.topic.empty()) return invalid("topic is empty");
  message.key = find_value(config, "key");
  if (read_flag(config, "nullKey")) {
    if (!message.key->empty()) return invalid("set either key or nullKey, not both");
    message.key.reset();
  }
  const auto partition = read_number(config, "partition", std::numeric_limits<std::int32_t>::max());
  if (!partition) return fail(partition.error());
  message.partition = *partition;
  auto headers = read_fields(context, "headers", hidden);
  if (!headers) return fail(headers.error());
  message.headers = std::move(*headers);
  for (const BrokerField& header : message.headers) {
    if (header.name.contains('\0'))
      return invalid("headers: a name must not contain a NUL character");
  }
  if (!std::ranges::contains(message.headers, kKafkaRunHeader, &BrokerField::name))
    message.headers.push_back({kKafkaRunHeader, {}, deduplication_key(context)});
  message.value = message_body(context, find_value(config, "message"));
  return message;
}

Result<BlockingWork> plan_kafka(const RunContext& context) {
  BlockingWork work;
  auto properties = kafka_properties(context.config);
  if (!properties) return fail(properties.error());
  auto message = read_kafka_message(context, &work.hidden);
  if (!message) return fail(message.error());
  for (const auto& [name, value] : *properties)
    work.destination.append(name).append("=").append(value).push_back('\0');
  // Versions 2.4 to 2.8 use freed memory when a topic that they know is deleted and created again.
  work.keeps_connection = kafka_library_version() < 0x020400 || kafka_library_version() >= 0x020a00;
  work.connect = [own = std::move(*properties)](BlockingCall&) { return open_kafka_producer(own); };
  work.perform = [own = std::move(*message)](BlockingCall& call, BlockingConnection& producer) {
    return produce_to_kafka(call, producer, own);
  };
  return work;
}

}  // namespace

Result<Config> kafka_properties(const Config& config) {
  const auto brokers = read_servers(config, "brokerAddress");
  if (!brokers) return fail(brokers.error());
  Config properties = {
      {"client.id", "dkron"},
      {"acks", "all"},
      {"enable.idempotence", read_flag(config, "idempotent", true) ? "true" : "false"},
      {"retries", "5"},
      {"request.timeout.ms", "10000"},
      {"socket.timeout.ms", "30000"},
      {"socket.connection.setup.timeout.ms", "10000"},
      {"message.timeout.ms", "0"},  // The run's timeout applies.
      {"message.max.bytes", "1048576"},
      {"linger.ms", "0"},
      {"socket.nagle.disable", "true"},
      {"reconnect.backoff.max.ms", "1000"},
      {"topic.metadata.propagation.max.ms", "1000"},
      // Both place a key as Dkron 4 does, even an empty one. The first spreads null keys.
      {"partitioner", read_flag(config, "nullKey") ? "fnv1a_random" : "fnv1a"},
      {"sticky.partitioning.linger.ms", "0"},
  };
  // Before 2.10.1, sending the client's metrics to a broker can read out of bounds.
  if (kafka_library_version() >= 0x020500) properties["enable.metrics.push"] = "false";
  std::string& servers = properties["bootstrap.servers"];
  for (const std::string& broker : *brokers)
    servers.append(servers.empty() ? "" : ",").append(broker);
  if (const std::string_view codec = find_value(config, "compression"); !codec.empty()) {
    constexpr std::array<std::string_view, 5> kCodecs = {"none", "gzip", "snappy", "lz4", "zstd"};
    if (!std::ranges::contains(kCodecs, codec))
      return invalid("compression: use none, gzip, snappy, lz4 or zstd");
    properties["compression.codec"] = codec;
  }
  if (auto added = add_kafka_tls(config, &properties); !added) return fail(added.error());
  if (auto added = add_kafka_sasl(config, &properties); !added) return fail(added.error());
  return properties;
}

Descriptor kafka_descriptor(TaskLoop& loop) {
  return make_broker_descriptor(loop,
                                {.name = "kafka",
                                 .make = {},
                                 .settings = with_tls_settings({}, kafka_settings()),
                                 .secret_examples = {{"headers", "{}"},
                                                     {"key", "key"},
                                                     {"message", "text"},
                                                     {"saslPassword", "secret"},
                                                     {"saslUsername", "user"}}},
                                "60s", plan_kafka, kKafkaLimits);
}

}  // namespace dkron::executor
