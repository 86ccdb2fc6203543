// POST /v1/owed/finish, cancel, dismiss and mark.
#include <fmt/format.h>

#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "domain/model/user_reason.h"
#include "lib/base/assert.h"
#include "lib/base/error_detail.h"
#include "roles/api/jobs/load_wait.h"
#include "roles/api/json_fields.h"
#include "roles/api/owed/owed_change.h"
#include "roles/api/owed/routes.h"

namespace dkron::api {
namespace {

using store::ChangeOwedCommand;

constexpr std::size_t kOwedBodyLimitBytes = std::size_t{32} * 1024;

Result<OwedSelection> read_owed_selection(const JsonFields& fields) {
  constexpr const char* kRule = "jobs must be a list of names";
  OwedSelection selection;
  if (fields.contains("jobs")) {
    if (!fields.at("jobs").is(codec::ValueKind::List)) return invalid(kRule);
    for (const auto [key, name] : fields.at("jobs")) {
      if (!name.is(codec::ValueKind::String)) return invalid(kRule);
      selection.jobs.push_back(name.text());
    }
  }
  DK_ASSIGN(const bool is_all, bool_field(fields, "all"));
  if (is_all != selection.jobs.empty()) return invalid("give either jobs, or all: true");
  for (const auto& [name, bound] :
       {std::pair("since", &selection.since), std::pair("until", &selection.until)}) {
    DK_ASSIGN(const auto text, string_field(fields, name));
    if (text.empty() && fields.contains(name)) return invalid(std::string(name) + " is empty");
    DK_TRY(read_owed_time(name, text, bound));
  }
  DK_ASSIGN(selection.code, string_field(fields, "code"));
  return selection;
}

Result<ChangeOwedCommand> read_owed_action(const JsonFields& fields,
                                           ChangeOwedCommand::Action action) {
  DK_ASSIGN(const bool has_consent, bool_field(fields, "include_may_have_run"));
  DK_ASSIGN(const auto reason, string_field(fields, "reason"));
  if (has_consent && action != ChangeOwedCommand::FINISH)
    return invalid("include_may_have_run applies only to finishing");
  if (action == ChangeOwedCommand::MARK) {
    DK_TRY(model::check_required_reason("a mark", reason));
  } else if (!reason.empty() && action != ChangeOwedCommand::DISMISS) {
    return invalid("reason applies only to dismissing and marking");
  }
  DK_TRY(model::check_optional_reason(reason));
  ChangeOwedCommand command;
  command.set_action(action);
  command.set_include_may_have_run(has_consent);
  command.set_reason(reason);
  return command;
}

// Submits a few writes at a time, and those of one job in their order. Main loop's thread. Its
// pending writes keep it alive.
class OwedWrites : public std::enable_shared_from_this<OwedWrites> {
 public:
  OwedWrites(const Services& services, ExchangePtr exchange, OwedChange change)
      : services_(services), exchange_(std::move(exchange)), change_(std::move(change)) {}

  void advance() {
    while (sent_ < change_.writes.size() && pending_.size() < kWritesAtOnce && !error_ &&
           pending_.insert(change_.writes[sent_].job).second)
      submit(change_.writes[sent_++]);
    if (!pending_.empty()) return;
    if (error_ || sent_ == 0) return exchange_->respond(report());
    // The client's next read then sees the change.
    services_.status.catch_up(on_result(
        exchange_, [self = shared_from_this()](const Result<void>&) { return self->report(); }));
  }

 private:
  static constexpr std::size_t kWritesAtOnce = 16;

  void submit(const OwedChange::Write& write) {
    // A refusal can come before submit() returns.
    const auto done = [self = shared_from_this(),
                       job = write.job](const Result<std::string>& payload) {
      self->services_.loop.post([self, job, payload] {
        self->record(job, payload);
        self->advance();
      });
    };
    const bool is_mark = write.command.action() == ChangeOwedCommand::MARK;
    const state::Kind kind = is_mark ? state::Kind::MarkOwed : state::Kind::ChangeOwed;
    services_.control.submit(write_of(*exchange_, kind, write.command), done);
  }

  void record(const std::string& job, const Result<std::string>& payload) {
    DK_ASSERT(pending_.contains(job));
    pending_.erase(job);
    if (store::OwedAnswer answer; payload && answer.ParseFromString(*payload)) {
      times_ += answer.times();
      if (answer.times() > 0) changed_.insert(job);
    } else if (!payload && payload.error().code != ErrorCode::NotFound && !error_) {
      error_ = payload.error();
    }
  }

  Reply report() {
    auth::AuditEvent& audit = exchange_->audit();
    audit.names.assign(changed_.begin(), changed_.end());
    audit.detail.insert(0, fmt::format("times {}", times_));
    audit.set_changed(times_ > 0);
    if (error_)
      return fail(error_->code,
                  fmt::format("only {} of {} times were changed; it is safe to repeat this: {}",
                              times_, change_.times, error_->message),
                  error_->detail);
    change_.times = times_;
    change_.jobs = changed_.size();
    return Response::json(200, change_.to_json(false));
  }

  const Services& services_;
  const ExchangePtr exchange_;
  OwedChange change_;
  std::size_t sent_ = 0;
  std::set<std::string> pending_;
  std::set<std::string> changed_;
  std::uint64_t times_ = 0;
  std::optional<Error> error_;  // The first one.
};

template <ChangeOwedCommand::Action Action>
Reply change_owed(const Services& services, const ExchangePtr& exchange) {
  DK_ASSIGN(const auto fields,
            read_body_fields(exchange->request(), {"jobs", "all", "since", "until", "code",
                                                   "include_may_have_run", "reason", "dry_run"}));
  DK_ASSIGN(const auto selection, read_owed_selection(fields));
  DK_ASSIGN(const auto request, read_owed_action(fields, Action));
  DK_ASSIGN(const bool is_dry_run, bool_field(fields, "dry_run"));
  const Instant now = services.clock.wall();
  const auto reader = services.store.snapshot();
  const auth::Principal& caller = exchange->grant().principal();
  DK_ASSIGN(const auto roots,
            find_owed_roots(*reader, services.index, caller, auth::Capability::Run, selection));
  DK_ASSIGN(const auto outages, OutageLog::read(*reader, now));
  OwedView view(*reader, caller, outages);
  DK_ASSIGN(auto change, plan_owed_change(view, roots, selection, request, now));
  if (is_dry_run) {
    exchange->audit().detail = "dry run";
    exchange->audit().set_changed(false);
    return Response::json(200, change.to_json(true));
  }
  if (request.include_may_have_run()) exchange->audit().detail = ", with work that may have run";
  if (!request.reason().empty()) exchange->audit().detail = ": " + request.reason();
  const auto writes = std::make_shared<OwedWrites>(services, exchange, std::move(change));
  services.loop.post([writes] { writes->advance(); });
  return Response::later();
}

}  // namespace

void add_owed_change_routes(Router& router, const Services& services) {
  const auto add = [&](const std::string& path, Handler handler) {
    add_route_across_jobs(
        router, services, net::Method::Post, path, auth::on_some_jobs(auth::Capability::Run),
        owed_write_handler(services, handler), {.body_limit_bytes = kOwedBodyLimitBytes});
  };
  add("/v1/owed/finish", change_owed<ChangeOwedCommand::FINISH>);
  add("/v1/owed/cancel", change_owed<ChangeOwedCommand::CANCEL>);
  add("/v1/owed/dismiss", change_owed<ChangeOwedCommand::DISMISS>);
  add("/v1/owed/mark", change_owed<ChangeOwedCommand::MARK>);
}

}  // namespace dkron::api
