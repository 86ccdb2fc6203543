#include "world/processes.h"

namespace dkron::sim::world {

Workload::Fate Processes::on_start(const executor::RunContext& context, ProcessValues* values) {
  const Job& job = history_.job(context.job_name);
  const std::size_t number = history_.processes.size();
  values->name = value_name(job, context.node_name);
  values->value = std::to_string(number);
  values->failure_code = 1;
  Process process{.job = job.name,
                  .work = {context.scheduled_at, job.root},
                  .node = context.node_name,
                  .run = context.group,
                  .attempt = context.attempt,
                  .started = now_(),
                  .received = {values->received.begin(), values->received.end()},
                  .produced = {{values->name, values->value}}};
  // Before cluster version 12, a step has only DKRON_PIPELINE_SCHEDULED_AT.
  if (process.work.time.is_zero() && context.pipeline != nullptr)
    process.work.time = context.pipeline->scheduled_at;
  // A step gets the root's input as a value.
  if (const auto order = process.received.extract(kOrderInput)) process.work.order = order.mapped();
  if (job.is_root() && context.inputs != nullptr && context.inputs->env.contains(kOrderInput))
    process.work.order = context.inputs->env.at(kOrderInput);
  if (process.work.order == kNoOrder) process.work.order.clear();
  history_.processes.push_back(std::move(process));
  ++running_;

  Duration length = any_duration(random_, milliseconds(20), seconds(happens(random_, 150) ? 4 : 1));
  if (happens(random_, slow_permille)) length = any_duration(random_, seconds(20), seconds(50));
  return {length, !happens(random_, failing_permille) && now_() >= broken_until[job.name], number};
}

void Processes::on_end(std::size_t number, std::optional<bool> success) {
  Process& process = history_.processes.at(number);
  DK_ASSERT(process.end == Process::End::None);
  process.ended = last_end_ = now_();
  process.end = !success   ? Process::End::PowerCut
                : *success ? Process::End::Success
                           : Process::End::Failure;
  --running_;
}

Duration Processes::idle_time() const {
  return running_ > 0 ? Duration(0) : now_() - last_end_;
}

}  // namespace dkron::sim::world
