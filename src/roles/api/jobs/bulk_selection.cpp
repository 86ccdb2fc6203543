#include "roles/api/jobs/bulk_selection.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/state/needs/results.h"
#include "core/state/views.h"
#include "domain/model/jobs/job_needs.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/numbers.h"
#include "lib/base/try.h"
#include "roles/api/jobs/job_query.h"

namespace dkron::api {
namespace {

Result<void> check_bulk_request(const Exchange& exchange, const store::Reader& reader) {
  const auto faults = find_filter_faults(
      exchange, reader,
      {"all", "dry_run", "expect", "cursor", "respect_concurrency", "by", "pretty"});
  if (!faults.empty()) return invalid(faults.front());
  if (const auto body = go::trim_space(exchange.request().body); !body.empty() && body != "{}")
    return invalid("this request takes no body; put the filters in the query");
  bool has_filter = exchange.query("all") == "true";
  for (const net::QueryParameter& p : exchange.request().query) {
    if (!is_job_filter(p.name)) continue;
    if (p.value.empty()) return invalid("the filter " + go::quote(p.name) + " needs a value");
    has_filter = true;
  }
  if (!has_filter) return invalid("specify a filter, or all=true for every job");
  return {};
}

bool is_handled_before(const BulkJob& a, const BulkJob& b) {
  return a.depth != b.depth ? a.depth > b.depth : a.name < b.name;
}

// Deleting a job's descendants does not change its depth, so a cursor stays valid.
Result<std::uint64_t> find_job_depth(const store::Reader& reader, const std::string& name,
                                     std::map<std::string, std::uint64_t>* known) {
  for (std::vector<std::string> open{name}; !open.empty();) {
    const std::string current = open.back();
    DK_ASSIGN(const auto job, state::find_job_definition(reader, current));
    std::uint64_t& depth = (*known)[current];
    for (const std::string& parent :
         job ? model::prerequisites_of(*job) : std::vector<std::string>()) {
      if (const auto found = known->find(parent); found != known->end()) {
        depth = std::max(depth, found->second + 1);
      } else {
        open.push_back(parent);
      }
    }
    if (open.back() == current) open.pop_back();
  }
  return known->at(name);
}

Result<BulkJob> read_bulk_cursor(std::string_view text) {
  if (text.empty()) return BulkJob{UINT64_MAX, ""};
  const std::size_t dot = text.find('.');
  const auto depth = whole_number(text.substr(0, dot));
  if (!depth || dot == text.npos) return invalid("cursor must be that of an earlier response");
  return BulkJob{*depth, std::string(text.substr(dot + 1))};
}

}  // namespace

Result<BulkSelection> select_bulk_jobs(const Services& services, const Exchange& exchange,
                                       auth::Capability capability, bool is_deletion) {
  DK_TRY(check_bulk_request(exchange, services.store.reader()));
  DK_ASSIGN(const BulkJob after, read_bulk_cursor(exchange.query("cursor")));
  const auto expected = whole_number(exchange.query("expect"));
  if (exchange.has_query("expect") && !expected) return invalid("expect must be a number of jobs");
  const store::Reader& reader = services.store.reader();
  DK_ASSIGN(auto page,
            find_jobs(exchange, services.index, reader, services.clock.wall(), capability));
  // A filter reveals something about each job that it matches.
  const bool reads_all = exchange.grant().allows_all(auth::Capability::Read);
  std::map<std::string, std::uint64_t> depths;
  std::vector<BulkJob> jobs;
  state::JobSummary summary;
  DK_ASSIGN(const bool has_needs, state::is_any_job_needed(reader));
  for (state::JobRef& ref : page.jobs) {
    if (!reads_all && !exchange.grant().allows(auth::Capability::Read, ref.name)) continue;
    BulkJob job{0, std::move(ref.name), ref.uid};
    const bool is_deleted = is_deletion && services.index.find(job.uid, &summary);
    if (is_deleted) job.owed_times = summary.owed.total();
    if (is_deleted && (summary.has_parent || has_needs)) {
      DK_ASSIGN(job.depth, find_job_depth(reader, job.name, &depths));
    }
    if (is_handled_before(after, job)) jobs.push_back(std::move(job));
  }
  if (expected && *expected != jobs.size()) {
    return fail(ErrorCode::Conflict, "nothing was changed: the number of matching jobs is " +
                                         std::to_string(jobs.size()) + ", not " +
                                         std::to_string(*expected));
  }
  BulkSelection selection{jobs.size(), std::vector<BulkJob>(std::min(jobs.size(), kBulkJobsLimit))};
  std::ranges::partial_sort_copy(jobs, selection.first, is_handled_before);
  for (const BulkJob& job : jobs) selection.owed_times += job.owed_times;
  return selection;
}

}  // namespace dkron::api
