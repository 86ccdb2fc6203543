// Pulls an image through the engine. Blocking; thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "extensions/executor/docker/docker_engine.h"
#include "extensions/executor/docker/docker_plan.h"

namespace dkron::executor {

// Uses the job's registryAuth, or else what `docker login` stored in the node's config.json.
Result<void> pull_image(DockerEngine& engine, const RemoteCall& call, const DockerLaunch& launch,
                        const cloud::Environment& environment);

// USER:PASSWORD for the image's registry, from the text of config.json; empty if it has none.
std::string find_registry_login(std::string_view config_json, std::string_view image);

}  // namespace dkron::executor
