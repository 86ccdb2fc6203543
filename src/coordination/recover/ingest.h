// raft/peers.json at the start of a server: found, checked, carried out, put away.
//
// A file that lists this server alone is carried out at once. One with several voters needs them
// all: only one of them can go on with its data, and which one holds the most they find out among
// themselves (agent/survivor_daemon). All calls block on the disk.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "coordination/recover/recovery.h"
#include "lib/base/clock.h"
#include "lib/base/error.h"
#include "lib/base/file.h"

namespace dkron::recover {

// Finishes a recovery that a crash cut off, and carries out a peers.json. Nothing is there to do:
// Ok. The texts of Errors are those of the original where it has the same reason; nothing but
// scratch files has changed then. Whoever holds the lock of the data directory.
Result<void> recover_at_start(const Path& data_directory, const std::string& node_name,
                              const std::string& address, const Clock& clock);

// The other voters that the data of this server knows, and that a peers.json leaves out: none of
// them may be at work. Empty also when file or data cannot be read, which recover_at_start() tells.
std::vector<raft::Server> find_left_out(const Path& data_directory, const std::string& node_name);

// What a valid peers.json with several voters orders; nullopt: there is none, so that
// recover_at_start() has the word. The address is the one that the file gives this server.
// Logs a warning if that is not `advertised_address`.
std::optional<Order> find_common_order(const Path& data_directory, const std::string& node_name,
                                       const std::string& advertised_address);

// Files named peers.json in the places where operators put them by mistake. Empty if there is one
// in the right place.
std::vector<Path> find_misplaced_peers_files(const Path& data_directory);

// The group that it orders is there; the start goes on without it.
void put_away_peers_file(const Path& data_directory);

// The lines of the log behind decide() and finish(); `report` null: this server began empty.
void tell_done(const Order& order, const Report* report, const Path& backup);

}  // namespace dkron::recover
