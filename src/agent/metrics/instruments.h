// Instruments: the metrics of a server under the names of spec metrics 2, 3 and 12, in one place.
//
// Counted on the leader only and once per event, from the Changes of the log. Main loop's thread,
// except that text() of the Metrics may run anywhere.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "agent/metrics/raft_instruments.h"
#include "core/runner/services.h"
#include "core/state/changes.h"
#include "lib/telemetry/metrics.h"
#include "storage/raft/node.h"

namespace dkron::agent {

// The gauges that a fenced server has too.
telemetry::Gauge has_leader_gauge(telemetry::Metrics& metrics);
telemetry::Gauge failure_tolerance_gauge(telemetry::Metrics& metrics);
telemetry::Gauge fenced_gauge(telemetry::Metrics& metrics);

class Instruments {
 public:
  Instruments(telemetry::Metrics& metrics, const std::string& version);

  runner::Counters runner_counters() const { return runner_; }

  // As the leader sees them.
  void on_change(const state::AttemptFinished& change);
  void on_change(const state::InstantsSkipped& change);
  void scheduler_started() { scheduler_starts_.add(); }
  // Of raft on this server. `done` is the callback of a proposal, and comes back measured.
  raft::ProposeCallback measured_proposal(raft::ProposeCallback done) const;
  void on_role(raft::Status::Role role);
  raft::Observer& raft() { return raft_; }
  // Of this node: its run journal cannot be written, or can again.
  void on_journal_stall(bool stalled);

  // Gauges of the moment.
  struct Moment {
    raft::Status raft;
    bool is_leader = false;
    std::optional<std::size_t> jobs{};  // Unknown while they are loading.
    std::size_t running = 0;
    std::size_t waiting = 0;
    std::size_t held_back = 0;
    std::uint64_t cluster_version = 0;
    std::size_t failure_tolerance = 0;
    bool is_scheduler_paused = false;
  };
  void show(const Moment& moment) const;

 private:
  telemetry::Metrics& metrics_;
  RaftInstruments raft_;
  runner::Counters runner_;
  telemetry::Counter scheduler_starts_;
  telemetry::CounterFamily skipped_;
  telemetry::Counter lost_;
  telemetry::Counter journal_stalls_;
  telemetry::Gauge journal_stalled_;
  telemetry::Histogram lag_;
  telemetry::Histogram duration_;
  telemetry::Gauge is_leader_;
  telemetry::Gauge last_index_;
  telemetry::Gauge commit_index_;
  telemetry::Gauge applied_index_;
  telemetry::Counter proposals_;
  telemetry::Timer commit_time_;
  telemetry::Timer last_contact_;
  raft::Status::Role role_ = raft::Status::Role::Unavailable;
  telemetry::Gauge peers_;
  telemetry::Gauge voters_;
  telemetry::Gauge term_;
  telemetry::Gauge log_bytes_;
  telemetry::Gauge running_;
  telemetry::Gauge waiting_;
  telemetry::Gauge held_back_;
  telemetry::Gauge cluster_version_;
  telemetry::Gauge has_leader_;
  telemetry::Gauge failure_tolerance_;
  telemetry::Gauge scheduler_paused_;
};

}  // namespace dkron::agent
