// Publishes messages through libnats. Both functions block.
#pragma once

#include <string>
#include <vector>

#include "extensions/executor/blocking.h"
#include "extensions/executor/broker_settings.h"
#include "extensions/executor/broker_url.h"

namespace dkron::executor {

struct NatsServers {
  std::vector<BrokerUrl> urls;  // Tried in this order.
  // Empty values are not used.
  std::string user;
  std::string password;
  std::string token;
  std::string credentials_file;
  std::string nkey;
  std::string nkey_file;
  std::string ca_file;
  std::string certificate_file;
  std::string key_file;
  bool skips_verification = false;
};

struct NatsMessage {
  // What confirms the message: the server, a stream, or a subscriber's reply.
  enum class Mode { Publish, JetStream, Request };

  Mode mode = Mode::Publish;
  std::string subject;
  std::string body;
  std::vector<BrokerField> headers;
  std::string id;  // For Nats-Msg-Id, unless `headers` has that.
};

ConnectResult connect_to_nats(BlockingCall& call, const NatsServers& servers);

Result<void> publish_to_nats(BlockingCall& call, BlockingConnection& connection,
                             const NatsMessage& message);

}  // namespace dkron::executor
