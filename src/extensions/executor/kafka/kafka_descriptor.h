// How a job's settings map to librdkafka. Pure function.
#pragma once

#include "extensions/executor/executor.h"

namespace dkron::executor {

Result<Config> kafka_properties(const Config& config);

}  // namespace dkron::executor
