// POST /v1/bulk/jobs/ACTION: enables, disables, runs or deletes the jobs that a filter selects.
//
// Each job is a write of its own. A request handles a bounded part, and returns a cursor for the
// rest.
#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "lib/base/assert.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/jobs/bulk_selection.h"
#include "roles/api/jobs/deletion_warning.h"
#include "roles/api/jobs/load_wait.h"
#include "roles/api/jobs/routes.h"
#include "roles/api/pipelines/step_starts.h"
#include "roles/api/warnings.h"

namespace dkron::api {
namespace {

enum class BulkAction { Enable, Disable, Run, Delete };

// Main loop's thread. Its pending writes keep it alive.
class BulkChange : public std::enable_shared_from_this<BulkChange> {
 public:
  BulkChange(const Services& services, ExchangePtr exchange, BulkAction action,
             state::WriteOptions options, BulkSelection selection)
      : services_(services),
        exchange_(std::move(exchange)),
        action_(action),
        options_(std::move(options)),
        selection_(std::move(selection)),
        is_dry_run_(exchange_->flag("dry_run")),
        deadline_(services.clock.steady() + kTimeLimit) {}

  void advance() {
    while (may_submit()) submit(selection_.first[submitted_++]);
    if (pending_ > 0) return;
    if (succeeded_ == 0 || !stopped_.empty() || services_.control.is_leader()) return respond();
    // The client's next read is to see the changes.
    services_.status.catch_up(
        [self = shared_from_this()](const Result<void>&) { self->respond(); });
  }

 private:
  static constexpr std::size_t kWritesAtOnce = 128;
  static constexpr std::size_t kSampleSize = 20;
  static constexpr Duration kTimeLimit = seconds(5);

  bool may_submit() const {
    const std::vector<BulkJob>& jobs = selection_.first;
    if (is_dry_run_ || submitted_ == jobs.size() || pending_ == kWritesAtOnce ||
        !stopped_.empty() || services_.clock.steady() > deadline_)
      return false;
    return pending_ == 0 || jobs[submitted_].depth == jobs[submitted_ - 1].depth;
  }

  void submit(const BulkJob& job) {
    const bool disables = action_ == BulkAction::Disable;
    const bool toggles = disables || action_ == BulkAction::Enable;
    state::JobSummary current;
    if (!services_.index.find(job.uid, &current) || (toggles && current.disabled == disables)) {
      ++unchanged_;
      return;
    }
    ++pending_;
    state::WriteOptions options = options_;
    options.repeatable = continued(options.repeatable, job.uid);
    // A refusal can come before submit() returns.
    const auto done = [self = shared_from_this(), &job](const auto& result) {
      self->services_.loop.post(
          [self, &job, outcome = result ? Result<void>() : fail(result.error())] {
            if (outcome) self->deleted_times_ += job.owed_times;
            self->record(job.name, outcome);
            self->advance();
          });
    };
    state::Control& control = services_.control;
    if (toggles) {
      const auto wish = disables ? state::ToggleWish::Disable : state::ToggleWish::Enable;
      control.submit(state::ToggleJob{job.name, wish, options}, done);
    } else if (action_ == BulkAction::Delete) {
      control.submit(state::DeleteJob{job.name, options}, done);
    } else {
      control.submit(
          state::RunJob{job.name, exchange_->find_flag("respect_concurrency"), false, options},
          done);
    }
  }

  void record(const std::string& name, const Result<void>& outcome) {
    DK_ASSERT(pending_ > 0);
    --pending_;
    const ErrorCode code = outcome ? ErrorCode::Ok : outcome.error().code;
    const bool is_unknown = code == ErrorCode::OutcomeUnknown;
    if (outcome || is_unknown) exchange_->audit().names.push_back(name);
    if (outcome || (code == ErrorCode::NotFound && action_ != BulkAction::Run)) {
      ++(outcome ? succeeded_ : unchanged_);
      return;
    }
    const std::string& message = outcome.error().message;
    ++(is_unknown ? unknown_ : failed_);
    errors_.begin_object().field("job", name).field("error", message).end();
    // These are not about one job, so the others would fail too.
    if (is_unknown || code == ErrorCode::Unavailable || code == ErrorCode::Overloaded ||
        code == ErrorCode::Forbidden)
      stopped_ = message;
  }

  void respond() const { exchange_->respond(report()); }

