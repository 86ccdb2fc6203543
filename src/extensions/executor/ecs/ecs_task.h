// The ECS task of one attempt, as RemoteWork.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "extensions/executor/ecs/ecs_plan.h"

namespace dkron::executor {

// An adopted run has no `launch`, and has the task's ARN if that was recorded. It does no I/O.
std::unique_ptr<RemoteWork> make_ecs_task(AwsApi api, EcsTarget target,
                                          std::optional<EcsLaunch> launch, std::string arn);

}  // namespace dkron::executor
