// Produces messages through librdkafka. Both functions block.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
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

// `properties` are those of librdkafka.
ConnectResult open_kafka_producer(const Config& properties);

// Succeeds when all in-sync replicas have the message.
Result<void> produce_to_kafka(BlockingCall& call, BlockingConnection& producer,
                              const KafkaMessage& message);

}  // namespace dkron::executor
