// Courier: the leader's duty that delivers the outbox. It reads new rows into a DeliveryQueue,
// hands due messages to the Transport, and commits the results.
//
// Reads and commits take turns, so a read never returns a row that this leader has already erased.
// Main loop's thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "core/runner/engine/term.h"
#include "core/runner/services.h"
#include "roles/leader/notifications/delivery_queue.h"

namespace dkron::leader {

class Courier {
 public:
  // `lost` counts the deliveries that are given up or dropped.
  Courier(const runner::Services& services, Transport& transport, telemetry::Counter lost)
      : services_(services), transport_(transport), lost_(lost) {}

  void start();
  void stop();
  void on_settings_changed();
  void on_change(const state::OutboxChanged& change);
  void on_change(const state::SecretChanged& change);
  void on_change(const state::StateReplaced&) { on_settings_changed(); }

 private:
  struct Stored;
  struct Progress {
    DeliveryQueue queue{kOutboxPolicy};
    std::optional<Duration> wakes_at;
    std::set<std::uint64_t> unread;
    bool is_loaded = false;
    bool is_busy = false;  // With a read or a commit.
    bool must_read = true;
    // As committed.
    bool has_destinations = false;
    std::string failing;
    std::uint64_t dropped = 0;
    std::optional<Duration> overflow_since;  // Set while a summary is owed.
  };

  static Result<Stored> read_stored(const store::Reader& reader, const Transport::Router& router,
                                    const std::set<std::uint64_t>& ids, bool reads_all);
  void wake_after(Duration delay);
  void read();
  void take(Stored stored);
  void advance();
  void send_due(std::optional<std::uint64_t> destination = {});
  void commit(store::UpdateOutboxCommand command);

  const runner::Services& services_;
  Transport& transport_;
  const telemetry::Counter lost_;
  runner::Term term_{services_};
  std::unique_ptr<Progress> progress_;  // Null between terms.
};

}  // namespace dkron::leader
