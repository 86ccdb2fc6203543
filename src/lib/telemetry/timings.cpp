#include "lib/telemetry/timings.h"

namespace dkron::telemetry {

Timings::Timings(telemetry::Metrics& metrics)
    : barrier(metrics.timer("dkron.dkron.leader.barrier")),
      reconcile(metrics.timer("dkron.dkron.leader.reconcile")),
      reconcile_member(metrics.timer("dkron.dkron.leader.reconcileMember")),
      establish(metrics.timer("dkron.dkron.leader.establish_leadership")),
      revoke(metrics.timer("dkron.dkron.leader.revoke_leadership")),
      remote_run(metrics.timer("dkron.grpc_client.agent_run")),
      restores(metrics.counter("dkron.raft.restore")),
      restore(metrics.timer("dkron.raft.restoreUserSnapshot")),
      set_job(metrics.timer("dkron.grpc.set_job")),
      delete_job(metrics.timer("dkron.grpc.delete_job")),
      delete_executions(metrics.timer("dkron.grpc.delete_executions")),
      get_job(metrics.timer("dkron.grpc.get_job")),
      execution_done(metrics.timer("dkron.grpc.execution_done")),
      set_execution(metrics.timer("dkron.grpc.set_execution")),
      active_executions(metrics.timer("dkron.grpc.agent_run")),
      deliver(metrics.timer("dkron.grpc.call_execution_done")),
      own_run(metrics.timer("dkron.grpc_agent.agent_run")) {}

}  // namespace dkron::telemetry
