// Reads and amends ECS task definitions. Pure functions, thread-safe.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <vector>

#include "extensions/executor/ecs/ecs_plan.h"

namespace dkron::executor {

// The container whose exit code and output are those of the run.
struct WatchedContainer {
  std::string name;
  std::string log_group;  // Empty if it does not use the awslogs driver.
  std::string log_region;
  std::string log_prefix;
  // The other essential containers. When one of them exits, ECS stops this one.
  std::vector<std::string> depends_on{};
};

Result<WatchedContainer> find_watched_container(const boost::json::object* definition,
                                                const EcsTarget& target);

// Sends the output of containers without a log configuration to this group.
void add_log_configuration(const std::string& group, const std::string& region,
                           boost::json::object* definition);

}  // namespace dkron::executor
