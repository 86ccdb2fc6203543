// Address templates: `{{ GetPrivateInterfaces | include "network" "10.0.0.0/8" | attr "address" }}`
// in settings, as the reference's users know them from go-sockaddr (spec cli 6).
//
// A pipeline starts with a function that gives an address or a list of interfaces; the functions
// behind it choose among them. Pure, thread-safe.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "domain/config/interfaces.h"
#include "lib/base/error.h"

namespace dkron::config {

// `pipeline`: what stands between the braces. `machine`: the addresses to choose from. The error is
// only the reason, e.g. `function "nope" not defined`.
Result<std::string> evaluate_pipeline(std::string_view pipeline,
                                      const std::vector<InterfaceAddress>& machine);

}  // namespace dkron::config
