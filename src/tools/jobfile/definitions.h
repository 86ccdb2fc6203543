// Reads the jobs, calendars, pools and destinations that FILE, DIR and `-` arguments name.
//
// A file holds jobs in JSON or YAML (model/job_file.h). An entry with `kind: calendar` is a
// calendar, and so is an .ics file, which is named after its calendar. `kind: pool` marks a pool,
// and `kind: destination` a destination. A directory is searched recursively for such files.
// Reading continues after an error, so that one run reports them all. Jobs are parsed, but not
// validated: that is model::validate(). Blocks; no shared state.
#pragma once

#include <cstddef>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "domain/alerts/destination_json.h"
#include "domain/model/calendars/calendar.h"
#include "domain/model/jobs/job.h"
#include "lib/base/error.h"
#include "lib/base/time.h"
#include "store.pb.h"

namespace dkron::jobfile {

inline constexpr std::size_t kFileLimitBytes = std::size_t{16} * 1024 * 1024;
inline constexpr std::size_t kTotalLimitBytes = std::size_t{256} * 1024 * 1024;
inline constexpr std::size_t kFilesLimit = 100'000;
inline constexpr int kDirectoryDepthLimit = 16;

struct Source {
  std::string file;
  std::size_t line = 1;  // 0: none.

  std::string to_string() const { return line == 0 ? file : file + ":" + std::to_string(line); }
};

struct JobDefinition {
  Source source;
  model::Job job;              // Its calendars are not resolved: `days` is null.
  bool sets_disabled = false;  // The file has a value for `disabled`.
  bool sets_owner = false;
};

struct CalendarDefinition {
  Source source;
  std::string name;
  model::Calendar calendar;
};

struct PoolDefinition {
  Source source;
  store::Pool pool;
  bool says_unlimited = false;
};

struct DestinationDefinition {
  Source source;
  alerts::DestinationRequest request;
};

struct Definitions {
  // In the order of the arguments. Names are unique: the last definition counts, with a warning.
  std::vector<JobDefinition> jobs;
  std::vector<CalendarDefinition> calendars;
  std::vector<PoolDefinition> pools;
  std::vector<DestinationDefinition> destinations;
  // Each starts with the file's name. If there are errors, the lists above are incomplete.
  std::vector<std::string> warnings;
  std::vector<std::string> errors;
};

// Recurring calendar events are expanded from `now`. `read_standard_input` is called for `-`.
Definitions read_definitions(std::span<const std::string> arguments, Instant now,
                             const std::function<Result<std::string>()>& read_standard_input);

// The same for the content of one file.
Definitions parse_definitions(const std::string& file, std::string_view bytes, Instant now);

}  // namespace dkron::jobfile
