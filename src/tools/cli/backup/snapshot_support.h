// What the `dkron snapshot` commands share.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>

#include "core/archive/meta.h"
#include "core/archive/verify.h"
#include "tools/cli/api_command.h"

namespace dkron::cli {

Command snapshot_subcommand(std::string name, std::string summary, std::string description,
                            std::span<const Option> options,
                            std::function<Result<Reply>(const Flags&)> run);

std::string to_seconds_text(Instant time);

// Fetches the state of the cluster into `file`, which is replaced only by a snapshot that was read
// again to its end.
Result<archive::Contents> save_snapshot(const ApiClient& client, const Path& file, bool is_stale);

// The same with what the data directory of a stopped server holds. `*problem`: what could not be
// read, so that the last changes may be missing; empty: nothing.
Result<archive::Contents> save_state_of(const Path& data_directory, const Path& file,
                                        std::string* problem);

// The same with a state that is at hand.
Result<archive::Contents> save_rows(const store::Reader& rows, std::uint64_t cluster_id,
                                    Instant time, const Path& file);

// "index 42, 3 jobs, 10 executions, 1234 bytes".
std::string summary_of(const archive::Contents& contents);

// The same as data.
json::object snapshot_summary_json(const std::string& name, const archive::Contents& contents);

// snapshot_restore.cpp
Result<Reply> restore_snapshot(const Flags& flags);
std::span<const Option> restore_options();

}  // namespace dkron::cli
