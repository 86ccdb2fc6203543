// Produces messages through librdkafka. Opening and producing block.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "extensions/executor/blocking.h"
#include "extensions/executor/broker_settings.h"

namespace dkron::executor {

struct KafkaMessage {
  std::string topic;
  std::optional<std::int64_t> partition;  // Not set: chosen by the key.
  std::optional<std::string> key;         // Not set: null.
  std::string value;
  std::vector<BrokerField> headers;
};

// The version of the library in this process, such as 0x020601 for 2.6.1.
int kafka_library_version();

// Adds the other possible cause to the library's report of a refused login.
std::string explain_kafka_login(std::string_view reason, std::string_view mechanism,
                                int library_version);

// `properties` are those of librdkafka.
ConnectResult open_kafka_producer(const Config& properties);

// Succeeds when all in-sync replicas have the message.
Result<void> produce_to_kafka(BlockingCall& call, BlockingConnection& producer,
                              const KafkaMessage& message);

}  // namespace dkron::executor
