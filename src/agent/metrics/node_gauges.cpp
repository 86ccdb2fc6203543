#include "agent/metrics/node_gauges.h"

#include <filesystem>

#include "lib/net/tls/certificate_check.h"
#include "storage/raft/log/disk_watch.h"

namespace dkron::agent {
namespace {

telemetry::Gauge certificate_expiry_gauge(telemetry::Metrics& metrics) {
  return metrics.gauge("dkron.certificate_expiry_time_seconds",
                       "When this node's certificate or one of its issuers expires, in seconds "
                       "since the Unix epoch, or 0 without TLS.");
}

// Empty if the file system does not report its size.
std::vector<telemetry::Series> read_disk_series(const Path& directory) {
  std::error_code error;
  const std::uintmax_t size_bytes = std::filesystem::space(directory, error).capacity;
  const std::optional<std::uint64_t> free_bytes = raft::free_bytes_in(directory);
  if (error || !free_bytes) return {};
  telemetry::Series available{.name = "dkron.disk_free_bytes",
                              .help = "Space that this node can still use in its data directory."};
  available.values.emplace_back(telemetry::Labels(), static_cast<double>(*free_bytes));
  telemetry::Series size{.name = "dkron.disk_size_bytes",
                         .help = "Size of the file system that holds the data directory."};
  size.values.emplace_back(telemetry::Labels(), static_cast<double>(size_bytes));
  return {std::move(available), std::move(size)};
}

}  // namespace

void add_node_gauges(telemetry::Metrics& metrics, const config::Config& config) {
  metrics.add_series([directory = config.data_dir] { return read_disk_series(directory); });
  certificate_expiry_gauge(metrics).set(0);
  if (!config.server) return;
  metrics
      .gauge("dkron.snapshot_interval_seconds",
             "Time between automatic snapshots, or 0 if they are off.")
      .set(to_seconds(config.snapshots.interval));
}

void show_certificate_expiry(telemetry::Metrics& metrics, const net::Tls& tls) {
  certificate_expiry_gauge(metrics).set(static_cast<double>(net::certificate_expiry(tls.texts())));
}

}  // namespace dkron::agent
