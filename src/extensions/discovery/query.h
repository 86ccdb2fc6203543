// Query: what every source of addresses is asked with, and what it answers.
//
// A value, made once per call of discover(); `deadline` is a moment of system_clock().steady().
#pragma once

#include <cstdint>
#include <vector>

#include "domain/config/address.h"
#include "lib/base/clock.h"
#include "lib/base/error.h"
#include "lib/base/time.h"
#include "lib/cloud/query.h"

namespace dkron::discovery {

using Addresses = std::vector<config::HostPort>;
using cloud::Parameters;

struct Query : cloud::Query {
  std::uint16_t default_port = 0;
};

}  // namespace dkron::discovery
