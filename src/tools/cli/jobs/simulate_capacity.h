// Where `dkron simulate` gets its pools and nodes from. Blocks.
#pragma once

#include "domain/config/flags.h"
#include "tools/cli/api_client.h"
#include "tools/simulate/scenario.h"

namespace dkron::cli {

// For a scenario that has its jobs. --pool and --node override `cluster`, which may be null.
Result<void> add_pools_and_nodes(const config::Flags& flags, const ApiClient* cluster,
                                 simulate::Scenario* scenario);

}  // namespace dkron::cli
