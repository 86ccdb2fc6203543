// The message of a gcppubsub run, read from the job's settings and checked against Google's limits.
//
// Errors never quote the data or an attribute. Pure functions, thread-safe.
#pragma once

#include <string>
#include <vector>

#include "extensions/executor/executor.h"

namespace dkron::executor {

struct PubSubMessage {
  std::string project;
  std::string topic;
  std::string request;  // The PublishRequest, as JSON.
};

// If the attributes come from a secret, their values are added to `hidden`.
Result<PubSubMessage> read_pubsub_message(const RunContext& context,
                                          std::vector<std::string>* hidden);

std::vector<std::string> pubsub_message_warnings(const Config& config);

}  // namespace dkron::executor
