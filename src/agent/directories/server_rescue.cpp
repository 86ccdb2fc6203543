#include "agent/directories/server_rescue.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <string>
#include <utility>

#include "agent/temporary_data_dir.h"
#include "lib/base/log.h"
#include "lib/base/paths.h"
#include "lib/base/text/numbers.h"

namespace dkron::agent {
namespace {

void warn_of_missing_note(const Error& error) {
  log::warning("agent: Cannot write to rescue-dir, so an empty start would go unnoticed",
               {{"error", error}});
}

}  // namespace

ServerRescue::ServerRescue(Core& core)
    : core_(core), empty_mark_(absolute_path(core.config().data_dir) / "started-empty") {
  const config::Config& config = core.config();
  if (!config.rescue_dir.empty()) {
    directories_.emplace_back(config.rescue_dir, config.data_dir);
  } else if (auto own = open_private_directory(rescue_paths(config))) {
    directories_.emplace_back(own->path, config.data_dir);
    lock_ = std::move(own->lock);
  } else {
    log::warning("agent: Cannot create a directory for rescued data; set rescue-dir",
                 {{"error", own.error()}});
  }
  // In a container, an emptied volume may be the only place that outlasts the process.
  directories_.emplace_back(config.data_dir / "rescue", config.data_dir);
  for (const RescueDirectory& directory : directories_) {
    for (Path& path : directory.snapshots()) snapshots_.push_back(std::move(path));
  }
}

void ServerRescue::check_empty_start() {
  constexpr std::size_t kMarkLimitBytes = 32;
  lost_cluster_ = whole_number<std::uint64_t>(read_file(empty_mark_, kMarkLimitBytes).value_or(""));
  for (const char* name : {"store/db/CURRENT", "raft/metadata1", "raft/metadata2"}) {
    if (path_exists(core_.config().data_dir / name)) return;
  }
  for (const RescueDirectory& directory : directories_) {
    const auto cluster = directory.recorded_cluster();
    if (!cluster) continue;
    lost_cluster_ = cluster;
    if (write_file_durably(empty_mark_, std::to_string(*cluster))) directory.forget_cluster();
  }
}

void ServerRescue::guard(server::Replica& replica) {
  core_.data_watch().add({{"raft/LOCK"},
                          {"raft/metadata1", true},
                          {"identity.json", true},
                          {"store"},
                          {"store/db/CURRENT", true, "store/db.restoring"}});
  core_.set_data_loss_handler([this, &replica](const Error&) { save_and_exit(replica); });
  replica.subscribe_to_entries([this, &replica](const state::Changes& changes, std::uint64_t) {
    if (has_recorded_ && !lost_cluster_) return;
    on_applied(replica, std::ranges::any_of(changes, [](const state::Change& change) {
                 return std::holds_alternative<state::StateReplaced>(change);
               }));
  });
  on_applied(replica, false);

  const cluster::Findings found = findings();
  if (found.empty()) return;
  for (const cluster::Finding& finding : found)
    log::error("agent: This server lost its data earlier", {{"details", finding.text()}});
  deleted_.emplace(core_.loop(), core_.workers(), [mark = empty_mark_, snapshots = snapshots_] {
    std::vector<Path> files = snapshots;
    files.push_back(mark);
    std::erase_if(files, path_exists);
    return files;
  });
}

void ServerRescue::on_applied(const server::Replica& replica, bool is_restored) {
  const std::uint64_t cluster = replica.raft().identity().cluster_id;
  const bool is_back = lost_cluster_ == cluster && replica.raft().applied_index() > 0;
  if (lost_cluster_ && (is_back || is_restored) &&
      core_.workers().try_post([mark = empty_mark_] { ::unlink(mark.c_str()); })) {
    log::info("agent: This server has received data in place of what it lost");
    lost_cluster_.reset();
  }
  if (has_recorded_ || replica.index().size() == 0) return;
  has_recorded_ = core_.workers().try_post([directory = directories_.front(), cluster] {
    if (const auto recorded = directory.record_cluster(cluster); !recorded)
      warn_of_missing_note(recorded.error());
  });
}

cluster::Findings ServerRescue::findings() const {
  const auto remains = [this](const Path& file) {
    return !deleted_ || !std::ranges::contains(deleted_->value(), file);
  };
  const std::string& name = core_.config().node_name;
  cluster::Findings found;
  if (lost_cluster_ && remains(empty_mark_)) {
    found.push_back(cluster::make_finding(
        "started_empty", name,
        fmt::format("{} started with an empty data directory, which had the jobs of cluster {}",
                    name, *lost_cluster_),
        "Mount its volume and restart it, let it rejoin that cluster, or restore a snapshot; see "
        "docs/operations/outage-recovery.md#a-lost-data-directory. If you emptied it on purpose, "
        "delete " +
            empty_mark_.string()));
  }
  for (const Path& snapshot : snapshots_) {
    if (!remains(snapshot)) continue;
    found.push_back(cluster::make_finding(
        "state_rescued", name,
        name + " lost its data directory while it ran, and saved its state to " +
            snapshot.string()));
  }
  return found;
}

void ServerRescue::save_and_exit(server::Replica& replica) const {
  replica.raft().freeze();
  core_.options().service->suspend_watchdog("The data directory is lost; saving the state");
  const auto state = replica.store().snapshot();
  const archive::Meta meta = replica.describe(version());
  const bool has_jobs = replica.index().size() > 0;
  for (const RescueDirectory& directory : directories_) {
    if (meta.cluster_id == 0) break;  // It has never had a state.
    const auto recorded = has_jobs ? directory.record_cluster(meta.cluster_id) : Result<void>();
    if (!recorded) warn_of_missing_note(recorded.error());
    const auto saved = directory.save(*state, meta);
    if (!saved) {
      log::error("agent: Could not save the state", {{"error", saved.error()}});
      continue;
    }
    log::error(
        "agent: Saved the state. If no other server has it, stop this one and use `dkron snapshot "
        "restore --as-new-cluster`",
        {{"file", saved->string()}});
    if (recorded && !directory.is_in_memory()) break;
  }
  log::fatal("agent: Exiting, because the data directory is lost");
  ::_exit(1);
}

}  // namespace dkron::agent
