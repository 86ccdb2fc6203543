// Describes the steps of a plan for people: the fields that change, and how the next runs move.
//
// The values of settings that hold credentials are hidden. Pure functions, thread-safe.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "extensions/executor/registry.h"
#include "lib/base/time_zone.h"
#include "tools/jobfile/plan.h"

namespace dkron::jobfile {

struct DiffContext {
  const executor::Registry& executors;
  TimeZone server_zone;  // For jobs without a time zone.
  Instant now;
  std::string (*show_time)(const std::string& rfc3339) = nullptr;  // Null: as it is.
};

// Lines of text. Empty if nothing changes.
std::string describe_step(const PoolStep& step);
std::string describe_step(const DestinationStep& step);
std::string describe_step(const CalendarStep& step);
std::string describe_step(const JobStep& step, const DiffContext& context);
std::string describe_plan(const Plan& plan, const DiffContext& context);

}  // namespace dkron::jobfile
