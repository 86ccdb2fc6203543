#include "core/state/cluster/run_reports.h"

#include <algorithm>

#include "core/state/cluster/regions.h"
#include "core/state/features.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "reports.pb.h"

namespace dkron::state {

Result<bool> has_node_reported(const store::Reader& reader, const std::string& node) {
  DK_ASSIGN(const auto row, reader.get(std::string(kReportedNodeRows) + node));
  return row.has_value();
}

Result<bool> is_paused_without_reports(const store::Reader& reader) {
  DK_ASSIGN(const auto cluster, read_cluster(reader));
  DK_ASSIGN(const auto scheduler, read_scheduler(reader));
  DK_ASSIGN(const auto recoveries, read_recoveries(reader));
  DK_ASSIGN(const auto reports, read_message<store::RunReports>(reader, kRunReportsKey));
  if (cluster_version_of(cluster) < kRunReportsVersion || !scheduler.has_pause() ||
      recoveries.list().empty() || reports.is_complete())
    return false;
  return model::get_time(scheduler.pause().since()) <=
         model::get_time(recoveries.list().rbegin()->at());
}

Result<bool> awaits_run_reports(const store::Reader& reader) {
  DK_ASSIGN(const bool lacks_reports, is_paused_without_reports(reader));
  if (!lacks_reports) return false;
  DK_ASSIGN(const auto scheduler, read_scheduler(reader));
  DK_ASSIGN(const auto reports, read_message<store::RunReports>(reader, kRunReportsKey));
  const Instant paused_at = model::get_time(scheduler.pause().since());
  DK_ASSIGN(const auto fenced, read_fenced_servers(reader));
  DK_ASSIGN(const auto regions, read_regions(reader));
  const auto is_unreported = [&](const store::FencedServer& server) {
    return model::get_time(server.since()) >= paused_at &&
           !std::ranges::contains(reports.servers(), server.name());
  };
  const auto is_lost = [&](const std::string& region) { return !has_servers_in(regions, region); };
  return std::ranges::any_of(fenced, is_unreported) ||
         (model::get_time(scheduler.takeover_at()) >= paused_at &&
          std::ranges::any_of(regions.former(), is_lost));
}

}  // namespace dkron::state
