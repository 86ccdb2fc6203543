#include "coordination/recover/online/run_reporter.h"

#include <utility>

#include "coordination/recover/online/on_worker.h"
#include "core/state/reports/fenced_report.h"
#include "lib/base/assert.h"
#include "lib/base/log.h"

namespace dkron::recover {

RunReporter::RunReporter(Services services)
    : services_(std::move(services)), wait_timer_(services_.loop.make_timer()) {}

// The response to an empty page says from when on the cluster lacks runs.
void RunReporter::report_to(std::uint64_t epoch) {
  if (sending_epoch_ != 0 || reported_epoch_ >= epoch) return;
  sending_epoch_ = epoch;
  send({});
}

void RunReporter::wait_until_reported(std::uint64_t epoch, rpc::OnDone done) {
  if (reported_epoch_ >= epoch) return done({});
  const auto in_progress = fail(ErrorCode::Unavailable, "it is still sending them; try again");
  if (sending_epoch_ != 0 && sending_epoch_ < epoch) return done(in_progress);
  if (waiters_.empty())
    wait_timer_->start(kWaitTimeout, [this, in_progress] { respond(in_progress); });
  waiters_.push_back(std::move(done));
  report_to(epoch);
}

void RunReporter::send(store::ReportRunsCommand page) {
  DK_ASSERT(sending_epoch_ != 0);
  page.set_reporter(services_.node_name);
  page.set_is_fenced_server(true);
  page.set_recovery_epoch(services_.recovery_epoch);
  for (const raft::Server& server : services_.configuration) {
    if (server.is_voter) page.add_voters(server.node_name);
  }
  services_.submit(state::make_write(state::Kind::ReportRuns, page),
                   std::bind_front(&RunReporter::on_sent, this, page.is_last()));
}

void RunReporter::on_sent(bool was_last, const Result<std::string>& response) {
  if (!response) return finish(fail(response.error()));
  if (was_last) return finish({});
  if (report_ == nullptr) {
    store::ReportRunsAnswer answer;
    if (!answer.ParseFromString(*response))
      return finish(fail(ErrorCode::Corrupt, "cannot decode the leader's response"));
    report_ = std::make_shared<state::FencedReport>(services_.store.reader(), answer.since_ns());
  }
  compute_on_worker(
      services_.workers(), services_.loop, [report = report_] { return report->next_page(); },
      [this](Result<store::ReportRunsCommand> page) {
        if (!page) return finish(fail(page.error()));
        send(std::move(*page));
      });
}

void RunReporter::finish(const Result<void>& result) {
  const std::uint64_t epoch = std::exchange(sending_epoch_, 0);
  const bool was_accepted = std::exchange(report_, nullptr) != nullptr;
  if (result) {
    reported_epoch_ = epoch;
    log::info("recovery: The cluster has recorded the runs of this server");
    return respond({});
  }
  const Error& error = result.error();
  if (std::exchange(last_error_, error.message) != error.message)
    log::warning("recovery: Could not report the runs to the cluster; retrying",
                 {{"error", error}});
  // These are the responses of the version gate, and of a leader that does not know the command.
  const bool is_too_old = !was_accepted && (error.code == ErrorCode::Conflict ||
                                            error.code == ErrorCode::InvalidArgument);
  respond(is_too_old ? Result<void>() : result);
}

void RunReporter::respond(const Result<void>& result) {
  wait_timer_->cancel();
  for (const rpc::OnDone& done : std::exchange(waiters_, {})) done(result);
}

}  // namespace dkron::recover
