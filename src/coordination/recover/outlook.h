// Outlook: what a survivor's state holds, and the runs that start when it is recovered.
//
// The lost servers may have launched the same runs without the survivor learning of it. Those runs
// then wait for consent, so a plan lists them before the operator confirms.
#pragma once

#include <boost/json/fwd.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/runner/due_jobs.h"
#include "core/state/secrets/secret_rows.h"
#include "lib/base/error.h"
#include "lib/base/time.h"
#include "storage/raft/node.h"
#include "storage/store/store.h"

namespace dkron::recover {

// Of each list of jobs.
inline constexpr std::size_t kOutlookJobsLimit = 1'000;
// From the confirmation of a plan until the scheduler starts.
inline constexpr Duration kRecoveryTime = seconds(10);
// A plan does not promise a run that would leave the operator less time than this to confirm.
// Otherwise, every plan of a busy cluster would be outdated before it is read.
inline constexpr Duration kShortestValidity = seconds(20);
// Schedules are followed this far ahead.
inline constexpr Duration kLongestValidity = hours(1);

struct Outlook {
  bool is_known = false;  // False if the state could not be read, or the report is an older one.
  std::vector<runner::DueJob> due_jobs{};  // Those that will run come first.
  std::uint64_t due_total = 0;
  std::map<std::string, std::vector<std::string>> busy_jobs{};  // With unfinished runs, by server.
  // By due job: if the scheduler starts later than this, the job may get fewer runs.
  std::map<std::string, Instant> deadlines{};
  using Pending = runner::PendingRun;
  std::vector<Pending> pending{};
  std::uint64_t pending_total = 0;
  struct Backfill {
    std::string job;
    std::uint64_t remaining = 0;  // Times that it has not launched.
    std::uint64_t total = 0;
  };
  std::vector<Backfill> backfills{};  // That the recovery cancels.
  std::uint64_t backfills_total = 0;
  struct EndangeredDeadline {
    std::string job;
    Instant finish_by;
    std::string cause;
  };
  std::vector<EndangeredDeadline> endangered{};  // The earliest come first.
  std::uint64_t endangered_total = 0;
  Instant read_at{};  // Zero if it comes from a report.
  bool is_paused = false;
  std::map<std::string, std::uint64_t> objects{};  // How many, by state::RowKind::json_name.
  state::SecretsByKey secrets{};

  // Set if another region may have been scheduling. None of the due jobs runs then.
  struct Takeover {
    std::string from;
    std::string to;
    Instant synced_at;                   // Later changes may be missing.
    std::vector<std::string> running{};  // Jobs with unfinished runs.
    bool skips_steps = false;            // Those that are to follow in unfinished pipeline runs.
  };
  std::optional<Takeover> takeover{};

  // From cluster version 12, work that a lost server could have run does not start.
  bool derives_doubt = false;
  std::vector<Pending> steps{};  // That follow a due job or an unfinished run.
  std::map<std::string, std::set<std::string>> hosts{};  // The servers that can run each job.
  Instant stopped_at{};                                  // See Plan.
};

// Blocks on the disk.
Result<Outlook> read_outlook(const store::Reader& state, const std::vector<raft::Server>& servers,
                             Instant now);

Result<void> read_takeover(const store::Reader& state, const std::string& survivor,
                           Outlook* outlook, bool is_fenced = false);

// outlook_doubt.cpp. The first completes an outlook that has its due jobs and its pending runs.
Result<void> read_hosts(const store::Reader& state, const std::vector<raft::Server>& servers,
                        Outlook* outlook);
// Marks what the lost servers may have started by `until`. A plan promises no such run.
void mark_doubt(const std::vector<raft::Server>& lost, Instant until, Outlook* outlook);

boost::json::value to_value(const Outlook& outlook);
// Null gives an outlook that is not known.
Result<Outlook> parse_outlook(const boost::json::value& value);

// The last moment to confirm a plan that is made `now`; zero if none of its promises can expire.
Instant valid_until(const Outlook& outlook, Instant now);
// Conflict if that moment has passed.
Result<void> check_not_outdated(Instant valid_until, Instant now);

// "calendars: 0, jobs: 3, ...". Empty if it is not known.
std::string describe_objects(const Outlook& outlook);
// For the operator. `lost` are the servers that the recovery excludes.
std::string describe(const Outlook& outlook, const std::vector<raft::Server>& lost, Instant now);

}  // namespace dkron::recover
