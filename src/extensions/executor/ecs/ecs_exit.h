// How an ECS task ended, from its description. Pure functions, thread-safe.
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "extensions/executor/ecs/ecs_definition.h"
#include "extensions/executor/remote.h"

namespace dkron::executor {

inline constexpr const char* kEcsStopReason = "Stopped by dkron";

bool has_task_stopped(const boost::json::object& task);

// ECS does not record which container exited first, but a task that is stopping may show it.
std::optional<std::string> find_first_to_stop(const boost::json::object& task,
                                              const WatchedContainer& watched);

RemoteExit read_task_exit(const boost::json::object& task, const WatchedContainer& watched,
                          const std::optional<std::string>& first_to_stop);

// "FIRST: SECOND", or the one that is not empty.
std::string join_reasons(std::string_view first, std::string_view second);

}  // namespace dkron::executor
