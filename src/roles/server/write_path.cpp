#include "roles/server/write_path.h"

#include <variant>

#include "core/state/calendars/calendars.h"
#include "core/state/command_table.h"
#include "extensions/executor/file_settings.h"

namespace dkron::server {
namespace {

state::Requirement requirement_of_request(const state::Request& request,
                                          state::ClusterVersion committed) {
  if (committed >= state::kMaxClusterVersion) return {};
  if (const auto* write = std::get_if<state::Write>(&request)) {
    store::SetCalendarCommand set;
    if (write->kind == state::Kind::SetCalendar && set.ParseFromString(write->payload))
      return state::requirement_of_calendar(set.calendar().is_complete());
    return state::requirement_of(write->kind);
  }
  if (const auto* restore = std::get_if<state::RestoreSnapshot>(&request))
    return state::requirement_of(restore->step);
  if (const auto* save = std::get_if<state::SaveJob>(&request))
    return state::requirement_to_save(*save->job);
  state::Requirement highest;
  if (const auto* restore = std::get_if<state::RestoreJobs>(&request)) {
    for (const model::Job& job : restore->jobs) highest.raise_to(state::requirement_to_save(job));
  }
  return highest;
}

void drop_needless_confinement(const executor::Registry& executors, state::Request* request) {
  if (auto* save = std::get_if<state::SaveJob>(request);
      save != nullptr && save->job->is_confined) {
    model::Job job = *save->job;
    executor::drop_needless_confinement(executors, &job);
    save->job = save->job.revised(std::move(job));
  }
  if (auto* restore = std::get_if<state::RestoreJobs>(request)) {
    for (model::Job& job : restore->jobs) executor::drop_needless_confinement(executors, &job);
  }
}

const telemetry::Timer* find_timer(const telemetry::Timings& timings,
                                   const state::Request& request) {
  if (std::holds_alternative<state::SaveJob>(request)) return &timings.set_job;
  if (std::holds_alternative<state::DeleteJob>(request)) return &timings.delete_job;
  if (std::holds_alternative<state::DeleteExecutions>(request)) return &timings.delete_executions;
  const auto* restore = std::get_if<state::RestoreSnapshot>(&request);
  const bool is_last = restore != nullptr && restore->step.kind == state::RestoreStep::Kind::Finish;
  return is_last ? &timings.restore : nullptr;
}

}  // namespace

WritePath::WritePath(Services services)
    : services_(std::move(services)),
      forwarding_({services_.loop, services_.clock, local_, services_.client,
                   std::bind_front(&LeaderLocator::leader_address, &services_.locator),
                   services_.is_leader_near,
                   std::bind_front(&LeaderLocator::why_no_leader, &services_.locator),
                   services_.log,
                   std::bind_front(&leader::LeaderControl::check_may_wait, &services_.leader),
                   std::bind_front(&leader::LeaderControl::wait_for_run, &services_.leader),
                   services_.is_replicating}),
      poll_timer_(services_.loop.make_timer()) {}

void WritePath::on_client_request(state::Request request, state::OnResponse done) {
  check_version(forwarding_, std::move(request), 0, std::move(done));
}

// The other server may have authorized the caller from a stale state. A server that is not the
// leader may be stale itself, and refuses the request anyway.
void WritePath::on_forwarded_request(state::Request request, state::OnResponse done) {
  if (!services_.access.confirms(state::options_of(request).proof) && local_.is_leader()) {
    return done(fail(ErrorCode::Forbidden,
                     "permission denied: the token was revoked or its policies have just changed"));
  }
  check_version(local_, std::move(request), 0, std::move(done));
}

void WritePath::check_version(state::Control& next, state::Request request, int polls,
                              state::OnResponse done) {
  drop_needless_confinement(services_.executors, &request);
  const cluster::VersionGate& gate = services_.gate;
  const Result<void> allowed = gate.check(requirement_of_request(request, gate.committed()));
  if (allowed) return next.handle(std::move(request), std::move(done));
  if (allowed.error().code != ErrorCode::Unavailable || polls == kRaisePolls ||
      waiting_.size() == kWaitingLimit)
    return done(fail(allowed.error()));
  waiting_.emplace_back(
      [this, &next, request = std::move(request), polls, done = std::move(done)]() mutable {
        check_version(next, std::move(request), polls + 1, std::move(done));
      });
  if (waiting_.size() > 1) return;
  poll_timer_->start(kRaisePoll, [this] {
    for (const Task& retry : std::exchange(waiting_, {})) retry();
  });
}

void WritePath::execute_locally(state::Request request, state::OnResponse done) {
  const telemetry::Timer* timer = find_timer(services_.timings, request);
  if (timer == &services_.timings.restore) services_.timings.restores.add();
  if (timer != nullptr) done = telemetry::timed(*timer, std::move(done));
  services_.leader.handle(std::move(request), std::move(done));
}

}  // namespace dkron::server
