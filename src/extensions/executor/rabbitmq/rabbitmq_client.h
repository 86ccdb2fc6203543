// Publishes messages through librabbitmq (AMQP 0-9-1). Both functions block.
#pragma once

#include "extensions/executor/blocking.h"
#include "extensions/executor/rabbitmq/rabbitmq_plan.h"

namespace dkron::executor {

ConnectResult connect_to_rabbitmq(BlockingCall& call, const RabbitServer& server);

Result<void> publish_to_rabbitmq(BlockingCall& call, BlockingConnection& connection,
                                 const RabbitMessage& message);

}  // namespace dkron::executor
