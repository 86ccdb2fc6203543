#include "coordination/rpc/dispatch/dispatch_messages.h"

#include <memory>
#include <string>

#include "coordination/rpc/status.h"
#include "domain/model/twin_messages.h"
#include "domain/model/wire.h"
#include "lib/base/error_detail.h"

namespace dkron::rpc {

void set_run_request(const RunRequest& request, ::types::v1::AgentRunRequest* message) {
  model::to_wire(request.job, message->mutable_job());
  model::to_wire(request.execution, message->mutable_execution());
  if (request.launch) {
    auto* launch = message->mutable_launch();
    launch->set_uid(request.launch->uid);
    launch->set_required_version(request.launch->required_version);
    launch->set_fence(request.launch->fence);
    model::set_origin(request.launch->origin, launch);
    if (!request.launch->start_by.is_zero())
      launch->set_start_by_ns(request.launch->start_by.unix_nanos());
    launch->set_cluster_id(request.launch->cluster_id);
    launch->set_journal(request.launch->journal);
    launch->set_recovery_epoch(request.launch->recovery_epoch);
    model::set_inputs(request.launch->inputs, launch);
    const model::RunSecrets& secrets = request.launch->secrets;
    launch->mutable_secret_values()->insert(secrets.values.begin(), secrets.values.end());
    launch->set_secrets_error(secrets.error);
    if (!request.launch->scheduled_at.is_zero())
      model::set_wire_time(launch->mutable_scheduled_at(), request.launch->scheduled_at);
    if (const auto& pipeline = request.launch->pipeline) {
      auto* sent = launch->mutable_pipeline();
      sent->set_has_children(pipeline->has_children);
      model::set_wire_time(sent->mutable_scheduled_at(), pipeline->scheduled_at);
      sent->mutable_values()->insert(pipeline->values.begin(), pipeline->values.end());
      for (const std::string& name : pipeline->fallback_inputs) sent->add_fallback_inputs(name);
    }
  }
}

Result<RunRequest> read_run_request(const ::types::v1::AgentRunRequest& message) {
  if (!message.has_job()) return fail(ErrorCode::InvalidArgument, "the job is missing");
  if (!message.has_execution()) return fail(ErrorCode::InvalidArgument, "the execution is missing");
  RunRequest request{model::from_wire(message.job()), model::from_wire(message.execution()), {}};
  if (message.has_launch()) {
    const ::types::v1::Launch& launch = message.launch();
    request.launch = Launch{launch.uid(),
                            launch.fence(),
                            model::get_wire_time(launch.scheduled_at()),
                            launch.cluster_id(),
                            launch.journal(),
                            launch.recovery_epoch(),
                            model::get_inputs(launch),
                            launch.required_version()};
    request.launch->secrets = {
        model::StringMap(launch.secret_values().begin(), launch.secret_values().end()),
        launch.secrets_error()};
    request.launch->origin = model::get_origin(launch);
    if (launch.start_by_ns() != 0)
      request.launch->start_by = Instant::from_unix_nanos(launch.start_by_ns());
    if (launch.has_pipeline()) {
      const auto& sent = launch.pipeline();
      const auto& fallbacks = sent.fallback_inputs();
      request.launch->pipeline = std::make_shared<const model::PipelineContext>(
          model::PipelineContext{.has_children = sent.has_children(),
                                 .scheduled_at = model::get_wire_time(sent.scheduled_at()),
                                 .values = {sent.values().begin(), sent.values().end()},
                                 .fallback_inputs = {fallbacks.begin(), fallbacks.end()}});
    }
  }
  return request;
}

void set_status(const Result<void>& status, v1::DispatchStatus* message) {
  if (status) return;
  message->set_error_code(std::string(to_string(status.error().code)));
  message->set_error_text(status.error().message);
  message->set_error_detail(std::string(to_string(status.error().detail)));
}

Result<void> read_status(const v1::DispatchStatus& message) {
  if (message.error_code().empty()) return {};
  return fail(parse_error_code(message.error_code()), message.error_text(),
              read_error_detail(message.error_detail(), message.error_text()));
}

}  // namespace dkron::rpc
