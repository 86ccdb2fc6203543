#include "tools/cli/help/manual_links.h"

#include <algorithm>
#include <string_view>

#include "agent/launcher.h"
#include "lib/base/error_detail.h"
#include "lib/base/file.h"
#include "lib/base/text/manual.h"
#include "roles/api/pages/help_link.h"
#include "tools/cli/api_addresses.h"
#include "tools/cli/api_command.h"
#include "tools/cli/default_addresses.h"

namespace dkron::cli {
namespace {

struct SectionRow {
  std::string_view key;
  std::string_view section;
};

// By command. The first row that the command is within wins, and the last one fits all.
constexpr SectionRow kCommandSections[] = {
    {"acl policy", "docs/operations/access-control.md#policies"},
    {"acl", "docs/operations/access-control.md#tokens"},
    {"agent", "docs/reference/configuration.md"},
    {"audit", "docs/operations/audit.md"},
    {"calendar", "docs/calendars.md"},
    {"catch-up", "docs/missed-runs.md"},
    {"completion", "docs/reference/cli.md#completion"},
    {"context", "docs/operations/install.md#connecting-to-the-cluster"},
    {"deadlines", "docs/deadlines.md"},
    {"debug", "docs/operations/monitoring.md#support-archive"},
    {"demo", "docs/demo.md"},
    {"doc", "docs/reference/cli.md"},
    {"drill", "docs/operations/drills.md"},
    {"health", "docs/operations/container-image.md#health-check"},
    {"help", "docs/reference/cli.md"},
    {"import", "docs/migrating-from-dkron.md#procedure"},
    {"init", "docs/operations/install.md#2-create-the-cluster"},
    {"job apply", "docs/jobs-as-code.md#applying"},
    {"job backfill", "docs/backfill.md"},
    {"job cancel", "docs/jobs.md#canceling-runs"},
    {"job convert", "docs/convert.md"},
    {"job create", "docs/jobs.md#creating-a-job"},
    {"job diff", "docs/jobs-as-code.md#reviewing-changes"},
    {"job edit", "docs/jobs.md#creating-a-job"},
    {"job executions", "docs/jobs.md#executions-and-output"},
    {"job explain", "docs/ledger.md"},
    {"job export", "docs/jobs-as-code.md#exporting"},
    {"job history", "docs/jobs-as-code.md#rolling-back"},
    {"job hold", "docs/jobs.md#holding-a-job"},
    {"job ledger", "docs/ledger.md"},
    {"job logs", "docs/jobs.md#executions-and-output"},
    {"job next", "docs/schedules.md"},
    {"job release", "docs/jobs.md#holding-a-job"},
    {"job replay", "docs/reference/repair-commands.md#job-replay"},
    {"job rollback", "docs/jobs-as-code.md#rolling-back"},
    {"job run", "docs/run-now.md"},
    {"job schema", "docs/jobs-as-code.md#job-files"},
    {"job validate", "docs/jobs-as-code.md#validating"},
    {"job", "docs/jobs.md"},
    {"join", "docs/operations/install.md#3-add-servers"},
    {"join-token", "docs/operations/credentials.md#join-tokens"},
    {"keygen", "docs/operations/tls.md#gossip-encryption"},
    {"keys", "docs/operations/tls.md#rotating-the-key"},
    {"leave", "docs/operations/cluster.md#removing-a-node"},
    {"login", "docs/operations/single-sign-on.md#log-in"},
    {"logout", "docs/operations/single-sign-on.md#log-in"},
    {"members", "docs/operations/cluster.md#checking-the-servers"},
    {"node drain", "docs/operations/maintenance.md#draining-a-node"},
    {"node undrain", "docs/operations/maintenance.md#draining-a-node"},
    {"node list", "docs/operations/credentials.md"},
    {"node remove", "docs/operations/credentials.md#removing-a-node"},
    {"node", "docs/operations/cluster.md"},
    {"notify test", "docs/notifications.md#send-a-test"},
    {"notify discard", "docs/notifications.md#delivery"},
    {"notify list", "docs/notifications.md#delivery"},
    {"notify retry", "docs/notifications.md#delivery"},
    {"notify", "docs/notifications.md"},
    {"owed", "docs/owed-work.md"},
    {"pipeline cancel", "docs/pipelines.md#canceling-and-cleaning-up"},
    {"pipeline mark", "docs/pipelines.md#work-that-was-done-by-hand"},
    {"pipeline resume", "docs/pipelines.md#resuming"},
    {"pipeline", "docs/pipelines.md#running-and-watching"},
    {"plugins", "docs/plugins.md#state-and-failures"},
    {"pool", "docs/pools.md"},
    {"raft remove-peer", "docs/operations/cluster.md#removing-a-failed-server"},
    {"raft transfer-leadership", "docs/operations/maintenance.md#transferring-leadership"},
    {"raft", "docs/operations/cluster.md#checking-the-servers"},
    {"recover apply", "docs/operations/outage-recovery.md#4-apply-the-plan"},
    {"recover diff", "docs/operations/outage-recovery.md#fenced-servers"},
    {"recover forget", "docs/operations/outage-recovery.md#fenced-servers"},
    {"recover inspect", "docs/operations/outage-recovery.md#2-inspect-every-survivor"},
    {"recover merge", "docs/operations/outage-recovery.md#fenced-servers"},
    {"recover plan", "docs/operations/outage-recovery.md#3-make-a-plan"},
    {"recover rejoin", "docs/operations/outage-recovery.md#fenced-servers"},
    {"recover", "docs/operations/outage-recovery.md#recovering-from-lost-quorum"},
    {"recovery-kit", "docs/operations/credentials.md#the-recovery-kit"},
    {"region", "docs/operations/regions.md"},
    {"rotate", "docs/operations/credentials.md#rotating-keys"},
    {"runs", "docs/runs.md"},
    {"scheduler", "docs/schedules.md#pausing-the-scheduler"},
    {"secret rotate", "docs/operations/secrets.md#rotating-the-key"},
    {"secret", "docs/operations/secrets.md#managing-secrets"},
    {"simulate", "docs/simulation.md"},
    {"snapshot build", "docs/operations/point-in-time.md"},
    {"snapshot inspect", "docs/operations/backup.md#checking-a-snapshot"},
    {"snapshot jobs", "docs/operations/restore.md"},
    {"snapshot log", "docs/operations/point-in-time.md"},
    {"snapshot restore", "docs/operations/restore.md#restoring-a-running-cluster"},
    {"snapshot save", "docs/operations/backup.md#saving-a-snapshot"},
    {"snapshot verify", "docs/operations/backup.md#checking-a-snapshot"},
    {"snapshot", "docs/operations/backup.md"},
    {"status", "docs/operations/monitoring.md#cluster-status"},
    {"stop-jobs", "docs/operations/install.md#the-systemd-service"},
    {"tls cert revoke", "docs/operations/tls.md#revoking-a-certificate"},
    {"tls", "docs/operations/tls.md#certificates"},
    {"upgrade", "docs/operations/upgrade.md#checking-what-will-change"},
    {"version", "docs/operations/upgrade.md#checking-the-version"},
    {"", "docs/index.md"}};

std::string_view section_of_detail(ErrorDetail detail, std::string_view otherwise) {
  switch (detail) {
    case ErrorDetail::CredentialsRefused: return "docs/operations/access-control.md#tokens";
    case ErrorDetail::PermissionDenied: return "docs/operations/access-control.md#policies";
    case ErrorDetail::ClusterVersionTooLow: return "docs/operations/upgrade.md#the-cluster-version";
    case ErrorDetail::NoManagedCredentials:
      return "docs/operations/credentials.md#adopting-managed-credentials";
    case ErrorDetail::UnknownContext:
    case ErrorDetail::Unreachable: return "docs/operations/install.md#connecting-to-the-cluster";
    default: return api::help_section_of_outage(detail, otherwise);
  }
}

// Empty if the program was not installed with its manual.
std::string installed_link(std::string_view section) {
  std::error_code error;
  const Path program = agent::find_installed_program();
  const Path directory = program.parent_path().parent_path() / "share/doc/dkron/html";
  if (program.empty() || !std::filesystem::is_directory(directory, error)) return "";
  return "file://" + directory.string() + manual_path(section).substr(section.find('/'));
}

std::string linked_addresses(const config::Flags& flags) {
  return flags.has("api-addr") ? flags.get("api-addr", {})
                               : selected_api_address(flags).value_or("");
}

std::string section_link(std::string_view section, const config::Flags& flags) {
  std::string addresses = linked_addresses(flags);
  if (addresses.empty()) {
    if (std::string link = installed_link(section); !link.empty()) return link;
    addresses = local_api_address(flags);
  }
  return manual_url(without_credentials(split_api_addresses(addresses).front()), section);
}

}  // namespace

std::string manual_section_of(const Found& found) {
  const auto fits = [&found](const SectionRow& row) { return found.is_within(row.key); };
  return std::string(std::ranges::find_if(kCommandSections, fits)->section);
}

std::string help_link(const Found& found, const config::Flags& flags) {
  return section_link(manual_section_of(found), flags);
}

std::string error_link(const Found& found, const config::Flags& flags, const Error& error) {
  const std::string section(section_of_detail(error.detail, manual_section_of(found)));
  const bool has_server = error.code != ErrorCode::Unavailable && !flags.has("rpc-addr") &&
                          error.detail != ErrorDetail::Unreachable;
  if (has_server) {
    if (!found.has_option("api-addr") || linked_addresses(flags).find(',') == std::string::npos)
      return section_link(section, flags);
    ApiClient client = client_of(flags);
    client.set_authorization(nullptr);
    if (client.ask("GET", "/health/live", {}, ApiClient::kProbeTimeout))
      return manual_url(without_credentials(client.base_url()), section);
  }
  return offline_link(section);
}

std::string offline_link(const std::string& section) {
  const std::string link = installed_link(section);
  return link.empty() ? section : link;
}

}  // namespace dkron::cli
