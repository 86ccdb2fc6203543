// The container of one attempt, as RemoteWork.
#pragma once

#include <memory>
#include <optional>

#include "extensions/executor/docker/docker_engine.h"
#include "extensions/executor/docker/docker_plan.h"
#include "extensions/executor/docker/docker_sweeper.h"

namespace dkron::executor {

// `launch` is not set for an adopted run. It does no I/O.
std::unique_ptr<RemoteWork> make_docker_container(DockerEngine engine,
                                                  std::shared_ptr<DockerSweeper> sweeper,
                                                  DockerIdentity identity,
                                                  std::optional<DockerLaunch> launch);

}  // namespace dkron::executor
