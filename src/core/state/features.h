// The cluster version, and the version that each feature needs.
//
// Every node advertises the highest cluster version that it supports. The leader commits the
// minimum over all Raft members, and the committed version never decreases. Three rules keep a
// cluster of mixed builds consistent:
//
//   1. A command is proposed only from the version listed for it in its subject.cpp.
//   2. A job field is accepted only from the version listed for it in job_fields.inc.
//   3. An apply rule that changes is chosen by the committed version, never by the build.
//
// Running code knows only the previous release: a leader commits kOldestLiveVersion before it does
// anything else. Only the apply rules know earlier versions, because stored logs hold commands.
//
// A release adds one constant. docs/internals/formats.md lists what each version adds.
//
// Pure functions, thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "domain/model/jobs/job.h"
#include "lib/base/error.h"
#include "store.pb.h"

namespace dkron::state {

using ClusterVersion = std::uint64_t;

inline constexpr ClusterVersion kFirstClusterVersion = 1;
// The version floor: the previous release, and its highest version.
inline constexpr std::string_view kOldestLiveRelease = "1.3.0";
inline constexpr ClusterVersion kOldestLiveVersion = 11;
// The highest version that this build supports.
inline constexpr ClusterVersion kMaxClusterVersion = 12;

// The leader settles a job's defaults, and no work is dropped or repeated by default.
inline constexpr ClusterVersion kSafeDefaultsVersion = 12;

// The rest are only for reading stored logs.
// Runs wait for slots, and the pause of a recovery also stops retries and dependent jobs.
inline constexpr ClusterVersion kSlotsVersion = 9;
// Holds, deadlines and the order of queued runs apply wherever a run waits (start/policy.cpp).
inline constexpr ClusterVersion kStartRulesVersion = 10;
inline constexpr ClusterVersion kPoolPauseVersion = 10;
// Tenures and drills are recorded, and the continuous backup is append-only.
inline constexpr ClusterVersion kBackupRecordsVersion = 10;
inline constexpr ClusterVersion kBatchedCancelVersion = 10;
inline constexpr ClusterVersion kHoldReleaseVersion = 10;
// A restore keeps the current holds and pool pauses.
inline constexpr ClusterVersion kKeptHoldsVersion = 10;
inline constexpr ClusterVersion kPartialRestoreVersion = 10;
inline constexpr ClusterVersion kAnnouncedFindingsVersion = 10;
inline constexpr ClusterVersion kRunOutcomeVersion = 10;
inline constexpr ClusterVersion kRunReportsVersion = 10;
inline constexpr ClusterVersion kUnstartedRunsVersion = 10;
inline constexpr ClusterVersion kDeadlinesVersion = 10;
inline constexpr ClusterVersion kOutboxVersion = 10;
// A pipeline run keeps its graph, and can be limited, canceled, marked and resumed from a step.
inline constexpr ClusterVersion kPipelineGraphVersion = 10;
inline constexpr ClusterVersion kNeedsVersion = 10;
inline constexpr ClusterVersion kHttpStatusVersion = 10;
inline constexpr ClusterVersion kOutagesVersion = 10;
inline constexpr ClusterVersion kCompactRunsVersion = 10;

// The version that a request needs, and the feature of it that needs that version.
struct Requirement {
  ClusterVersion version = kFirstClusterVersion;
  std::string feature{};  // Completes "... requires cluster version N".

  // No leader accepts a request before it has committed the floor.
  bool is_met_at(ClusterVersion committed) const {
    return version <= std::max(committed, kOldestLiveVersion);
  }
  void raise_to(Requirement other) {
    if (other.version > version) *this = std::move(other);
  }
};

inline ClusterVersion cluster_version_of(const store::ClusterState& cluster) {
  return std::max(cluster.cluster_version(), kFirstClusterVersion);
}

// Unsupported, with advice, when this build is too old for the version.
Result<void> check_supported(ClusterVersion version);

// A job field that was added after version 1.
struct JobField {
  std::string_view name;  // As in store::JobDefinition, without a unit such as "_ns".
  ClusterVersion since = kFirstClusterVersion;
  bool is_read_by_nodes = false;  // A node that does not know it would run the job wrongly.
  bool (*is_set)(const model::Job& job) = nullptr;
};
std::span<const JobField> added_job_fields();

// What saving the job needs of the cluster.
Requirement requirement_to_save(const model::Job& job,
                                std::span<const JobField> fields = added_job_fields());
Requirement requirement_of_field(const JobField& field);

}  // namespace dkron::state
