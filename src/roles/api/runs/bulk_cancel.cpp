// POST /v1/busy/cancel: ends the runs of all jobs that a filter selects.
#include <fmt/format.h>

#include <array>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/runner/due/canceled_backlog.h"
#include "core/state/backfill/backfill_rows.h"
#include "core/state/typed_rows.h"
#include "core/state/views.h"
#include "lib/base/assert.h"
#include "lib/base/error_detail.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/jobs/job_query.h"
#include "roles/api/jobs/load_wait.h"
#include "roles/api/runs/continuing_work.h"
#include "roles/api/runs/routes.h"
#include "roles/api/warnings.h"

namespace dkron::api {
namespace {

constexpr std::array<std::string_view, 10> kFilters = {
    "id",     "owner",    "executor", "parent_job", "pool",
    "status", "disabled", "q",        "attention",  "node"};

// A slip of the pen must not end everything.
Result<void> check_filters(const Exchange& exchange) {
  bool has_any = exchange.flag("all");
  for (const net::QueryParameter& p : exchange.request().query) {
    const bool is_map = p.name.starts_with("metadata[") || p.name.starts_with("tags[");
    if (is_map || std::ranges::find(kFilters, p.name) != kFilters.end()) {
      has_any = has_any || !p.value.empty();
    } else if (p.name != "all" && p.name != "by" && p.name != "pretty") {
      return fail(ErrorCode::InvalidArgument, "unknown filter \"" + p.name + "\"");
    }
  }
  if (has_any) return {};
  return fail(ErrorCode::InvalidArgument, "specify a filter, or all=true to cancel every run");
}

Result<bool> has_queued_runs(const state::JobIndex& index, const store::Reader& reader,
                             std::uint64_t uid, Instant now) {
  state::JobSummary job;
  if (!index.find(uid, &job)) return false;
  if (job.is_queued) return true;
  if (job.next.is_zero() || job.next > now) return false;
  DK_ASSIGN(const auto backlog,
            runner::plan_backlog_cancellation(reader, uid, TimeZone::local(), now));
  return backlog.has_value();
}

// Of the jobs that are meant, those with a run that is in progress or queued.
Result<std::set<std::string>> find_busy(const state::IndexPage& meant, std::string_view node,
                                        const state::JobIndex& index, const store::Reader& reader,
                                        Instant now) {
  DK_ASSIGN(auto busy, state::find_busy_jobs(reader, node));
  if (node.empty()) {
    DK_ASSIGN(const auto triggers, state::list_messages<store::FollowUp>(reader, "f/"));
    for (const store::FollowUp& trigger : triggers)
      busy.insert(trigger.children().begin(), trigger.children().end());
  }
  std::set<std::string> found;
  for (const state::JobRef& job : meant.jobs) {
    DK_ASSIGN(const bool is_queued,
              node.empty() ? has_queued_runs(index, reader, job.uid, now) : false);
    if (is_queued || busy.contains(job.name)) found.insert(job.name);
  }
  return found;
}

// A backfill or a repair that is between two of its runs has none to cancel, but continues.
Result<void> add_continuing(const state::IndexPage& meant, const state::JobIndex& index,
                            const store::Reader& reader, std::set<std::string>* jobs) {
  DK_ASSIGN(const auto backfills, state::list_running_backfills(reader));
  std::set<std::uint64_t> uids;
  for (const store::Backfill& backfill : backfills) uids.insert(backfill.uid());
  index.visit_owing([&uids](const state::JobSummary& job) {
    if (job.is_finishing_owed) uids.insert(job.uid);
  });
  for (const state::JobRef& job : meant.jobs) {
    if (uids.contains(job.uid)) jobs->insert(job.name);
  }
  return {};
}

// Cancels the runs of a few jobs at a time, so that no number of jobs overflows the write queues.
// Main loop's thread. Its pending writes keep it alive.
class BulkCancel : public std::enable_shared_from_this<BulkCancel> {
 public:
  BulkCancel(const Services& services, ExchangePtr exchange, std::set<std::string> jobs)
      : services_(services),
        exchange_(std::move(exchange)),
        matched_(jobs.size()),
        unsent_(std::move(jobs)) {}

