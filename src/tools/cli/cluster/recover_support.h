// What the commands of `dkron recover` share.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "coordination/recover/apply.h"
#include "coordination/recover/backup/backup_source.h"
#include "coordination/recover/inspect.h"
#include "coordination/recover/plan.h"
#include "tools/cli/api_command.h"

namespace dkron::cli {

inline constexpr Option kDataDir{
    "data-dir", Type::String, "",
    "Data directory of the server.\n"
    "Defaults to the data-dir setting in the environment or the configuration file."};
inline constexpr Option kRecoverPaused{
    "paused", Type::Bool, "",
    "Start with the scheduler paused, until `dkron scheduler resume`.\n"
    "This is the default when a standby region takes over."};
inline constexpr Option kIgnoreBackup{"ignore-backup", Type::Bool, "",
                                      "Take no newer changes from the continuous backup"};

inline constexpr Option kStoppedAt{
    "stopped-at", Type::String, "",
    "Time at which the lost servers stopped. Later work then follows each job's missed-run policy\n"
    "instead of being owed as \"may have run\". Defaults to the time of the recovery."};

// Zero without the flag.
Result<Instant> read_stop_time(const Flags& flags);
// Asks on the terminal. Zero if the operator does not know.
Instant ask_stop_time();

inline std::optional<bool> paused_flag(const Flags& flags) {
  return flags.has("paused") ? std::optional(flags.is_on("paused")) : std::nullopt;
}

// From --data-dir, else as `dkron agent` with the same --config would have it.
Result<Path> data_directory(const Flags& flags);

// The report on this machine's own server also lists its secrets keys.
Result<recover::Inspection> report_on(const Path& data_directory, const Flags& flags,
                                      recover::BackupSource* backup = nullptr);
// `where` is a report (a file), a data directory, or the API address of a server that runs.
Result<recover::Inspection> read_report(const std::string& where, const Flags& flags);

// Errors of recover/ speak of data, not of the command line, so no usage belongs behind them.
std::unexpected<Error> failed(Error error);

std::string describe(const recover::Inspection& found);
// What became of this server, and what to do next.
std::string describe(const recover::Applied& applied, const recover::Plan& plan);

// The same as data.
json::object applied_json(const recover::Applied& applied);

Result<Reply> plan_recovery(const Flags& flags);
Result<Reply> apply_recovery(const Flags& flags);
// The three steps with questions, on a terminal.
Result<Reply> guide_recovery(const Flags& flags);
// With --api-addr: plans and applies a recovery of running servers.
Result<Reply> recover_online(const Flags& flags);
// `diff`, `forget`, `merge` and `rejoin`.
std::vector<Command> fenced_server_commands();

// Asks on the terminal until the answer is clear. At the end of the input it is no.
bool says_yes(const std::string& question);
// Polls /health/ready. The error has the server's last reason for not being ready.
Result<std::string> wait_for_leader(const ApiClient& client, bool accepts_witness = false);

// Conflict: a server that the plan calls lost answers at its address, so the group may be at work.
// A server of `overruled_epoch`, which fenced the survivors, is expected to respond.
Result<void> check_lost(const recover::Plan& plan, std::uint64_t overruled_epoch,
                        const Flags& flags);
// As root: this process becomes the owner of the data directory, since the service could not use
// what root makes there.
Result<void> become_owner(const Path& data_directory);

std::span<const Option> recover_options();
std::span<const Option> plan_options();
std::span<const Option> apply_options();

}  // namespace dkron::cli
