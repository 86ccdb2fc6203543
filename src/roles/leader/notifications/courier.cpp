#include "roles/leader/notifications/courier.h"

#include <utility>
#include <vector>

#include "core/state/commands.h"
#include "core/state/features.h"
#include "core/state/outbox/outbox.h"
#include "domain/model/rows.h"
#include "lib/base/log.h"
#include "lib/base/run_on_worker.h"

namespace dkron::leader {
namespace {

constexpr Duration kCourierBatchDelay = milliseconds(10);
constexpr Duration kCourierPoll = milliseconds(500);
constexpr Duration kCourierIdlePoll = minutes(10);
// The summary waits for the outbox to drain, but no longer than this.
constexpr Duration kOverflowSummaryDelay = hours(1);

}  // namespace

struct Courier::Stored {
  state::ClusterVersion version = 0;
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
  DK_ASSIGN(const auto cluster, read_message<store::ClusterState>(reader, store::keys::kCluster));
  stored.version = state::cluster_version_of(cluster);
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
  term_ = std::make_shared<Term>();
  term_->timer = services_.loop.make_timer();
  read();
}

void Courier::on_settings_changed() {
  if (term_ == nullptr) return;
  term_->queue.hurry(services_.clock.wall());
  wake_after(Duration(0));
}

void Courier::on_change(const state::OutboxChanged& change) {
  if (term_ == nullptr) return;
  term_->unread.insert(change.id);
  wake_after(Duration(0));
}

void Courier::on_change(const state::ClusterVersionRaised&) {
  if (term_ == nullptr) return;
  term_->must_read = true;
  wake_after(Duration(0));
}

void Courier::wake_after(Duration delay) {
  const Duration at = services_.clock.steady() + delay;
  if (term_->is_busy || (term_->wakes_at && *term_->wakes_at <= at)) return;
  term_->wakes_at = at;
  term_->timer->start(delay, [this] {
    term_->wakes_at.reset();
    term_->must_read || !term_->unread.empty() ? read() : advance();
  });
}

void Courier::read() {
  std::set<std::uint64_t> ids;
  while (!term_->unread.empty() && std::ssize(ids) < state::kNotificationsPerCommand)
    ids.insert(term_->unread.extract(term_->unread.begin()));
  const auto work = [&reader = services_.store.reader(), router = transport_.router(), ids,
                     reads_all = !term_->is_loaded] {
    return read_stored(reader, router, ids, reads_all);
  };
  const auto then = [this, term = std::weak_ptr(term_), ids](Result<Stored> stored) {
    if (term.expired()) return;
    term_->is_busy = false;
    if (stored) return take(std::move(*stored));
    log::warning("notifier: Could not read the queue of notifications",
                 {{"error", stored.error()}});
    term_->must_read = true;
    term_->unread.insert(ids.begin(), ids.end());
    wake_after(kCourierPoll);
  };
  term_->is_busy = true;
  term_->must_read = false;
  if (!run_on_worker(services_.workers, services_.loop, work, then))
    then(fail(ErrorCode::Overloaded, "all worker threads are busy"));
}

void Courier::take(Stored stored) {
  Term& term = *term_;
  const Instant now = services_.clock.wall();
  for (store::Notification& row : stored.rows)
    term.queue.adopt(std::move(row), now, transport_.digest_window());
  for (const std::uint64_t id : stored.missing) term.queue.forget(id);
  if (!std::exchange(term.is_loaded, true)) {
    term.queue.inherit(stored.failing);
    term.queue.hurry(now);
    term.dropped = stored.overflow.total();
  }
  term.is_supported = stored.version >= state::kOutboxVersion;
  term.has_destinations = stored.outbox.has_destinations();
  term.failing = stored.failing.SerializeAsString();
  lost_.add(static_cast<double>(stored.overflow.total() -
                                std::exchange(term.dropped, stored.overflow.total())));
  if (stored.overflow.unreported() > 0 && !term.overflow_since) {
    log::error("notifier: The queue of notifications is full; dropping the oldest");
    term.overflow_since = services_.clock.steady();
  }
  advance();
}

void Courier::advance() {
  Term& term = *term_;
  const Instant now = services_.clock.wall();
  term.queue.trim(now);
  send_due();
  store::UpdateOutboxCommand command = term.queue.begin_update();
  if (auto failing = term.queue.failing(); failing.SerializeAsString() != term.failing)
    *command.mutable_failing() = std::move(failing);
  if (term.overflow_since && term.unread.empty() &&
      (term.queue.has_room() ||
       services_.clock.steady() - *term.overflow_since >= kOverflowSummaryDelay))
    model::set_time(command.mutable_report_overflow_at(), now);
  const bool has_changes =
      command.ByteSizeLong() > 0 || term.has_destinations != transport_.has_destinations();
  command.set_has_destinations(transport_.has_destinations());
  if (term.is_supported && has_changes) return commit(std::move(command));
  if (term.must_read || !term.unread.empty()) return wake_after(Duration(0));
  if (term.queue.size() > 0) wake_after(term.queue.has_pending() ? kCourierPoll : kCourierIdlePoll);
}

void Courier::send_due(std::optional<std::uint64_t> destination) {
  for (const OutgoingMessage& message :
       term_->queue.take_due(services_.clock.wall(), destination)) {
    transport_.send(message, [this, term = std::weak_ptr(term_),
                              message](const DeliveryResult& result) {
      if (term.expired()) return;
      lost_.add(static_cast<double>(term_->queue.finish(message, result, services_.clock.wall())));
      send_due(message.delivery.destination());
      wake_after(Duration(0));
    });
  }
}

void Courier::commit(store::UpdateOutboxCommand command) {
  term_->is_busy = true;
  raft::Command proposal = state::make_command(state::Kind::UpdateOutbox, command);
  services_.propose(
      {std::move(proposal)},
      [this, term = std::weak_ptr(term_), command = std::move(command)](const auto& outcomes) {
        if (term.expired()) return;
        term_->is_busy = false;
        term_->must_read = true;
        term_->queue.end_update(command, outcomes.has_value());
        if (outcomes && command.has_report_overflow_at()) term_->overflow_since.reset();
        wake_after(outcomes ? kCourierBatchDelay : kCourierPoll);
      },
      false);
}

}  // namespace dkron::leader
