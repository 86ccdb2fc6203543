// Decides what applying job files would change in a cluster, and finds what the cluster would
// refuse. It only reads, so that nothing is changed unless the whole plan is free of errors.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "extensions/executor/registry.h"
#include "tools/jobfile/definitions.h"

namespace dkron::jobfile {

template <class T>
struct Stored {
  std::optional<T> value{};
  bool is_unknown = false;  // It may exist: the caller may not read it, or there is no server.
  bool is_denied = false;   // It is unknown for the first of these reasons.

  bool is_absent() const { return !value && !is_unknown; }
};

// Only a server can compare an address with the stored one, which it never returns.
struct AddressComparison {
  bool differs = true;
  std::string refusal{};  // Why the server would not compare them.
};

// The cluster's current definitions. Jobs include `next` and `dependent_jobs`.
class ClusterView {
 public:
  virtual ~ClusterView() = default;
  virtual Result<Stored<model::Job>> find_job(const std::string& name) = 0;
  virtual Result<Stored<model::Calendar>> find_calendar(const std::string& name) = 0;
  virtual Result<std::vector<model::Job>> list_set(const std::string& set) = 0;
  virtual Result<Stored<store::Pool>> find_pool(const std::string& /*name*/) {
    return Stored<store::Pool>{.is_unknown = true};
  }
  // Without its address.
  virtual Result<Stored<store::Destination>> find_destination(const std::string& /*name*/) {
    return Stored<store::Destination>{.is_unknown = true};
  }
  // The request has an address, and its destination exists.
  virtual Result<AddressComparison> compare_address(const alerts::DestinationRequest& /*request*/) {
    return AddressComparison();
  }
  // Whether the server makes the caller the owner of a job that has none.
  virtual bool fills_in_owner() { return false; }
};

enum class Action : std::uint8_t { Create, Update, Keep, Delete };

struct JobStep {
  Action action = Action::Keep;
  std::string name;
  std::string file{};  // Empty for a deletion.
  // With `days` set, unless one of the job's calendars is unknown.
  std::optional<model::Job> before{};
  std::optional<model::Job> after{};
  bool may_exist = false;       // A creation may replace a job that the caller cannot read.
  bool stays_disabled = false;  // No file has disabled it, and the file does not set `disabled`.
  bool has_new_pool = false;    // The same plan creates its pool.
  std::vector<std::string> notices{};
};

// A new job that is not created, because it would never run.
struct SkippedJob {
  std::string name;
  std::string file;
  std::string why;
};

struct CalendarStep {
  Action action = Action::Keep;
  std::string name;
  std::string file;
  cron::Days added{};
  cron::Days removed{};
  model::Calendar after{};
  bool is_unreadable = false;  // It may exist, and may be the same.
  bool was_complete = false;
};

struct PoolStep {
  Action action = Action::Keep;
  std::string name;
  std::string file;
  std::optional<store::Pool> before{};
  store::Pool after{};
  bool is_unreadable = false;
  bool says_unlimited = false;  // Otherwise the server keeps a limit that holds back runs.
};

struct DestinationStep {
  Action action = Action::Keep;
  std::string name;
  std::string file;
  std::optional<store::Destination> before{};
  alerts::DestinationRequest after{};  // Without an address if the stored one stays.
  std::string why_not_compared{};      // Unless it is empty, the step may change nothing.
};

// The names of the jobs that each notice is about.
using JobNotices = std::map<std::string, std::vector<std::string>>;
std::vector<std::string> describe_notices(const JobNotices& notices);

struct Plan {
  // In the order in which they can be carried out: pools, destinations, calendars, parents,
  // children, deletions.
  std::vector<PoolStep> pools;
  std::vector<DestinationStep> destinations;
  std::vector<CalendarStep> calendars;
  std::vector<JobStep> jobs;
  std::vector<SkippedJob> skipped;
  // Each starts with a file and line, if it has one. With errors, the steps must not be used.
  std::vector<std::string> errors;
  std::vector<std::string> warnings;
  std::vector<std::string> converted_warnings;  // See kConvertedKey.
  // Unlike `warnings`, these have no counterpart in the server's responses.
  std::vector<std::string> file_warnings;

  std::size_t count(Action action) const;
  // Advice about the jobs that would be saved, each text once. It never fails --strict.
  std::vector<std::string> notices() const;
};

struct PlanOptions {
  std::string set{};   // Empty: each job stays in its set.
  bool prune = false;  // Delete the jobs of the set that the files lack.
  Instant now{};
  bool allow_empty = false;    // Prune even if the files define no job.
  bool applies_files = false;  // And not an edit or a rollback of one job.
};

// Names the permission that the caller lacks for a "calendar", a "pool" or a "destination".
std::string describe_denial(std::string_view noun, std::string_view name);

// Fails only if the cluster cannot be read.
Result<Plan> make_plan(const Definitions& definitions, const PlanOptions& options,
                       const executor::Registry& executors, ClusterView& cluster);

// A plan with one step, which restores an earlier definition. The job stays enabled or disabled,
// and stays in its set. `label` takes the place of a file's name.
Result<Plan> make_rollback_plan(model::Job earlier, const std::string& label, Instant now,
                                const executor::Registry& executors, ClusterView& cluster);

// The plan for a cluster about which nothing is known.
Plan make_offline_plan(const Definitions& definitions, Instant now,
                       const executor::Registry& executors);

}  // namespace dkron::jobfile
