#include "roles/server/replica.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "core/state/cluster/regions.h"
#include "core/state/command_table.h"
#include "core/state/views.h"
#include "domain/model/rows.h"
#include "lib/base/error_detail.h"
#include "lib/base/log.h"
#include "lib/base/log_batch.h"
#include "lib/base/try.h"
#include "storage/store/rebuild.h"

namespace dkron::server {
namespace {

void log_pause(const store::SchedulerPause& pause) {
  log::warning("scheduler: Paused; no scheduled runs start until `dkron scheduler resume`",
               {{"since", model::get_time(pause.since())}, {"by", pause.by()}});
}

// A tenure comes first, so that the backup of an upgraded copy never claims the conversion for the
// cluster that it was copied from.
bool may_precede_floor(const raft::Command& command) {
  const auto kind = static_cast<state::Kind>(command.kind);
  return kind == state::Kind::RecordTenure || kind == state::Kind::SetClusterVersion;
}

}  // namespace

Replica::Replica(TaskLoop& loop, std::function<void(Error)> on_fatal)
    : loop_(loop), on_fatal_(std::move(on_fatal)) {}

Replica::~Replica() {
  close();
}

Result<std::unique_ptr<Replica>> Replica::open(TaskLoop& loop, const Path& store_directory,
                                               raft::Options raft, const state::Machine::Tap& tap) {
  const auto log_end = std::make_shared<std::optional<std::uint64_t>>();
  raft.on_state_ahead = [log_end](std::uint64_t last_index) { *log_end = last_index; };
  auto replica = open_as_is(loop, store_directory, raft, tap);
  if (!replica && *log_end) {
    log::warning(
        "store: Rebuilding the store, which is ahead of the Raft log, probably because the disk "
        "was full. The leader will send the remaining entries again. Delete the old database once "
        "this server is ready and has all jobs",
        {{"last_log_index", **log_end},
         {"old_database", store::aside_database_path(store_directory).string()}});
    DK_TRY(store::set_database_aside(store_directory));
    replica = open_as_is(loop, store_directory, std::move(raft), tap);
    if (!replica) store::put_database_back(store_directory);
  }
  return replica;
}

Result<std::unique_ptr<Replica>> Replica::open_as_is(TaskLoop& loop, const Path& store_directory,
                                                     raft::Options raft,
                                                     const state::Machine::Tap& tap) {
  std::unique_ptr<Replica> replica(new Replica(loop, raft.on_fatal));
  DK_TRY(replica->open_parts(store_directory, std::move(raft), tap));
  return replica;
}

// Raft replays the log while it opens. Those changes wait in the loop's queue, and applying them to
// an index that already has them is harmless.
Result<void> Replica::open_parts(const Path& store_directory, raft::Options raft,
                                 const state::Machine::Tap& tap) {
  DK_ASSIGN(auto store, store::Store::open(store_directory));
  store_ = std::move(store);

  const std::weak_ptr<Replica*> weak = self_;
  raft.post = loop_.poster();
  DK_ASSIGN(auto machine,
            state::Machine::open(*store_, [weak, post = raft.post](state::Changes changes,
                                                                   std::uint64_t index) {
              post([weak, index, changes = std::make_shared<state::Changes>(std::move(changes))] {
                if (const auto self = weak.lock()) (*self)->on_applied(*changes, index);
              });
            }));
  machine_ = std::move(machine);
  machine_->set_tap(tap);

  raft.on_change = [weak] {
    if (const auto self = weak.lock()) (*self)->on_raft_change();
  };
  // The role may change before anybody has subscribed.
  loop_.post(raft.on_change);
  DK_ASSIGN(auto node, raft::Node::open(std::move(raft), *machine_));
  raft_ = std::move(node);
  loader_.emplace(state::JobLoader::Services{
      loop_, *store_, index_,
      [this](Task load) { loading_thread_ = std::jthread(std::move(load)); },
      [this](const state::JobChanged& job) {
        for (const OnJob& subscriber : job_subscribers_) subscriber(job);
      },
      on_fatal_});
  DK_TRY(loader_->start(system_clock().wall()));
  return load();
}

Result<void> Replica::load() {
  store_->size_cache_for(index_.size());
  DK_ASSIGN(const auto cluster, state::read_cluster(store_->reader()));
  is_paused_ = cluster.paused();
  cluster_version_ = state::cluster_version_of(cluster);
  DK_ASSIGN(const auto pause, state::read_scheduler_pause(store_->reader()));
  is_scheduler_paused_ = pause.has_value();
  if (is_scheduler_paused_) log_pause(*pause);
  DK_ASSIGN(const auto drained, state::read_drained_nodes(store_->reader()));
  set_drained_nodes(drained);
  DK_ASSIGN(const auto regions, state::read_regions(store_->reader()));
  set_regions(regions);
  return {};
}

void Replica::watch_drained_nodes(OnDrained on_drained) {
  on_drained_ = std::move(on_drained);
  on_drained_(drained_nodes_);
}

void Replica::set_drained_nodes(const store::DrainedNodes& nodes) {
  std::set<std::string> before = std::exchange(drained_nodes_, {});
  for (const store::DrainedNode& node : nodes.list()) {
    drained_nodes_.insert(node.name());
    if (before.erase(node.name()) == 0)
      log::info("scheduler: Node is drained", {{"target_node", node.name()}, {"by", node.by()}});
  }
  for (const std::string& name : before)
    log::info("scheduler: Node is no longer drained", {{"target_node", name}});
  if (on_drained_) on_drained_(drained_nodes_);
}

void Replica::watch_regions(OnRegions on_regions) {
  on_regions_ = std::move(on_regions);
  on_regions_(regions_);
}

void Replica::set_regions(const store::Regions& regions) {
  if (regions.active() != regions_.active())
    log::info("region: A region is active", {{"region", regions.active()}});
  regions_ = regions;
  if (on_regions_) on_regions_(regions_);
}

void Replica::close() {
  if (store_ != nullptr) store_->stop_waiting();
  if (raft_ != nullptr) raft_->close();
}

void Replica::subscribe(Stage stage, OnChange on_change) {
  (stage == Stage::BeforeIndex ? before_index_ : after_index_).push_back(std::move(on_change));
}

void Replica::subscribe_to_entries(OnEntry on_entry) {
  entry_subscribers_.push_back(std::move(on_entry));
}

void Replica::subscribe_to_loaded_jobs(OnJob on_job) {
  job_subscribers_.push_back(std::move(on_job));
}

void Replica::subscribe_to_raft(Task on_change) {
  raft_subscribers_.push_back(std::move(on_change));
}

void Replica::propose(std::vector<raft::Command> commands, raft::ProposeCallback done,
                      bool may_linger) {
  if (auto allowed = check_proposal(commands); !allowed) {
    loop_.post([done = std::move(done), error = allowed.error()] { done(fail(error)); });
    return;
  }
  raft_->propose(std::move(commands), std::move(done), may_linger);
}

Result<void> Replica::check_proposal(const std::vector<raft::Command>& commands) const {
  // The proposal would wait for the disk without a time limit, and the caller would not know why.
  if (store_->is_out_of_space()) return fail(ErrorCode::Overloaded, "the disk is full");
  if (cluster_version_ == state::kMaxClusterVersion) return {};
  for (const raft::Command& command : commands) {
    if (cluster_version_ < state::kOldestLiveVersion && !may_precede_floor(command))
      return fail(ErrorCode::Unavailable, "the leader is raising the cluster version; try again");
    const state::Requirement needed = state::requirement_of(command);
    if (needed.is_met_at(cluster_version_)) continue;
    return fail(ErrorCode::Conflict,
                needed.feature + " requires cluster version " + std::to_string(needed.version) +
                    "; upgrade all servers",
                ErrorDetail::ClusterVersionTooLow);
  }
  return {};
}

archive::Meta Replica::describe(std::string_view program_version) const {
  const raft::Status status = raft_->status();
  archive::Meta meta;
  meta.version = program_version;
  meta.cluster_id = raft_->identity().cluster_id;
  meta.term = status.term;
  meta.servers = status.configuration;
  meta.time = system_clock().wall();
  return meta;
}

void Replica::on_applied(const state::Changes& changes, std::uint64_t index) {
  const log::LineBatch lines;
  for (const state::Change& change : changes) {
    for (const OnChange& subscriber : before_index_) subscriber(change);
    update(change);
    for (const OnChange& subscriber : after_index_) subscriber(change);
  }
  for (const OnEntry& subscriber : entry_subscribers_) subscriber(changes, index);
  store_->size_cache_for(index_.size());
}

void Replica::update(const state::Change& change) {
  if (const auto* changed = std::get_if<state::JobChanged>(&change)) {
    index_.apply(*changed);
  } else if (const auto* deleted = std::get_if<state::JobDeleted>(&change)) {
    index_.apply(*deleted);
  } else if (const auto* pause = std::get_if<state::PauseChanged>(&change)) {
    is_paused_ = pause->paused;
    log::info(is_paused_ ? "agent: New job submissions paused"
                         : "agent: New job submissions resumed");
  } else if (const auto* scheduler = std::get_if<state::SchedulerChanged>(&change)) {
    is_scheduler_paused_ = scheduler->state.has_pause();
    if (is_scheduler_paused_) {
      log_pause(scheduler->state.pause());
    } else {
      log::info("scheduler: Resumed");
    }
  } else if (const auto* drain = std::get_if<state::DrainChanged>(&change)) {
    set_drained_nodes(drain->nodes);
  } else if (const auto* regions = std::get_if<state::RegionsChanged>(&change)) {
    set_regions(regions->regions);
  } else if (const auto* raised = std::get_if<state::ClusterVersionRaised>(&change)) {
    cluster_version_ = std::max(cluster_version_, raised->version);
    log::info("dkron: Raised the cluster version", {{"cluster_version", raised->version}});
  } else if (std::holds_alternative<state::StateReplaced>(change)) {
    log::info("dkron: Replaced the state with a snapshot");
    const auto loaded = loader_->reload().and_then([this] { return load(); });
    if (!loaded) on_fatal_(loaded.error());
  }
}

void Replica::on_raft_change() {
  if (raft_ != nullptr) index_.set_behind(raft_->status().is_behind);
  for (const Task& subscriber : raft_subscribers_) subscriber();
}

}  // namespace dkron::server
