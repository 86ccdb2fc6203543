// Outlook: the runs that start when a cluster is recovered from a survivor's state.
//
// The lost servers may have launched the same runs without the survivor learning of it, so a plan
// lists them before the operator confirms.
#pragma once

#include <boost/json/fwd.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/runner/due_jobs.h"
#include "lib/base/error.h"
#include "lib/base/time.h"
#include "storage/raft/node.h"
#include "storage/store/store.h"

namespace dkron::recover {

// Of each list of jobs.
inline constexpr std::size_t kOutlookJobsLimit = 1'000;

struct Outlook {
  bool is_known = false;  // False if the state could not be read, or the report is an older one.
  std::vector<runner::DueJob> due_jobs{};  // Those that will run come first.
  std::uint64_t due_total = 0;
  std::map<std::string, std::vector<std::string>> busy_jobs{};  // With unfinished runs, by server.
};

// Reads every job, and so blocks on the disk.
Result<Outlook> read_outlook(const store::Reader& state, const std::vector<raft::Server>& servers,
                             Instant now);

boost::json::value to_value(const Outlook& outlook);
// Null gives an outlook that is not known.
Result<Outlook> parse_outlook(const boost::json::value& value);

// For the operator. `lost` are the servers that the recovery excludes.
std::string describe(const Outlook& outlook, const std::vector<raft::Server>& lost);

}  // namespace dkron::recover
