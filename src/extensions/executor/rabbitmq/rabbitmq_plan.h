// What the settings of a rabbitmq job mean: where to connect, and what to publish. Pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "extensions/executor/broker_settings.h"
#include "extensions/executor/broker_url.h"

namespace dkron::executor {

struct RabbitServer {
  BrokerUrl url;  // With all defaults filled in. Its path is the virtual host.
  bool uses_external_auth = false;
  int heartbeat_seconds = 0;  // None, because nothing serves an idle connection.
  int channel_limit = 0;
  milliseconds connect_limit{30'000};
  bool confirms = true;
  // For amqps. Empty values are not used.
  std::string ca_file;
  std::string certificate_file;
  std::string key_file;
  std::string server_name;
  bool skips_verification = false;
};

struct RabbitQueue {
  std::string name;
  bool is_durable = false;
  bool is_auto_delete = false;
  bool is_exclusive = false;
  std::vector<BrokerField> arguments;
};

struct RabbitMessage {
  std::optional<RabbitQueue> queue;  // Declared before publishing.
  std::string exchange;
  std::string routing_key;
  bool is_mandatory = true;
  std::string body;
  std::vector<BrokerField> headers;
  // Empty and zero values are not sent.
  std::string content_type;
  std::string id;
  std::string correlation_id;
  std::string expiration;
  std::uint8_t delivery_mode = 0;
  std::uint8_t priority = 0;
};

// Both add to `hidden` what they decode from a secret.
Result<RabbitServer> read_rabbit_server(const RunContext& context,
                                        std::vector<std::string>* hidden);
Result<RabbitMessage> read_rabbit_message(const RunContext& context,
                                          std::vector<std::string>* hidden);

}  // namespace dkron::executor