  void advance() {
    while (!unsent_.empty() && pending_ < kWritesAtOnce && !error_)
      submit(unsent_.extract(unsent_.begin()).value());
    if (pending_ == 0) exchange_->respond(report());
  }

 private:
  static constexpr std::size_t kWritesAtOnce = 128;

  void submit(const std::string& job) {
    ++pending_;
    // A refusal can come before submit() returns.
    const auto done = [self = shared_from_this(), job](const Result<std::uint32_t>& count) {
      self->services_.loop.post([self, job, count] {
        self->record(job, count);
        self->advance();
      });
    };
    const std::string node(exchange_->query("node"));
    services_.control.submit(state::CancelRuns{job, 0, node, caller_options(*exchange_)}, done);
  }

  // Runs that have finished in the meantime do not count.
  void record(const std::string& job, const Result<std::uint32_t>& count) {
    DK_ASSERT(pending_ > 0);
    --pending_;
    const ErrorCode code = count ? ErrorCode::Ok : count.error().code;
    if (count) {
      runs_ += *count;
      ++jobs_;
      exchange_->audit().names.push_back(job);
    } else if (code != ErrorCode::Conflict && code != ErrorCode::NotFound && !error_) {
      error_ = Error{code, "job " + job + ": " + count.error().message, count.error().detail};
    }
  }

  Reply report() const {
    exchange_->audit().detail = fmt::format("runs canceled {}", runs_);
    exchange_->audit().set_changed(runs_ > 0);
    if (!error_)
      return Response::json(
          202, JsonWriter::object().field("cancelled", runs_).field("jobs", jobs_).take());
    // No other detail stays: a client would take `no_leader` to mean that it can send this again.
    const bool is_unknown = error_->detail == ErrorDetail::OutcomeUnknown;
    return fail(error_->code,
                fmt::format("the runs of only {} of {} jobs were canceled; {}", jobs_, matched_,
                            error_->message),
                is_unknown ? ErrorDetail::OutcomeUnknown : ErrorDetail::None);
  }

  const Services& services_;
  const ExchangePtr exchange_;
  const std::size_t matched_;
  std::set<std::string> unsent_;
  std::size_t pending_ = 0;
  std::uint64_t runs_ = 0, jobs_ = 0;
  std::optional<Error> error_;  // The first one.
};

Reply cancel_matching(const Services& services, const ExchangePtr& exchange) {
  DK_TRY(check_filters(*exchange));
  const Instant now = services.clock.wall();
  const auto reader = services.store.snapshot();
  DK_ASSIGN(const auto meant,
            find_jobs(*exchange, services.index, *reader, now, auth::Capability::Cancel));
  const std::string_view node = exchange->query("node");
  DK_ASSIGN(auto jobs, find_busy(meant, node, services.index, *reader, now));
  std::set<std::string> concerned = jobs;
  if (node.empty()) DK_TRY(add_continuing(meant, services.index, *reader, &concerned));
  auto warnings = find_filter_faults(*exchange, *reader, {"node", "all", "by", "pretty"});
  DK_ASSIGN(const auto continuing,
            warn_of_continuing_work(*reader, exchange->grant().principal(), concerned));
  warnings.insert(warnings.end(), continuing.begin(), continuing.end());
  add_warning_header(exchange, warnings);
  const auto cancel = std::make_shared<BulkCancel>(services, exchange, std::move(jobs));
  services.loop.post([cancel] { cancel->advance(); });
  return Response::later();
}

}  // namespace

void add_bulk_cancel_route(Router& router, const Services& services) {
  // A server that lags would miss runs, and report success.
  const auto cancel = [&services](const ExchangePtr& exchange) {
    return after_catch_up(services, exchange, [&services, exchange] {
      return worker_handler(services, cancel_matching)(exchange);
    });
  };
  add_route_across_jobs(router, services, net::Method::Post, "/v1/busy/cancel",
                        auth::on_some_jobs(auth::Capability::Cancel), cancel);
}

}  // namespace dkron::api