  Response report() const {
    auth::AuditEvent& audit = exchange_->audit();
    audit.detail =
        fmt::format("succeeded {}, failed {}, unknown {}", succeeded_, failed_, unknown_);
    audit.set_changed(succeeded_ > 0);
    if (succeeded_ == 0 && failed_ > 0) audit.outcome = auth::AuditOutcome::Failed;
    if (unknown_ > 0) audit.outcome = auth::AuditOutcome::Unknown;

    const auto is_step = [this](const BulkJob& job) {
      return has_parent(services_.index, job.name);
    };
    if (action_ == BulkAction::Run && std::ranges::any_of(selection_.first, is_step))
      add_warning_header(exchange_, {"some of these jobs are steps of a pipeline, and a manual run "
                                     "gets no values from the steps above it"});
    const std::uint64_t owed = is_dry_run_ ? selection_.owed_times : deleted_times_;
    add_warning_header(exchange_, deletion_warnings("this selection", owed, is_dry_run_));
    const std::size_t remaining = is_dry_run_ ? 0 : selection_.matched - submitted_;
    auto json = JsonWriter::object();
    json.field("dry_run", is_dry_run_).field("matched", selection_.matched);
    json.field("succeeded", succeeded_).field("unchanged", unchanged_);
    json.field("failed", failed_).field("unknown", unknown_);
    json.field("errors", RawJson{JsonWriter(errors_).take()}).field("remaining", remaining);
    std::vector<std::string> sample(std::min(kSampleSize, selection_.first.size()));
    for (std::size_t i = 0; i < sample.size(); ++i) sample[i] = selection_.first[i].name;
    json.field("sample", sample);
    const std::string cursor = submitted_ > 0 ? selection_.first[submitted_ - 1].cursor()
                                              : std::string(exchange_->query("cursor"));
    json.field("cursor", remaining > 0 ? cursor : "");
    json.field("stopped", stopped_);
    return Response::json(200, json.take());
  }

  const Services& services_;
  const ExchangePtr exchange_;
  const BulkAction action_;
  const state::WriteOptions options_;
  const BulkSelection selection_;
  const bool is_dry_run_;
  const Duration deadline_;
  std::size_t submitted_ = 0, pending_ = 0;
  std::size_t succeeded_ = 0, unchanged_ = 0, failed_ = 0, unknown_ = 0;
  std::uint64_t deleted_times_ = 0;  // That were owed.
  JsonWriter errors_ = JsonWriter::array();
  std::string stopped_;
};

Reply change_matching_jobs(const Services& services, BulkAction action, auth::Capability capability,
                           const ExchangePtr& exchange) {
  DK_ASSIGN(auto options, read_write_options(*exchange));
  if (options.only_if.kind != state::Condition::Kind::None)
    return invalid("If-Match and If-None-Match apply to single jobs; use expect");
  // When a series of requests is repeated, a job can come under another cursor.
  options.repeatable.fingerprint = options.repeatable.request_id;
  DK_ASSIGN(auto selection,
            select_bulk_jobs(services, *exchange, capability, action == BulkAction::Delete));
  const auto change =
      std::make_shared<BulkChange>(services, exchange, action, options, std::move(selection));
  services.loop.post([change] { change->advance(); });
  return Response::later();
}

RouteHandler bulk_handler(const Services& services, BulkAction action,
                          auth::Capability capability) {
  return [&services, action, capability](const ExchangePtr& exchange) {
    if (exchange->flag("dry_run")) exchange->audit().kind = auth::AuditKind::Read;
    // A server that lags would select by outdated definitions.
    return after_catch_up(services, exchange, [&services, action, capability, exchange] {
      return on_worker(
          services, exchange,
          std::bind_front(change_matching_jobs, std::cref(services), action, capability));
    });
  };
}

}  // namespace

void add_bulk_job_routes(Router& router, const Services& services) {
  const auto add = [&](const char* path, BulkAction action, auth::Capability capability) {
    const auto kind = action == BulkAction::Run ? auth::AuditKind::Run : auth::AuditKind::Write;
    add_route_across_jobs(router, services, net::Method::Post, path, auth::on_some_jobs(capability),
                          bulk_handler(services, action, capability), {.audit_kind = kind});
  };
  add("/v1/bulk/jobs/enable", BulkAction::Enable, auth::Capability::Toggle);
  add("/v1/bulk/jobs/disable", BulkAction::Disable, auth::Capability::Toggle);
  add("/v1/bulk/jobs/run", BulkAction::Run, auth::Capability::Trigger);
  add("/v1/bulk/jobs/delete", BulkAction::Delete, auth::Capability::Write);
}

}  // namespace dkron::api
