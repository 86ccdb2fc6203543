// The `dkron snapshot` commands that read a continuous backup.
#pragma once

#include <boost/json.hpp>
#include <string>
#include <vector>

#include "core/archive/continuous/replay.h"
#include "core/archive/verify.h"
#include "tools/cli/api_command.h"

namespace dkron::cli {

inline constexpr Option kTimeline{
    "timeline", Type::String, "",
    "Timeline of the continuous backup, as `dkron snapshot list` shows it"};
inline constexpr Option kUntilMoment{
    "until", Type::String, "",
    "Last moment to include: an index, a time, a date, or an age such as 15m"};

// The value of the flag --since or --until.
Result<archive::Moment> read_backup_moment(const Flags& flags, const std::string& name,
                                           archive::Moment otherwise = {});

Command snapshot_build_command();
Command snapshot_log_command();

// As archive::select_timelines(), but waits until a recovery or a copy of the last few seconds has
// shown whether the cluster that it came from is still running.
Result<std::vector<archive::Timeline>> select_settled_timelines(archive::Repository& repository,
                                                                const std::string& name);
Result<archive::Contents> save_backup_moment(archive::Repository& repository,
                                             const archive::Timeline& timeline,
                                             const archive::Moment& moment, const Path& file);

// Returns a table of the ranges and gaps, or nothing, and adds one object for each timeline.
Result<std::string> list_continuous_backup(const std::string& location,
                                           boost::json::array* objects);
// Whether the name stands for a directory or prefix rather than for a snapshot file.
bool is_backup_location(const std::string& name);
// Replays the backup, and writes its latest state to `file` if that is not empty. Returns the
// valid ranges.
Result<json::array> verify_continuous_backup(const Flags& flags, const Path& file);

}  // namespace dkron::cli
