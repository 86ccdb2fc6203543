// Outages: the times in which the cluster had no leader. The leader that ends one reports it, and
// the other servers correct it by what they saw (cluster::OutageWatch). Pure functions.
#pragma once

#include <string>
#include <string_view>

#include "alerts.pb.h"
#include "lib/base/error.h"
#include "lib/base/time.h"
#include "outages.pb.h"
#include "storage/raft/node.h"

namespace dkron::state {

class Txn;
struct PrepareContext;

inline constexpr std::string_view kOutagesKey = "y/outages";
// A shorter time without a leader is a failover.
inline constexpr Duration kShortestOutage = seconds(5);
// A server needs up to this long to notice that the leader is gone.
inline constexpr Duration kOutagePrecision = seconds(2);
inline constexpr int kOutagesLimit = 100;
inline constexpr int kOutageServersLimit = 16;

// Keeps the cause that says more.
void merge_outage_cause(const store::Outage& seen, store::Outage* outage);
// Returns whether the report has changed them.
bool merge_outage_report(const store::ReportOutageCommand& report, store::Outages* outages);

// "quorum_lost". Programs depend on it.
std::string_view outage_cause_name(store::Outage::Cause cause);
// "quorum was lost (server2, server3 down or unreachable)".
std::string describe_outage_cause(const store::Outage& outage);

Result<raft::Outcome> apply_report_outage(Txn& txn, const store::ReportOutageCommand& command);
// About what a server has sent to the destinations while it had no leader.
Result<void> prepare_outage_alert(const PrepareContext& context, store::OutageAlert* alert);
Result<raft::Outcome> apply_outage_alert(Txn& txn, const store::OutageAlert& command);

}  // namespace dkron::state
