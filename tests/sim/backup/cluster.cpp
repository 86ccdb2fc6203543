#include "backup/cluster.h"

#include <fstream>

#include "domain/model/rows.h"
#include "lib/base/try.h"
#include "random_job.h"

namespace dkron::sim {
namespace {

constexpr std::size_t kBackupFileLimitBytes = std::size_t{16} << 20U;

}  // namespace

Result<void> WatchedRepository::maybe_fail() {
  if (!happens(world_.random, world_.failure_permille)) return {};
  return fail(ErrorCode::Unavailable, "the store is unreachable");
}

Result<std::vector<std::string>> WatchedRepository::list(const std::string& folder,
                                                         const std::string& from) {
  DK_TRY(maybe_fail());
  return Repository::list(folder, from);
}

// A request can fail after the file was stored, and may then be repeated with the same bytes.
Result<void> WatchedRepository::put(const std::string& name, std::string bytes) {
  DK_TRY(maybe_fail());
  const Path path = path_of(name);
  if (read_file(path, kBackupFileLimitBytes).value_or(bytes) != bytes ||
      world_.authors.try_emplace(name, cluster_).first->second != cluster_)
    fail_simulation(cluster_ + " replaced " + name);
  std::filesystem::create_directories(path.parent_path());
  std::ofstream(path, std::ios::binary) << bytes;
  return maybe_fail();
}

Result<void> WatchedRepository::put_file(const std::string& name, const Path& file) {
  return put(name, must(read_file(file, kBackupFileLimitBytes)));
}

Result<void> WatchedRepository::remove(const std::string& name) {
  DK_TRY(maybe_fail());
  note_deletion(name);
  return Repository::remove(name);
}

void WatchedRepository::note_deletion(const std::string& name) {
  if (const std::string& author = world_.authors.at(name); author != cluster_)
    fail_simulation(cluster_ + " deleted " + name + ", which " + author + " wrote");
  ++world_.deletions;
}

BackedUpCluster::BackedUpCluster(BackupWorld& world, Settings settings,
                                 const InstantReplica::Rows& rows)
    : world_(world), settings_(std::move(settings)), replica_(rows) {
  if (settings_.id.epoch != 0) {
    store::RecordRecoveryCommand command;
    command.mutable_recovery()->set_epoch(settings_.id.epoch);
    command.mutable_recovery()->set_kept_index(replica_.machine().applied_index());
    model::set_time(command.mutable_recovery()->mutable_at(), world.clock.wall());
    replica_.apply(state::make_command(state::Kind::RecordRecovery, command), 1U << 20U);
  }
  elect(true);
  tick();
}

archive::TenureKeeper::Services BackedUpCluster::tenure_services() {
  return {loop_,
          world_.clock,
          world_.random,
          [this] {
            store::RecordTenureCommand command;
            command.mutable_tenure()->set_node("server");
            command.mutable_tenure()->set_is_copy(settings_.knows_it_is_a_copy);
            return command;
          },
          [this](const raft::Command& command, const raft::ProposeCallback& done) {
            done(std::vector{replica_.apply(command, 1 + world_.random.below(2))});
          },
          [this](std::uint64_t tenure) {
            const Path& location = world_.directory->path();
            leader_ = std::make_unique<archive::ChainKeeper>(
                archive::BackupSettings{location, location / "staging", settings_.retention},
                archive::BackupSource{lease_, entries_, world_.clock},
                archive::WriterId{settings_.id, tenure});
          }};
}

void BackedUpCluster::elect(bool is_restart) {
  deposed_ = is_restart ? nullptr : std::move(leader_);
  if (is_restart)
    replica_.machine().set_tap(std::bind_front(&archive::EntryBuffer::add, &entries_));
  tenure_.start();
}

void BackedUpCluster::edit_job() {
  const Instant now = world_.clock.wall();
  const model::Job job = random_job(
      world_.random, {world_.random.below(6), settings_.name, now, state::kMaxClusterVersion});
  if (!job.pool.empty()) {
    store::Pool pool;
    pool.set_name(job.pool);
    pool.set_max_running(1);
    replica_.apply(state::make_command(state::Kind::SetPool, pool));
  }
  store::SetJobCommand command;
  *command.mutable_definition() = model::to_definition(job);
  model::set_time(command.mutable_now(), now);
  if (const auto schedule = model::parse_schedule(job, TimeZone()); schedule && !job.is_child()) {
    if (const Instant next = model::next_activation(job, *schedule, now); !next.is_zero())
      model::set_time(command.mutable_next(), next);
  }
  replica_.apply(state::make_command(state::Kind::SetJob, command));
  store::HoldJobCommand hold;
  hold.set_name(job.name);
  model::set_time(hold.mutable_now(), now);
  if (happens(world_.random, 200)) model::set_time(hold.mutable_hold()->mutable_since(), now);
  replica_.apply(state::make_command(state::Kind::HoldJob, hold));
}

void BackedUpCluster::tick() {
  loop_.post_after(seconds(5), [this] { tick(); });
  for (archive::ChainKeeper* keeper : {leader_.get(), deposed_.get()}) {
    if (keeper == nullptr) continue;
    keeper->upload(repository_);
    if (keeper->needs_maintenance()) keeper->maintain(repository_);
  }
  if (happens(world_.random, 500)) deposed_.reset();
  if (leader_->take_need_for_entry()) tenure_.commit_entry([] {});
  if (settings_.keep > 0 && ++ticks_ % 6 == 0) tenure_.commit_entry([this] { save_snapshot(); });
}

archive::SnapshotInventory BackedUpCluster::inventory() {
  return {world_.snapshots, settings_.id.cluster_id, must(lease_.read(state::Lineage::read))};
}

void BackedUpCluster::save_snapshot() {
  archive::Meta meta;
  meta.cluster_id = settings_.id.cluster_id;
  meta.index = replica_.machine().applied_index();
  meta.time = world_.clock.wall();
  meta.tenure = must(lease_.read(state::Lineage::read)).current().id();
  const std::string name = settings_.name + " snapshot " + std::to_string(meta.index);
  world_.authors[name] = settings_.name;
  world_.snapshots.push_back({{name, meta.time}, meta});
  for (const archive::SnapshotFile& file : inventory().expired(settings_.keep, name, meta.time)) {
    repository_.note_deletion(file.path);
    std::erase_if(world_.snapshots, [&file](const auto& stored) { return stored.file == file; });
  }
}

}  // namespace dkron::sim
