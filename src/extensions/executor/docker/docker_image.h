// Pulls an image through the engine. Blocking; thread-safe.
#pragma once

#include <boost/json/object.hpp>
#include <string_view>

#include "extensions/executor/docker/docker_engine.h"
#include "extensions/executor/docker/docker_plan.h"

namespace dkron::executor {

// Uses the job's registryAuth, or else what `docker login` stored in the node's config.json. It
// waits out the registry's rate limit.
Result<void> pull_image(DockerEngine& engine, RemoteCall& call, const DockerLaunch& launch,
                        const cloud::Environment& environment);

// The credentials for the image's registry in the text of config.json, as the engine takes them.
// Empty if it has none.
boost::json::object find_registry_login(std::string_view config_json, std::string_view image);

}  // namespace dkron::executor
