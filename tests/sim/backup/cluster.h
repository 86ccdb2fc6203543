// BackedUpCluster: a cluster whose leaders write a continuous backup and automatic snapshots.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "backup/replica.h"
#include "core/archive/continuous/chain_keeper.h"
#include "core/archive/snapshot_inventory.h"
#include "core/archive/tenure_keeper.h"
#include "lib/base/scratch.h"
#include "sim_time.h"

namespace dkron::sim {

// What all clusters of a simulation share.
struct BackupWorld {
  explicit BackupWorld(std::uint64_t seed) : random(seed) {}

  SeededRandom random;
  SimTime time;
  SimClock clock{time};
  std::unique_ptr<Scratch> directory = must(Scratch::make());
  std::vector<archive::StoredSnapshot> snapshots;  // These are not written to disk.
  std::map<std::string, std::string> authors;      // The cluster that wrote each file.
  std::uint64_t failure_permille = 0;              // Of the requests to the store.
  std::size_t deletions = 0;
};

// One cluster's view of the location. It injects failures, and checks each write and deletion.
class WatchedRepository final : public archive::Repository {
 public:
  WatchedRepository(BackupWorld& world, std::string cluster)
      : Repository(world.directory->path()), world_(world), cluster_(std::move(cluster)) {}

  Result<std::vector<std::string>> list(const std::string& folder,
                                        const std::string& from) override;
  Result<void> put(const std::string& name, std::string bytes) override;
  Result<void> put_file(const std::string& name, const Path& file) override;
  Result<void> remove(const std::string& name) override;
  void note_deletion(const std::string& name);

 private:
  Result<void> maybe_fail();

  BackupWorld& world_;
  const std::string cluster_;
};

class BackedUpCluster {
 public:
  struct Settings {
    std::string name;
    archive::TimelineId id;
    bool knows_it_is_a_copy = false;
    Duration retention;
    std::size_t keep = 0;
  };
  BackedUpCluster(BackupWorld& world, Settings settings, const InstantReplica::Rows& rows);

  // The leader before it may take a while to notice. A restart also loses the buffered entries.
  void elect(bool is_restart);
  void edit_job();

  InstantReplica& replica() { return replica_; }
  archive::ChainKeeper& leader() { return *leader_; }
  archive::SnapshotInventory inventory();

 private:
  archive::TenureKeeper::Services tenure_services();
  void tick();
  void save_snapshot();

  BackupWorld& world_;
  const Settings settings_;
  SimLoop loop_{world_.time};
  InstantReplica replica_;
  archive::StoreLease lease_{replica_.store()};
  archive::EntryBuffer entries_{world_.clock};
  WatchedRepository repository_{world_, settings_.name};
  archive::TenureKeeper tenure_{tenure_services()};
  std::unique_ptr<archive::ChainKeeper> leader_;
  std::unique_ptr<archive::ChainKeeper> deposed_;
  int ticks_ = 0;
};

}  // namespace dkron::sim
