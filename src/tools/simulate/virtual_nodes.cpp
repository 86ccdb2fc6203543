#include "tools/simulate/virtual_nodes.h"

#include "domain/model/run_limit.h"

namespace dkron::simulate {

VirtualNodes::VirtualNodes(TaskLoop& loop, const Clock& clock, Callbacks callbacks)
    : loop_(loop), clock_(clock), callbacks_(std::move(callbacks)) {}

void VirtualNodes::find_leader() {
  has_leader_ = true;
  for (const auto& [uid, execution] : std::exchange(undelivered_, {}))
    callbacks_.deliver_result(uid, execution);
}

std::vector<state::RunTarget> VirtualNodes::select(const model::Job&,
                                                   const std::optional<model::StringMap>&) {
  return {{"virtual"}};
}

void VirtualNodes::dispatch(const state::AttemptOpened& attempt) {
  const model::RunKey key{attempt.job->uid, attempt.group, attempt.attempt};
  const auto [entry, is_new] = runs_.try_emplace(key);
  if (!is_new) return;
  Run& run = entry->second;
  run.execution.node_name = attempt.node;
  run.execution.group = attempt.group;
  run.execution.attempt = attempt.attempt;
  run.execution.started_at = clock_.wall();
  Duration duration = callbacks_.on_start(key.uid);
  if (const Duration limit = attempt.job->max_run_time;
      limit > Duration(0) && duration - kLimitGrace > limit) {
    duration = limit + kLimitGrace;
    run.execution.canceled_by = model::name_run_limit(limit);
  }
  run.timer = loop_.make_timer();
  run.timer->start(duration, [this, key] { end(key); });
}

void VirtualNodes::cancel(const state::CancelOrdered& order) {
  const model::RunKey key{order.uid, order.group, order.attempt};
  const auto run = runs_.find(key);
  if (run == runs_.end()) return;
  run->second.execution.canceled_by = order.by;
  end(key);
}

void VirtualNodes::end(const model::RunKey& key) {
  model::Execution execution = std::move(runs_.extract(key).mapped().execution);
  execution.finished_at = clock_.wall();
  execution.success = execution.canceled_by.empty();
  callbacks_.on_end(key.uid, execution);
  if (has_leader_) return callbacks_.deliver_result(key.uid, execution);
  undelivered_.emplace_back(key.uid, std::move(execution));
}

}  // namespace dkron::simulate
