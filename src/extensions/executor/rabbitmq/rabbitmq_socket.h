// Opens the TCP or TLS socket of a connection to RabbitMQ. It blocks.
#pragma once

#include <sys/time.h>

#include "extensions/executor/rabbitmq/librabbitmq.h"
#include "extensions/executor/rabbitmq/rabbitmq_plan.h"

namespace dkron::executor {

// `state` owns the socket.
Result<void> open_rabbit_socket(amqp_connection_state_t state, const RabbitServer& server,
                                timeval limit);

}  // namespace dkron::executor
