// The one answer to "what is wrong?": findings and jobs that need attention, the worst first.
//
// `dkron status` and the web UI only display it. Reads the disk: worker threads only.
#pragma once

#include <string>

#include "coordination/cluster/health/finding.h"
#include "roles/api/exchange.h"
#include "roles/api/services.h"

namespace dkron::api {

// The request's job filters and `limit` apply. The caller sees only what its policies allow.
Result<std::string> attention_json(const Services& services, const Exchange& exchange,
                                   cluster::Findings findings,
                                   const cluster::Findings& advice = {});

}  // namespace dkron::api
