#include "core/state/runs/unmet_need.h"

#include <utility>

#include "core/state/access/teams.h"

namespace dkron::state {

Result<void> report_unmet_need(Txn& txn, const store::JobState& job, const store::NeedStatus& unmet,
                               Instant time, Instant now) {
  Alert alert = unmet_need_alert(job, unmet, time, now);
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version >= kHiddenNeedsVersion && !unmet.need().job().empty()) {
    DK_ASSIGN(const bool is_shown, may_owners_read(txn.batch(), job.name(), unmet.need().job()));
    if (!is_shown) {
      alert.reason = "a need was not met";
      alert.text = "The run of job " + job.name() + " for " + format_rfc3339(time) +
                   " was skipped, because a need was not met." + advise_on_skip(job.name(), time);
    }
  }
  txn.publish(std::move(alert));
  return {};
}

}  // namespace dkron::state
