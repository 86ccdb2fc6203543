// Gauges about what a node depends on: its disk, its certificate and its snapshot setting.
#pragma once

#include "domain/config/config.h"
#include "lib/net/tls/tls.h"
#include "lib/telemetry/metrics.h"

namespace dkron::agent {

// The disk is examined by the worker that collects the metrics, never by the main loop.
void add_node_gauges(telemetry::Metrics& metrics, const config::Config& config);

// Call it whenever `tls` has loaded its files.
void show_certificate_expiry(telemetry::Metrics& metrics, const net::Tls& tls);

}  // namespace dkron::agent
