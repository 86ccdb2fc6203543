#include "coordination/recover/apply.h"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "core/state/index/due_index.h"
#include "core/state/views.h"
#include "lib/base/host_name.h"
#include "lib/base/try.h"
#include "storage/raft/identity.h"
#include "storage/store/offline.h"

namespace dkron::recover {
namespace {

std::unexpected<Error> conflict(std::string text) {
  return fail(ErrorCode::Conflict, std::move(text));
}

struct Expected {
  std::string digest;
  std::uint64_t recovery_epoch = 0;
};

// What the plan knows of this server.
Result<Expected> expected_of(const Plan& plan, const std::string& node) {
  if (node == plan.chosen.node) return Expected{plan.chosen.digest, plan.recovery_epoch};
  const auto other = std::find_if(plan.others.begin(), plan.others.end(),
                                  [&node](const Plan::Other& o) { return o.node == node; });
  if (other != plan.others.end()) return Expected{other->digest, other->recovery_epoch};
  return fail(ErrorCode::InvalidArgument, "the plan does not include server \"" + node +
                                              "\", which may have newer data than the others. "
                                              "Create a new plan that includes its report");
}

Result<void> check_unchanged(const Plan& plan, const Inspection& found) {
  if (found.cluster_id == 0)
    return conflict("this server is already empty and needs no reset. Start it");
  if (found.cluster_id != plan.cluster_id) {
    return conflict("this data directory belongs to cluster " + std::to_string(found.cluster_id) +
                    ", but the plan is for cluster " + std::to_string(plan.cluster_id));
  }
  auto expected = expected_of(plan, found.node_name);
  if (!expected) return fail(expected.error());
  if (found.recovery_epoch != expected->recovery_epoch || found.digest != expected->digest) {
    return conflict("the data directory of " + found.node_name +
                    " has changed since the plan was created, or the plan was already applied. "
                    "Inspect the server again and create a new plan");
  }
  return {};
}

std::vector<raft::Server> peers_of(const Plan& plan) {
  return {{raft::server_id(plan.chosen.node), plan.chosen.node, plan.chosen.address, true}};
}

Result<void> count_state(const Path& data, Applied* applied) {
  auto state = store::open_offline(prepared_state(data) / "db");
  if (!state) return fail(state.error());
  auto jobs = state::count_jobs(**state);
  if (!jobs) return fail(jobs.error());
  auto work = state::list_open_work(**state);
  if (!work) return fail(work.error());
  applied->jobs = *jobs;
  applied->open_runs = work->groups.size();
  return {};
}

Result<void> prepare_to_lead(const Plan& plan, const Path& data, const ApplyOptions& options,
                             const Clock& clock, Applied* applied) {
  if (!options.is_paused.value_or(false)) {
    DK_TRY(check_not_outdated(plan.valid_until, clock.wall()));
    applied->start_by = plan.valid_until;
  }
  Order order;
  order.data_directory = data;
  order.node_name = plan.chosen.node;
  order.address = options.address.empty() ? plan.chosen.address : options.address;
  order.way = "plan " + plan.id;
  order.by = options.by;
  order.is_paused = options.is_paused;
  order.stopped_at = plan.stopped_at;
  order.peers = peers_of(plan);
  order.despite_losses = true;  // The plan tells of them, or is not made.
  if (const BackupReport& backup = plan.continuous_backup; backup.is_newer()) {
    order.backup_location = backup.location;
    order.backup_end = {backup.last_index, backup.history};
  } else if (plan.chosen.kept_index < plan.chosen.last_index) {
    order.up_to = plan.chosen.kept_index;
  }
  auto report = prepare(order, clock);
  if (!report) return fail(report.error());
  applied->state = std::move(*report);
  return count_state(data, applied);
}

}  // namespace

Result<Applied> apply(const Plan& plan, const Path& data, const ApplyOptions& options,
                      const Clock& clock) {
  std::error_code error;
  if (!std::filesystem::is_directory(data, error)) {
    return fail(ErrorCode::NotFound, "directory " + data.string() + " does not exist");
  }
  auto lock = lock_file(data / "LOCK");
  if (!lock) {
    return fail(lock.error().code, "stop the server first: " + lock.error().message);
  }
  if (is_decided(data) && options.is_trial) {
    return conflict(
        "an earlier recovery was interrupted. To complete it, start the server or run this command "
        "without --dry-run. Nothing was changed");
  }
  if (is_decided(data)) {
    auto backup = finish(data);
    if (!backup) return fail(backup.error());
    return conflict(
        "an earlier, interrupted recovery was completed instead (the previous files are in " +
        backup->string() + "). Start the server");
  }
  auto found = inspect(data);
  if (!found) return fail(found.error());
  if (auto checked = check_unchanged(plan, *found); !checked) return fail(checked.error());
  Applied applied;
  applied.leads = found->node_name == plan.chosen.node;
  if (options.is_paused.value_or(false) && !applied.leads) {
    return fail(ErrorCode::InvalidArgument, "--paused has an effect only on " + plan.chosen.node +
                                                ", the server that the plan chose");
  }
  // If the server is fenced, the plan undoes the recovery that fenced it.
  const JoinTarget target{{}, plan.cluster_id, found->fenced_by == 0 ? 0 : found->fenced_by + 1};
  auto prepared = applied.leads ? prepare_to_lead(plan, data, options, clock, &applied)
                                : prepare_empty(data, target);
  if (!prepared || options.is_trial) {
    auto removed = give_up(data);
    if (!prepared) return fail(prepared.error());
    if (!removed) return fail(removed.error());
    return applied;
  }
  if (auto decided = decide(data); !decided) return fail(decided.error());
  auto backup = finish(data);
  if (!backup) return fail(backup.error());
  applied.backup = std::move(*backup);
  return applied;
}

std::string operator_name() {
  const char* name = std::getenv("SUDO_USER");
  if (name == nullptr) {
    const passwd* entry = ::getpwuid(::getuid());
    name = entry == nullptr ? "unknown" : entry->pw_name;
  }
  const std::string host = host_name();
  return host.empty() ? name : std::string(name) + "@" + host;
}

}  // namespace dkron::recover
