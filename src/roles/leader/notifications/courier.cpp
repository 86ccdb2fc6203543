#include "roles/leader/notifications/courier.h"

#include <utility>
#include <vector>

#include "core/state/commands.h"
#include "core/state/features.h"
#include "core/state/outbox/outbox.h"
#include "core/state/secrets/secret_rows.h"
#include "domain/model/rows.h"
#include "lib/base/log.h"

namespace dkron::leader {
namespace {

constexpr Duration kCourierBatchDelay = milliseconds(10);
constexpr Duration kCourierPoll = milliseconds(500);
constexpr Duration kCourierIdlePoll = minutes(10);
// The summary waits for the outbox to drain, but no longer than this.
constexpr Duration kOverflowSummaryDelay = hours(1);

}  // namespace

struct Courier::Stored {
  store::Outbox outbox;
  store::OutboxOverflow overflow;
  store::FailingDestinations failing;
  std::vector<store::Notification> rows;
  std::vector<std::uint64_t> missing;
};

Result<Courier::Stored> Courier::read_stored(const store::Reader& reader,
                                             const Transport::Router& router,
                                             const std::set<std::uint64_t>& ids, bool reads_all) {
  using state::read_message;
  Stored stored;
  DK_ASSIGN(stored.outbox, read_message<store::Outbox>(reader, state::kOutboxKey));
  DK_ASSIGN(stored.overflow, read_message<store::OutboxOverflow>(reader, state::kOverflowKey));
  DK_ASSIGN(stored.failing,
            read_message<store::FailingDestinations>(reader, state::kFailingDestinationsKey));
  if (reads_all) {
    DK_ASSIGN(stored.rows, state::list_notifications(reader));
  }
  for (const std::uint64_t id : ids) {
    DK_ASSIGN(auto row,
              state::find_message<store::Notification>(reader, state::notification_key(id)));
    row ? stored.rows.push_back(std::move(*row)) : stored.missing.push_back(id);
  }
  for (store::Notification& row : stored.rows) {
    if (!row.has_created_at()) DK_TRY(router(reader, &row));
  }
  return stored;
}

void Courier::start() {
  term_.begin();
  progress_ = std::make_unique<Progress>();
  read();
}

void Courier::stop() {
  term_.end();
  progress_.reset();
}

void Courier::on_settings_changed() {
  if (!term_.is_active()) return;
  progress_->queue.hurry(services_.clock.wall());
  wake_after(Duration(0));
}

void Courier::on_change(const state::OutboxChanged& change) {
  if (!term_.is_active()) return;
  progress_->unread.insert(change.id);
  wake_after(Duration(0));
}

void Courier::on_change(const state::SecretChanged& change) {
  if (state::is_destination_secret(change.name)) on_settings_changed();
}

void Courier::wake_after(Duration delay) {
  const Duration at = services_.clock.steady() + delay;
  if (progress_->is_busy || (progress_->wakes_at && *progress_->wakes_at <= at)) return;
  progress_->wakes_at = at;
  term_.after(delay, [this] {
    progress_->wakes_at.reset();
    progress_->must_read || !progress_->unread.empty() ? read() : advance();
  });
}

void Courier::read() {
  std::set<std::uint64_t> ids;
  while (!progress_->unread.empty() && std::ssize(ids) < state::kNotificationsPerCommand)
    ids.insert(progress_->unread.extract(progress_->unread.begin()));
  const auto work = [&reader = services_.store.reader(), router = transport_.router(), ids,
                     reads_all = !progress_->is_loaded] {
    return read_stored(reader, router, ids, reads_all);
  };
  const auto then = [this, ids](Result<Stored> stored) {
    progress_->is_busy = false;
    if (stored) return take(std::move(*stored));
    log::warning("notifier: Could not read the queue of notifications",
                 {{"error", stored.error()}});
    progress_->must_read = true;
    progress_->unread.insert(ids.begin(), ids.end());
    wake_after(kCourierPoll);
  };
  progress_->is_busy = true;
  progress_->must_read = false;
  if (!term_.read(work, then)) then(fail(ErrorCode::Overloaded, "all worker threads are busy"));
}

void Courier::take(Stored stored) {
  Progress& progress = *progress_;
  const Instant now = services_.clock.wall();
  for (store::Notification& row : stored.rows)
    progress.queue.adopt(std::move(row), now, transport_.digest_window());
  for (const std::uint64_t id : stored.missing) progress.queue.forget(id);
  if (!std::exchange(progress.is_loaded, true)) {
    progress.queue.inherit(stored.failing);
    progress.queue.hurry(now);
    progress.dropped = stored.overflow.total();
  }
  progress.has_destinations = stored.outbox.has_destinations();
  progress.failing = stored.failing.SerializeAsString();
  lost_.add(static_cast<double>(stored.overflow.total() -
                                std::exchange(progress.dropped, stored.overflow.total())));
  if (stored.overflow.unreported() > 0 && !progress.overflow_since) {
    log::error("notifier: The queue of notifications is full; dropping the oldest");
    progress.overflow_since = services_.clock.steady();
  }
  advance();
}

void Courier::advance() {
  Progress& progress = *progress_;
  const Instant now = services_.clock.wall();
  progress.queue.trim(now);
  send_due();
  store::UpdateOutboxCommand command = progress.queue.begin_update();
  if (auto failing = progress.queue.failing(); failing.SerializeAsString() != progress.failing)
    *command.mutable_failing() = std::move(failing);
  if (progress.overflow_since && progress.unread.empty() &&
      (progress.queue.has_room() ||
       services_.clock.steady() - *progress.overflow_since >= kOverflowSummaryDelay))
    model::set_time(command.mutable_report_overflow_at(), now);
  const bool has_changes =
      command.ByteSizeLong() > 0 || progress.has_destinations != transport_.has_destinations();
  command.set_has_destinations(transport_.has_destinations());
  if (has_changes) return commit(std::move(command));
  if (progress.must_read || !progress.unread.empty()) return wake_after(Duration(0));
  if (progress.queue.size() > 0)
    wake_after(progress.queue.has_pending() ? kCourierPoll : kCourierIdlePoll);
}

void Courier::send_due(std::optional<std::uint64_t> destination) {
  for (const OutgoingMessage& message :
       progress_->queue.take_due(services_.clock.wall(), destination)) {
    transport_.send(message, term_.guard([this, message](const DeliveryResult& result) {
      lost_.add(
          static_cast<double>(progress_->queue.finish(message, result, services_.clock.wall())));
      send_due(message.delivery.destination());
      wake_after(Duration(0));
    }));
  }
}

void Courier::commit(store::UpdateOutboxCommand command) {
  progress_->is_busy = true;
  raft::Command proposal = state::make_command(state::Kind::UpdateOutbox, command);
  term_.propose({std::move(proposal)}, [this, command = std::move(command)](const auto& outcomes) {
    progress_->is_busy = false;
    progress_->must_read = true;
    progress_->queue.end_update(command, outcomes.has_value());
    if (outcomes && command.has_report_overflow_at()) progress_->overflow_since.reset();
    wake_after(outcomes ? kCourierBatchDelay : kCourierPoll);
  });
}

}  // namespace dkron::leader
