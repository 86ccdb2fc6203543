#include "agent/recovery/online_recovery.h"

#include <utility>

#include "lib/base/log.h"

namespace dkron::agent {

OnlineRecovery::OnlineRecovery(Services services)
    : services_(std::move(services)),
      local_({services_.core.loop(), system_clock(),
              [this]() -> Workers& { return services_.core.request_workers(); }, services_.store,
              services_.core.config().data_dir, services_.standing, services_.way_to_rejoin,
              std::bind_front(&OnlineRecovery::begin_transition, this)}),
      coordinator_({services_.core.loop(), system_clock(),
                    [this]() -> Workers& { return services_.core.request_workers(); },
                    services_.core.client(), local_, services_.standing, services_.targets,
                    services_.fenced_servers, services_.core.options().transition_error}),
      close_timer_(services_.core.loop().make_timer()) {}

Result<void> OnlineRecovery::begin_transition(recover::Transition transition) {
  const std::string& name = services_.core.config().node_name;
  if (transition_) return fail(ErrorCode::Conflict, name + " is already recovering or rejoining");
  const bool is_stopping = services_.is_stopping();
  if (!is_stopping) services_.halt();
  if (const auto* fence = std::get_if<recover::Fence>(&transition)) record(*fence);
  if (const auto* reset = std::get_if<recover::Reset>(&transition)) record(reset->fence);
  if (is_stopping) return fail(ErrorCode::Conflict, name + " is shutting down");
  transition_ = std::move(transition);
  services_.core.own_runs().refuse_new();
  // Not on this stack: the request that caused the transition has no response yet.
  close_timer_->start(Duration(0), [this] {
    close_timer_->start(kApiCloseTimeout, [this] { replace_daemon(); });
    services_.close_api([this] { replace_daemon(); });
  });
  return {};
}

void OnlineRecovery::record(const recover::Fence& fence) {
  if (std::exchange(is_fence_recorded_, true)) return;
  if (auto written = recover::write_fence(services_.core.config().data_dir, fence); !written) {
    log::error("recovery: Could not record that this server is fenced; a restart will forget it",
               {{"error", written.error()}});
  }
}

void OnlineRecovery::replace_daemon() {
  close_timer_->cancel();
  services_.core.stop_network();
  services_.core.options().on_replaced(*transition_);
}

}  // namespace dkron::agent
