// The executors that run one container per attempt. `loop` must outlive them.
#pragma once

#include "extensions/executor/registry.h"
#include "lib/base/task_loop.h"

namespace dkron::executor {

// `allows_privileged` is the node setting docker-allow-privileged.
Descriptor docker_descriptor(TaskLoop& loop, bool allows_privileged);
Descriptor ecs_descriptor(TaskLoop& loop);
Descriptor kubernetes_descriptor(TaskLoop& loop);

}  // namespace dkron::executor
