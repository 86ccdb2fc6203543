#include "agent/metrics/node_gauges.h"

#include <algorithm>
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
  const auto disk = read_disk_space(directory);
  if (!disk) return {};
  telemetry::Series available{.name = "dkron.disk_free_bytes",
                              .help = "Space that this node can still use in its data directory."};
  available.values.emplace_back(telemetry::Labels(), static_cast<double>(disk->free_bytes));
  telemetry::Series size{.name = "dkron.disk_size_bytes",
                         .help = "Size of the file system that holds the data directory."};
  size.values.emplace_back(telemetry::Labels(), static_cast<double>(disk->size_bytes));
  return {std::move(available), std::move(size)};
}

}  // namespace

void add_node_gauges(telemetry::Metrics& metrics, const config::Config& config) {
  metrics.add_series([directory = config.data_dir] { return read_disk_series(directory); });
  certificate_expiry_gauge(metrics).set(0);
  certificate_lifetime_gauge(metrics).set(0);
  if (!config.server) return;
  metrics
      .gauge("dkron.snapshot_interval_seconds",
             "Time between automatic snapshots, or 0 if they are off.")
      .set(to_seconds(config.snapshots.interval));
}

telemetry::Gauge certificate_lifetime_gauge(telemetry::Metrics& metrics) {
  return metrics.gauge(
      "dkron.certificate_lifetime_seconds",
      "Lifetime of this node's certificate if it is renewed automatically, otherwise 0.");
}

std::optional<Instant> show_certificate_expiry(telemetry::Metrics& metrics, const net::Tls& tls) {
  const std::int64_t expiry = net::certificate_expiry(tls.texts());
  certificate_expiry_gauge(metrics).set(static_cast<double>(expiry));
  return expiry == 0 ? std::nullopt : std::optional(Instant::nearest(expiry, 0));
}

std::optional<cluster::DiskSpace> read_disk_space(const Path& directory) {
  std::error_code error;
  const std::uintmax_t size_bytes = std::filesystem::space(directory, error).capacity;
  const std::optional<std::uint64_t> free_bytes = raft::free_bytes_in(directory);
  if (error || !free_bytes) return std::nullopt;
  return cluster::DiskSpace{*free_bytes, size_bytes};
}

void show_findings(telemetry::Metrics& metrics, const cluster::Findings& findings) {
  for (const cluster::FindingKind& kind : cluster::kFindingKinds) {
    const std::string code(kind.code);
    metrics
        .gauge("dkron.health_findings", "Number of findings that `dkron status` lists.",
               {{"code", code}, {"severity", severity_name(kind.severity)}})
        .set(static_cast<double>(std::ranges::count(findings, code, &cluster::Finding::code)));
  }
}

}  // namespace dkron::agent
