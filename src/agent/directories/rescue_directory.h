// RescueDirectory: what a server keeps in case its data directory is lost. That is a record of the
// cluster that the directory held, and the state that was saved after a loss.
//
// The files are named after the data directory's path, so servers can share one directory. All
// methods block, and are thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/archive/archive.h"
#include "domain/config/config.h"
#include "lib/base/file.h"

namespace dkron::agent {

// rescue-dir, or else the defaults in the order of preference.
std::vector<Path> rescue_paths(const config::Config& config);

class RescueDirectory {
 public:
  // It is created when the first file is written.
  RescueDirectory(const Path& directory, const Path& data_directory);

  std::optional<std::uint64_t> recorded_cluster() const;
  Result<void> record_cluster(std::uint64_t cluster_id) const;
  void forget_cluster() const;

  // Keeps one snapshot of each cluster: the one with the highest index.
  Result<Path> save(const store::Reader& state, const archive::Meta& meta) const;
  std::vector<Path> snapshots() const;
  // Whether its files end with a reboot or with the container.
  bool is_in_memory() const;

 private:
  Path file(const std::string& suffix) const { return directory_ / (prefix_ + suffix); }

  Path directory_;
  std::string prefix_;
};

}  // namespace dkron::agent
