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

// How the process of an attempt ended.
template <class Message>
void set_ending(const Execution& execution, Message* message) {
  if (execution.exit_code) message->set_exit_code(*execution.exit_code);
  message->set_timed_out(execution.timed_out);
  message->set_http_status(execution.http_status);
}
template <class Message>
void read_ending(const Message& message, Execution* execution) {
  if (message.has_exit_code()) execution->exit_code = message.exit_code();
  execution->timed_out = message.timed_out();
  execution->http_status = message.http_status();
}

template <class Message>
RetryPauses get_pauses(const Message& message) {
  return {Duration(message.delay_ns()), message.factor_percent(), Duration(message.max_delay_ns()),
          message.jitter_percent()};
}

}  // namespace dkron::model
