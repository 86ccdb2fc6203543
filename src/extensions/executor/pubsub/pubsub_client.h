// Publishes messages through Pub/Sub's REST API.
#pragma once

#include <memory>
#include <string>

#include "extensions/executor/blocking.h"
#include "extensions/executor/pubsub/pubsub_message.h"
#include "extensions/executor/pubsub/pubsub_tokens.h"

namespace dkron::executor {

struct PubSubSettings {
  std::string project;
  std::string endpoint;  // Empty values are not used.
  std::string credentials_file;
  std::shared_ptr<PubSubTokens> tokens;
};

// Chooses the endpoint. The first request opens the connection.
ConnectResult open_pubsub_client(const PubSubSettings& settings);

// Writes the message's ID to the output. Blocks.
Result<void> publish_to_pubsub(BlockingCall& call, BlockingConnection& client,
                               const PubSubMessage& message);

}  // namespace dkron::executor
