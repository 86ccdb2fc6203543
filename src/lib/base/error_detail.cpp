#include "lib/base/error_detail.h"

#include <algorithm>
#include <array>

namespace dkron {
namespace {

struct DetailRow {
  ErrorDetail detail;
  std::string_view name;
  std::string_view old_text;  // A part of the message, for errors that have no name.
};

// Where an old message has two of these texts, the earlier row counts.
constexpr auto kDetailRows = std::to_array<DetailRow>({
    {ErrorDetail::None, "none", ""},
    {ErrorDetail::NoTargetNodes, "no_target_nodes", "no target nodes found"},
    {ErrorDetail::TokenNotFound, "token_not_found", "token not found"},
    {ErrorDetail::ClusterVersionTooLow, "cluster_version_too_low", "requires cluster version"},
    {ErrorDetail::FailedCondition, "failed_condition", "not what the request makes a condition"},
    {ErrorDetail::NotLeader, "not_leader", "node is not the leader"},
    {ErrorDetail::NotLeader, "not_leader", "server is not leader"},
    {ErrorDetail::Fenced, "fenced", "this server is fenced"},
    {ErrorDetail::NoLeader, "no_leader", "no leader"},
    {ErrorDetail::DispatchExpired, "dispatch_expired", "the dispatch arrived after its deadline"},
    {ErrorDetail::NoManagedCredentials, "no_managed_credentials", "no managed credentials"},
    {ErrorDetail::UnknownServer, "unknown_server", "was not found in the Raft configuration"},
    {ErrorDetail::StepMayBeRunning, "step_may_be_running", "may still be running. Wait for"},
    {ErrorDetail::InvalidTime, "invalid_time", "must be a time such as"},
    {ErrorDetail::CredentialsRefused, "credentials_refused", ""},
    {ErrorDetail::PermissionDenied, "permission_denied", ""},
    {ErrorDetail::OutcomeUnknown, "outcome_unknown", ""},
    {ErrorDetail::Unreachable, "unreachable", ""},
    {ErrorDetail::UnknownContext, "unknown_context", ""},
    {ErrorDetail::TooManyTimes, "too_many_times", "which is the limit for one backfill"},
    {ErrorDetail::NoSuchObject, "no_such_object", ""},
    {ErrorDetail::UnknownAuthority, "unknown_authority", ""},
    {ErrorDetail::CertificateNotCurrent, "certificate_not_current", ""},
    {ErrorDetail::ConnectionClosed, "connection_closed", ""},
    {ErrorDetail::AlreadySucceeded, "already_succeeded", ""},
    {ErrorDetail::ConflictingRun, "conflicting_run", ""},
});

}  // namespace

std::string_view to_string(ErrorDetail detail) {
  const auto* row = std::ranges::find(kDetailRows, detail, &DetailRow::detail);
  return row == kDetailRows.end() ? kDetailRows.front().name : row->name;
}

ErrorDetail read_error_detail(std::string_view name, std::string_view message) {
  const auto* row = std::ranges::find_if(kDetailRows, [name, message](const DetailRow& one) {
    if (!name.empty()) return one.name == name;
    return !one.old_text.empty() && message.contains(one.old_text);
  });
  return row == kDetailRows.end() ? ErrorDetail::None : row->detail;
}

}  // namespace dkron
