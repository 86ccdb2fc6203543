// Timings: how long a node's work takes, under the names that the reference's dashboards know (spec
// metrics 2). Cheap to copy; any thread.
#pragma once

#include <utility>

#include "lib/base/clock.h"
#include "lib/telemetry/metrics.h"

namespace dkron::telemetry {

struct Timings {
  explicit Timings(telemetry::Metrics& metrics);

  // The leader.
  telemetry::Timer barrier;
  telemetry::Timer reconcile;         // A look at all members.
  telemetry::Timer reconcile_member;  // After news of one.
  telemetry::Timer establish;         // From winning leadership to the first launch.
  telemetry::Timer revoke;
  telemetry::Timer remote_run;  // A run, as the leader saw it.
  // From the end of a snapshot that a client has sent until it is the state of the cluster.
  telemetry::Counter restores;
  telemetry::Timer restore;
  // Calls that a server answers, whether they came by gRPC or HTTP.
  telemetry::Timer set_job;
  telemetry::Timer delete_job;
  telemetry::Timer delete_executions;
  telemetry::Timer get_job;
  telemetry::Timer execution_done;
  telemetry::Timer set_execution;
  telemetry::Timer active_executions;
  // Every node.
  telemetry::Timer deliver;  // A result, until it is committed.
  telemetry::Timer own_run;
};

// `done`, and `timer` sees how long it took from now on.
template <class Callback>
auto timed(const telemetry::Timer& timer, Callback done) {
  return [timer, done = std::move(done), since = system_clock().steady()](auto&&... answer) {
    timer.observe(system_clock().steady() - since);
    done(std::forward<decltype(answer)>(answer)...);
  };
}

}  // namespace dkron::telemetry
