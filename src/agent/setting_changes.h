// What an upgrade from 1.3.0 changes for one node, for `dkron upgrade check`.
//
// It applies the rules of a start, but changes nothing, so the node may be running. Blocks.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "domain/config/config.h"
#include "domain/config/setting_change.h"
#include "lib/base/error.h"

namespace dkron::agent {

struct NodeChanges {
  std::string node_name;
  std::optional<std::vector<std::string>> allowed_executors;  // Nullopt allows all.
  std::vector<config::SettingChange> settings;
};

// `sources` are the node's: at least its file, as the flag "config". If its data directory is not
// on this machine, the node is taken to have run with these settings. Fails if they are invalid.
Result<NodeChanges> find_setting_changes(const config::Sources& sources);

}  // namespace dkron::agent
