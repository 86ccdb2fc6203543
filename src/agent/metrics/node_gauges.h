// Gauges about what a node depends on: its disk, its certificate and its snapshot setting.
#pragma once

#include <optional>

#include "coordination/cluster/health/checks.h"
#include "domain/config/config.h"
#include "lib/net/tls/tls.h"
#include "lib/telemetry/metrics.h"

namespace dkron::agent {

// The disk is examined by the worker that collects the metrics, never by the main loop.
void add_node_gauges(telemetry::Metrics& metrics, const config::Config& config);

// Call it whenever `tls` has loaded its files.
// Returns the expiry too.
std::optional<Instant> show_certificate_expiry(telemetry::Metrics& metrics, const net::Tls& tls);

// Nullopt if the file system does not report its size. May block.
std::optional<cluster::DiskSpace> read_disk_space(const Path& directory);

void show_findings(telemetry::Metrics& metrics, const cluster::Findings& findings);

telemetry::Gauge certificate_lifetime_gauge(telemetry::Metrics& metrics);

}  // namespace dkron::agent
