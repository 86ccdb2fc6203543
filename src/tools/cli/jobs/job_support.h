// What the `dkron job` commands share.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "tools/cli/api_command.h"

namespace dkron::cli {

inline constexpr Option kWhere{
    "where", Type::String, "",
    "Select jobs with a filter of GET /v1/jobs.\n"
    "For example, use owner=ops or metadata[team]=web. Can be repeated."};
Result<std::string> where_query(const Flags& flags);  // "&owner=ops", or empty.
// Lets `enable`, `disable`, `run` or `delete` take a filter instead of names; job_bulk.cpp.
Command with_job_filters(Command command);
// Asks "Type yes to WHAT" on a terminal, and fails without one.
Result<void> confirm_bulk(const std::string& what);

std::string job_path(const std::string& name);
inline constexpr const char* kNoJobName = "expected exactly one job name";
inline constexpr const char* kEmptyJobName = "a job name must not be empty";
Operands one_job_name();
Operands job_names(const char* usage);  // At least one.
// "running", "success", "cancelled", "lost" or "failed".
std::string execution_result(const json::object& execution);
// " (timed out after 30s)", or empty if it has no `cause`.
std::string cause_suffix(const json::object& object);
// Up to `now` while it is running.
std::string execution_duration(const json::object& execution, Instant now);
std::string elapsed_text(const json::object& execution);  // The same, up to the current time.
// Its schedule, or its parents.
std::string job_trigger(const json::object& job);
// Makes the server add a job's troubles. Not for a job whose JSON is printed, saved or edited.
inline constexpr const char* kWithTroubles = "with_troubles=true";
// "failing, overdue", the worst first. Empty if it needs none.
std::string job_attention(const json::object& job);
// "by alice since TIME: REASON", or empty; job_hold.cpp.
std::string hold_summary(const json::object& job);

// "running: 3 of 10 finished ..."; job_backfill.cpp.
std::string backfill_summary(const json::object& backfill);

Result<json::object> object_from(const Result<std::string>& body);
Result<json::array> array_from(const Result<std::string>& body);
// The value of a time flag or argument. A date is that whole day in the job's time zone, and any
// other value is a single instant.
struct TimeSpan {
  Instant first;
  Instant last;
};
Result<TimeSpan> read_job_time(const ApiClient& client, const std::string& job,
                               const std::string& text);
// No response, or one that a failover or a restart causes.
bool is_server_away(const Result<net::FetchResult>& response);
void let_pass(Duration time);

// For dkron job ...: job_list.cpp, job_status.cpp, job_ledger.cpp, job_backfill.cpp, job_logs.cpp
std::vector<Command> job_list_commands();
std::vector<Command> job_status_commands();
std::vector<Command> job_ledger_commands();
std::vector<Command> job_hold_commands();
Command job_backfill_command();
Command job_logs_command();
// Prints the output of the execution at `path` as it arrives, and ends the last line.
Result<void> print_output_until_end(const ApiClient& client, const std::string& path);

// job_live.cpp, job_run.cpp
Result<Reply> run_job(const Flags& flags);
std::span<const Option> run_options();
Result<Reply> replay_run(const Flags& flags);
std::span<const Option> replay_options();
Result<Reply> cancel_runs(const Flags& flags);
std::span<const Option> cancel_options();

// The query parameter for --respect-concurrency, with its "&". Empty without the flag.
std::string concurrency_query(const Flags& flags);

}  // namespace dkron::cli
