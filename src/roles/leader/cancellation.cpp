#include "roles/leader/cancellation.h"

#include <fmt/format.h>

#include <memory>
#include <utility>

#include "core/runner/due/canceled_backlog.h"
#include "core/state/features.h"
#include "core/state/machine.h"
#include "core/state/typed_rows.h"
#include "domain/model/rows.h"
#include "lib/base/assert.h"
#include "lib/base/error_detail.h"
#include "lib/base/run_on_worker.h"
#include "lib/base/try.h"
#include "storage/store/keys.h"

namespace dkron::leader {
namespace {

struct UncanceledRuns {
  std::uint32_t count = 0;
  std::int64_t last_group = 0;
};

Result<UncanceledRuns> find_uncanceled_runs(const store::Reader& reader,
                                            const store::CancelRunsCommand& command) {
  UncanceledRuns runs;
  const auto add = [&](std::string_view, const store::OpenGroup& run) {
    for (const store::Target& target : run.targets()) {
      if (target.phase() == store::Target::FINAL || !target.canceled_by().empty()) continue;
      if (!command.node().empty() && command.node() != target.node()) continue;
      runs = {runs.count + 1, run.group()};
    }
    return true;
  };
  DK_TRY(state::scan_prefix<store::OpenGroup>(reader, store::keys::groups_of(command.uid()), add));
  return runs;
}

// Its pending callback keeps it alive.
class Cancellation : public std::enable_shared_from_this<Cancellation> {
 public:
  Cancellation(CancellationServices services, store::CancelRunsCommand command,
               state::OnResponseTo<state::CancelRuns> done)
      : services_(std::move(services)), command_(std::move(command)), done_(std::move(done)) {}

  void start() { services_.propose_miss ? find_backlog() : propose_batch(); }

 private:
  static constexpr int kBacklogAttemptsLimit = 20;
  static constexpr int kDequeueBatchesLimit = 1'000;

  void find_backlog() {
    if (++backlog_attempts_ > kBacklogAttemptsLimit)
      return fail_midway("the job keeps launching its overdue times");
    const auto find = [&store = services_.store, zone = services_.server_zone, uid = command_.uid(),
                       now = model::get_time(command_.dequeue_at())] {
      return runner::plan_backlog_cancellation(store.reader(), uid, zone, now);
    };
    const auto then =
        [self = shared_from_this()](const Result<std::optional<store::MissCommand>>& miss) {
          if (!miss) return self->done_(fail(miss.error()));
          *miss ? self->cancel_backlog(**miss) : self->propose_batch();
        };
    if (!run_on_worker(services_.workers, services_.loop, find, then))
      fail_midway("all worker threads are busy");
  }

  void cancel_backlog(const store::MissCommand& miss) {
    const auto then = [self = shared_from_this(),
                       count = miss.count()](const Result<std::string>& outcome) {
      // The first of the times has been launched in the meantime.
      if (!outcome && outcome.error().code == ErrorCode::Conflict) return self->find_backlog();
      if (!outcome) return self->done_(fail(outcome.error()));
      self->canceled_ += count;
      self->propose_batch();
    };
    services_.propose_miss(miss, then);
  }

  void propose_batch() {
    services_.propose(command_, [self = shared_from_this()](const Result<std::string>& outcome) {
      self->on_batch(outcome);
    });
  }

  void on_batch(const Result<std::string>& outcome) {
    if (!outcome && canceled_ == 0) return done_(fail(outcome.error()));
    // The remaining runs have finished in the meantime.
    if (!outcome && outcome.error().code == ErrorCode::Conflict) return done_(canceled_);
    if (!outcome) return fail_midway(outcome.error().message);
    store::CancelRunsAnswer answer;
    if (!answer.ParseFromString(*outcome)) return fail_midway("the response cannot be decoded");
    canceled_ += answer.count() + answer.dequeued();
    if (answer.is_dequeuing()) return continue_dequeuing();
    command_.clear_dequeue_at();
    // A command always cancels a single run on all of its nodes.
    if (answer.count() < state::kRunsCanceledAtOnce || command_.group() != 0)
      return done_(canceled_);
    command_.set_after_group(answer.next_group());
    command_.until_group() == 0 ? find_remaining() : propose_batch();
  }

  void continue_dequeuing() {
    if (++dequeue_batches_ == kDequeueBatchesLimit) return fail_midway("too many runs are queued");
    // The run index tells the canceled steps apart by their times.
    model::set_time(command_.mutable_dequeue_at(),
                    model::get_time(command_.dequeue_at()) + milliseconds(1));
    propose_batch();
  }

  void find_remaining() {
    const auto find = [&store = services_.store, command = command_] {
      return find_uncanceled_runs(store.reader(), command);
    };
    const auto then = [self = shared_from_this()](const Result<UncanceledRuns>& runs) {
      runs ? self->on_remaining(*runs) : self->fail_midway(runs.error().message);
    };
    if (!run_on_worker(services_.workers, services_.loop, find, then))
      fail_midway("all worker threads are busy");
  }

  void on_remaining(const UncanceledRuns& runs) {
    if (runs.count == 0) return done_(canceled_);
    // Without an end, a job that keeps launching could keep the request going.
    command_.set_until_group(runs.last_group);
    propose_batch();
  }

  // Callers take NotFound and Conflict to mean that nothing ran, and Unavailable that nothing was
  // done, so the cause does not pass on its code.
  void fail_midway(const std::string& cause) {
    done_(
        fail(ErrorCode::OutcomeUnknown,
             fmt::format("canceled {} runs, but could not cancel the rest: {}; repeat the request",
                         canceled_, cause)));
  }

  const CancellationServices services_;
  store::CancelRunsCommand command_;
  const state::OnResponseTo<state::CancelRuns> done_;
  std::uint32_t canceled_ = 0;
  int backlog_attempts_ = 0;
  int dequeue_batches_ = 0;
};

}  // namespace

void cancel_in_batches(CancellationServices services, store::CancelRunsCommand command,
                       state::OnResponseTo<state::CancelRuns> done) {
  DK_ASSERT(command.after_group() == 0 && command.until_group() == 0);
  std::make_shared<Cancellation>(std::move(services), std::move(command), std::move(done))->start();
}

}  // namespace dkron::leader
