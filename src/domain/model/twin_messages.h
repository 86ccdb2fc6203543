// Values whose protobuf messages exist twice, in rows and commands (proto/store.proto) and in calls
// (proto/types): of one shape, so that one function serves both.
#pragma once

#include <memory>
#include <string>

#include "domain/model/execution.h"
#include "domain/model/jobs/job.h"

namespace dkron::model {

// `owner` has an optional field `inputs`.
template <class Owner>
void set_inputs(const RunInputsPtr& inputs, Owner* owner) {
  if (inputs == nullptr) return;
  auto* message = owner->mutable_inputs();
  for (const auto& [name, value] : inputs->env) (*message->mutable_env())[name] = value;
  for (const std::string& argument : inputs->args) message->add_args(argument);
  if (inputs->payload) message->set_payload(*inputs->payload);
}

template <class Owner>
RunInputsPtr get_inputs(const Owner& owner) {
  if (!owner.has_inputs()) return nullptr;
  const auto& message = owner.inputs();
  auto inputs = std::make_shared<RunInputs>();
  inputs->env.insert(message.env().begin(), message.env().end());
  inputs->args.assign(message.args().begin(), message.args().end());
  if (message.has_payload()) inputs->payload = message.payload();
  return inputs;
}

template <class Message>
void set_declared(const DeclaredInputs& declared, Message* message) {
  for (const auto& [name, input] : declared) {
    auto& entry = (*message->mutable_inputs())[name];
    entry.set_is_required(input.is_required);
    if (input.default_value) entry.set_default_value(*input.default_value);
    entry.mutable_options()->Assign(input.options.begin(), input.options.end());
  }
}
template <class Message>
DeclaredInputs get_declared(const Message& message) {
  DeclaredInputs declared;
  for (const auto& [name, entry] : message.inputs()) {
    DeclaredInput& input = declared[name];
    input.is_required = entry.is_required();
    if (entry.has_default_value()) input.default_value = entry.default_value();
    input.options.assign(entry.options().begin(), entry.options().end());
  }
  return declared;
}

// How the process of an attempt ended.
template <class Message>
void set_ending(const Execution& execution, Message* message) {
  if (execution.exit_code) message->set_exit_code(*execution.exit_code);
  message->set_timed_out(execution.timed_out);
}
template <class Message>
void read_ending(const Message& message, Execution* execution) {
  if (message.has_exit_code()) execution->exit_code = message.exit_code();
  execution->timed_out = message.timed_out();
}

template <class Message>
void set_pauses(const RetryPauses& pauses, Message* message) {
  message->set_delay_ns(pauses.delay.count());
  message->set_factor_percent(pauses.factor_percent);
  message->set_max_delay_ns(pauses.max_delay.count());
  message->set_jitter_percent(pauses.jitter_percent);
}
template <class Message>
RetryPauses get_pauses(const Message& message) {
  return {Duration(message.delay_ns()), message.factor_percent(), Duration(message.max_delay_ns()),
          message.jitter_percent()};
}

// What a job says about its runs beside the original's members.
template <class Message>
void set_plan(const Job& job, Message* message) {
  message->set_keep_executions(job.keep_executions);
  if (job.retry_pauses) set_pauses(*job.retry_pauses, message->mutable_retry_pauses());
  message->mutable_retry_on()->Assign(job.retry_on.begin(), job.retry_on.end());
  message->set_retry_node(job.retry_node);
  message->set_max_run_time_ns(job.max_run_time.count());
  message->mutable_notify_on()->Assign(job.notify_on.begin(), job.notify_on.end());
  message->set_late_after_ns(job.late_after.count());
  message->set_too_long_after_ns(job.too_long_after.count());
  message->set_jitter_ns(job.jitter.count());
  message->mutable_only_on()->Assign(job.only_on.begin(), job.only_on.end());
  message->mutable_not_on()->Assign(job.not_on.begin(), job.not_on.end());
  message->set_on_parent(job.on_parent);
  message->mutable_parents()->Assign(job.parents.begin(), job.parents.end());
  message->set_parents_needed(job.parents_needed);
  set_declared(job.inputs, message);
  message->set_concurrency_scope(job.concurrency_scope);
  message->set_concurrency_key(job.concurrency_key);
  message->set_stop_on_failure(job.stop_on_failure);
  message->set_disable_after_failures(job.disable_after_failures);
  message->set_expect_success_within_ns(job.expect_success_within.count());
  message->set_wait_for_node_ns(job.wait_for_node.count());
  if (job.secrets.empty()) return;
  auto* secrets = message->mutable_secrets();
  secrets->mutable_env()->insert(job.secrets.env.begin(), job.secrets.env.end());
  secrets->mutable_config()->insert(job.secrets.config.begin(), job.secrets.config.end());
}
template <class Message>
void read_plan(const Message& message, Job* job) {
  job->keep_executions = message.keep_executions();
  if (message.has_retry_pauses()) job->retry_pauses = get_pauses(message.retry_pauses());
  job->retry_on.assign(message.retry_on().begin(), message.retry_on().end());
  job->retry_node = message.retry_node();
  job->max_run_time = Duration(message.max_run_time_ns());
  job->notify_on.assign(message.notify_on().begin(), message.notify_on().end());
  job->late_after = Duration(message.late_after_ns());
  job->too_long_after = Duration(message.too_long_after_ns());
  job->jitter = Duration(message.jitter_ns());
  job->only_on.assign(message.only_on().begin(), message.only_on().end());
  job->not_on.assign(message.not_on().begin(), message.not_on().end());
  job->on_parent = message.on_parent();
  job->parents.assign(message.parents().begin(), message.parents().end());
  job->parents_needed = message.parents_needed();
  job->inputs = get_declared(message);
  job->concurrency_scope = message.concurrency_scope();
  job->concurrency_key = message.concurrency_key();
  job->stop_on_failure = message.stop_on_failure();
  job->disable_after_failures = message.disable_after_failures();
  job->expect_success_within = Duration(message.expect_success_within_ns());
  job->wait_for_node = Duration(message.wait_for_node_ns());
  const auto& secrets = message.secrets();
  job->secrets = {StringMap(secrets.env().begin(), secrets.env().end()),
                  StringMap(secrets.config().begin(), secrets.config().end())};
}

}  // namespace dkron::model
