// The options of a write as metadata of its call; servers of the original ignore them.
//
// The condition is "exists", "absent" or revisions ("12,15"), what a repeatable request needs its
// id and its fingerprint ("7,9"). Pure functions, thread-safe.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/state/control.h"

namespace dkron::rpc {

using MetadataEntries = std::vector<std::pair<std::string, std::string>>;

void add_repeatable(const state::Repeatable& repeatable, MetadataEntries* metadata);
void add_write_options(const state::WriteOptions& options, MetadataEntries* metadata);

state::Repeatable read_repeatable(std::string_view text);
state::WriteOptions read_write_options(std::string_view only_if, std::string_view repeatable,
                                       std::string by, std::string proof);

}  // namespace dkron::rpc
