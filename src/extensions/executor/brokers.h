// The executors that publish one message per run. `loop` must outlive them.
#pragma once

#include "extensions/executor/registry.h"
#include "lib/base/task_loop.h"

namespace dkron::executor {

Descriptor grpc_descriptor(TaskLoop& loop);
Descriptor kafka_descriptor(TaskLoop& loop);
Descriptor nats_descriptor(TaskLoop& loop);
Descriptor pubsub_descriptor(TaskLoop& loop);
Descriptor rabbitmq_descriptor(TaskLoop& loop);

}  // namespace dkron::executor
