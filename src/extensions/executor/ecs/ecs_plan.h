// The settings of an ecs job, read and checked. Pure functions, thread-safe.
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <string>

#include "extensions/executor/ecs/aws_api.h"
#include "extensions/executor/remote.h"

namespace dkron::executor {

// What is needed to follow and stop a task, also after a restart.
struct EcsTarget {
  AwsIdentities::Key identity;
  std::string cluster;
  std::string container;  // Empty: the first essential one.
  std::string log_group;
  std::string started_by;  // Unique to the attempt. It is also the idempotency token.
  bool owns_definition = false;
};

struct EcsLaunch {
  std::string definition_name;
  std::optional<boost::json::object> definition;  // To be registered instead.
  boost::json::object request;    // For RunTask, without the definition and the overrides.
  boost::json::object overrides;  // For the container, without its name.
};

Result<EcsTarget> read_ecs_target(const RunContext& context);
Result<RemoteRules> read_ecs_rules(const Config& config);
Result<EcsLaunch> read_ecs_launch(const RunContext& context, const EcsTarget& target);

// The settings that read_ecs_target() and read_ecs_rules() need.
Config keep_ecs_settings(const Config& config);

}  // namespace dkron::executor
