#include "coordination/recover/online/online_recovery.h"

#include <utility>

#include "lib/base/assert.h"
#include "lib/base/log.h"

namespace dkron::recover {

OnlineRecovery::OnlineRecovery(Process process, const Role& role)
    : process_(std::move(process)),
      local_({process_.loop, process_.clock, process_.workers, process_.store, process_.inspect,
              role.standing, process_.secret_keys, role.prepare_rejoin,
              std::bind_front(&OnlineRecovery::begin_transition, this)}),
      coordinator_({process_.loop, process_.clock, process_.workers, process_.client, local_,
                    role.standing, role.targets, role.fenced_servers, process_.last_error,
                    process_.secret_keys, role.find_alive}),
      close_timer_(process_.loop.make_timer()) {}

Result<void> OnlineRecovery::begin_transition(Transition transition) {
  DK_ASSERT(!std::holds_alternative<std::monostate>(transition));
  const std::string& name = process_.node_name;
  if (phase_ != Phase::Serving)
    return fail(ErrorCode::Conflict, name + " is already recovering or rejoining");
  const bool is_stopping = process_.is_stopping();
  if (!is_stopping) process_.halt();
  if (const auto* fence = std::get_if<Fence>(&transition)) record(*fence);
  if (const auto* wanted = std::get_if<Reset>(&transition)) record(wanted->fence);
  if (is_stopping) return fail(ErrorCode::Conflict, name + " is shutting down");
  phase_ = Phase::Closing;
  transition_ = std::move(transition);
  // Not on this stack: the request that caused the transition has no response yet.
  close_timer_->start(Duration(0), [this] {
    close_timer_->start(kApiCloseTimeout, [this] { replace_daemon(); });
    process_.close_api([this] { replace_daemon(); });
  });
  return {};
}

void OnlineRecovery::record(const Fence& fence) {
  if (std::exchange(is_fence_recorded_, true)) return;
  if (auto written = process_.write_fence(fence); !written) {
    log::error("recovery: Could not record that this server is fenced; a restart will forget it",
               {{"error", written.error()}});
  }
}

void OnlineRecovery::replace_daemon() {
  DK_ASSERT(phase_ != Phase::Serving);
  // The API may still report that it has closed after the timeout.
  if (std::exchange(phase_, Phase::Replaced) == Phase::Replaced) return;
  close_timer_->cancel();
  process_.replace_daemon(transition_);
}

}  // namespace dkron::recover
