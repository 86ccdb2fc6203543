#include "roles/api/pages/help_link.h"

#include <algorithm>
#include <array>
#include <string>

#include "lib/base/assert.h"
#include "lib/base/error_detail.h"
#include "lib/base/text/manual.h"

namespace dkron::api {
namespace {

// A deeper path gets no link, so that a request cannot inflate the header.
constexpr std::ptrdiff_t kHelpLinkDepthLimit = 32;

struct HelpTopic {
  std::string_view prefix;
  std::string_view section;
};

// Below /v1/jobs/NAME.
constexpr auto kJobHelpTopics = std::to_array<HelpTopic>({
    {"/backfill", "docs/backfill.md"},
    {"/cancel", "docs/jobs.md#canceling-runs"},
    {"/dismiss", "docs/owed-work.md#mark-or-dismiss-it"},
    {"/executions", "docs/jobs.md#executions-and-output"},
    {"/explain", "docs/ledger.md"},
    {"/hold", "docs/jobs.md#holding-a-job"},
    {"/ledger", "docs/ledger.md"},
    {"/pipeline", "docs/pipelines.md"},
    {"/run", "docs/run-now.md"},
});

constexpr auto kHelpTopics = std::to_array<HelpTopic>({
    {"/v1/acl/polic", "docs/operations/access-control.md#policies"},
    {"/v1/acl", "docs/operations/access-control.md#tokens"},
    {"/v1/audit", "docs/operations/audit.md"},
    {"/v1/auth", "docs/operations/single-sign-on.md#log-in"},
    {"/v1/bulk", "docs/jobs.md#changing-many-jobs"},
    {"/v1/calendars", "docs/calendars.md"},
    {"/v1/credentials", "docs/operations/credentials.md"},
    {"/v1/deadlines", "docs/deadlines.md"},
    {"/v1/jobs", "docs/jobs.md#fields"},
    {"/v1/join", "docs/operations/credentials.md#join-tokens"},
    {"/v1/missed", "docs/missed-runs.md"},
    {"/v1/nodes", "docs/operations/cluster.md"},
    {"/v1/notif", "docs/notifications.md#delivery"},
    {"/v1/peers", "docs/operations/cluster.md#removing-a-failed-server"},
    {"/v1/pipelines", "docs/pipelines.md"},
    {"/v1/pools", "docs/pools.md#pools"},
    {"/v1/recovery", "docs/operations/outage-recovery.md"},
    {"/v1/regions", "docs/operations/regions.md#switching-regions"},
    {"/v1/runs", "docs/runs.md"},
    {"/v1/schedule/", "docs/schedules.md#cron-expressions"},
    {"/v1/secrets", "docs/operations/secrets.md#managing-secrets"},
    {"/v1/snapshot", "docs/operations/backup.md"},
});

constexpr std::string_view kErrorsSection = "docs/reference/api.md#errors";

std::string_view help_section_of_path(std::string_view path) {
  constexpr std::string_view kJobPrefix = "/v1/jobs/";
  const std::size_t after_name = path.find('/', kJobPrefix.size());
  if (path.starts_with(kJobPrefix) && after_name != std::string_view::npos) {
    for (const HelpTopic& topic : kJobHelpTopics) {
      if (path.substr(after_name).starts_with(topic.prefix)) return topic.section;
    }
  }
  for (const HelpTopic& topic : kHelpTopics) {
    if (path.starts_with(topic.prefix)) return topic.section;
  }
  return kErrorsSection;
}

std::string_view help_section(std::string_view path, int status, ErrorDetail detail) {
  switch (status) {
    case 400:
    case 409:
    case 422: return help_section_of_path(path);
    case 401: return "docs/operations/access-control.md#tokens";
    case 403: return "docs/operations/access-control.md";
    case 412: return "docs/reference/api.md#conditional-writes";
    case 413:
    case 429: return "docs/reference/limits.md";
    case 503: return help_section_of_outage(detail, kErrorsSection);
    default: return kErrorsSection;
  }
}

}  // namespace

// Status 503 has several causes, which only the detail tells apart.
std::string_view help_section_of_outage(ErrorDetail detail, std::string_view otherwise) {
  if (detail == ErrorDetail::Fenced) return "docs/operations/outage-recovery.md#fenced-servers";
  if (detail == ErrorDetail::NoLeader)
    return "docs/operations/outage-recovery.md#diagnosing-the-outage";
  return otherwise;
}

void add_help_link(std::string_view path, ErrorDetail detail, net::Response* response) {
  DK_ASSERT(response->status >= 400);
  const std::ptrdiff_t depth = std::ranges::count(path, '/');
  if (depth > kHelpLinkDepthLimit) return;
  std::string link = "<";
  for (std::ptrdiff_t level = 1; level < depth; ++level) link += "../";
  link += manual_path(help_section(path, response->status, detail));
  response->headers.emplace_back("Link", link + ">; rel=\"help\"");
}

}  // namespace dkron::api
