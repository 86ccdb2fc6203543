// Problem: one thing that needs attention now, about one job or about the cluster. An incident is
// the set of problems with one key, as far as a destination gets them. Plain values.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/state/changes.h"
#include "domain/alerts/destination.h"
#include "storage/store/store.h"

namespace dkron::leader {

// The keys of the incidents that several jobs share. Receivers depend on them.
inline constexpr std::string_view kOutageIncident = "outage";
inline constexpr std::string_view kNoNodeIncident = "jobs_without_node";
inline constexpr std::string_view kPauseIncident = "scheduler_paused";
inline constexpr std::string_view kOverflowIncident = "more_jobs";
// Followed by the name of a pipeline's root, or of a job without a pipeline.
inline constexpr std::string_view kJobIncident = "job/";

struct Problem {
  // An incident becomes worse with each further kind. Stored as bits.
  enum class Kind : std::uint8_t {
    Finding,
    Owed,
    DeadlineAtRisk,
    DeadlineMissed,
    AutoDisabled,
    Overdue,
    Failure,     // That is not owed, as of a manual run.
    NoNode = 8,  // Up to cluster version 11, 7 was an ignored HTTP error.
    Hung
  };
  Kind kind = Kind::Finding;
  alerts::Event event = alerts::Event::Cluster;
  alerts::Severity severity = alerts::Severity::Warning;
  std::string key{};
  std::int64_t onset_ns = 0;  // 0 if a later one would be no news.
  std::uint64_t amount = 0;   // Of undone times.

  bool is_unconfirmed = false;  // It keeps its incident open, but is not reported.

  // About a job.
  alerts::JobAudience job{};
  std::uint64_t uid = 0;
  std::string unstarted_step{};  // Of owed work. Unlike a failed one, it is no problem of its own.
  // The incidents of its roots, with the one that it is about first. It keeps all of them open.
  std::vector<std::string> families{};
  bool is_effect = false;  // If its root's work is owed for a shared cause, it has that cause too.
  Instant expires_at{};    // If it is already over, and counts only for long enough to be reported.
  std::int64_t missed_time_ns = 0;  // The scheduled time whose deadline was missed.

  // About the cluster, or about what is already over.
  std::string title{};
  std::string text{};
  std::vector<std::string> examples{};  // Of jobs.
};
using Problems = std::vector<Problem>;
using ProblemRefs = std::vector<const Problem*>;

// A missed deadline of a job that no longer exists.
struct DeletedMiss {
  state::Alert alert;
  std::shared_ptr<const model::Job> job;
};

struct IncidentText {
  std::string title{};
  std::string text{};
  std::string output{};
  std::string page{};
};

// What needs attention about jobs, in the words of `dkron status`. Thread-safe; the functions that
// take a reader block.
class JobProblems {
 public:
  virtual ~JobProblems() = default;
  virtual bool may_have_any(const state::JobSummary& job) const = 0;
  virtual Result<Problems> read(const store::Reader& reader, const std::vector<std::uint64_t>& uids,
                                Instant now) const = 0;
  virtual Result<Problems> read_deleted(const store::Reader& reader,
                                        const std::vector<DeletedMiss>& misses,
                                        Instant now) const = 0;
  // `problems` is not empty, and has the worst first. It names only what the destination may know.
  virtual Result<IncidentText> describe(const store::Reader& reader,
                                        const alerts::Destination& destination,
                                        std::string_view key, const ProblemRefs& problems,
                                        Instant now) const = 0;
};

}  // namespace dkron::leader
