// What the settings mean that a job omits. Every door saves jobs through these rules.
//
// Most defaults are not stored: the functions below give the effective value. `nodes` and
// `pipefail` are stored when a job is saved, because they differ between a new job and one that
// comes from an earlier release or from Dkron 4.
//
// A job has its former defaults until the cluster version allows the current ones, and the leader
// has adopted them for it (runner::DefaultsAdopter). Pure functions, thread-safe.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

#include "domain/model/jobs/job.h"

namespace dkron::model {

// What a job's defaults depend on.
struct ClusterDefaults {
  bool are_former = false;  // The cluster version is below 12.
  std::string timezone{};   // Empty if the leader's zone has no name.
  bool is_timezone_stored = false;
};

enum class JobOrigin : std::uint8_t {
  Request,
  // An upgrade, an import or a restore. What the job omits means what it did in Dkron 4.
  CarriedOver,
};

inline constexpr std::string_view kOneNodeNotice =
    "it runs on one node; to run it on every node, set nodes to all";

// Completes a job that is about to be saved. `stored` is null for a new one.
void settle_defaults(const ClusterDefaults& cluster, const Job* stored, JobOrigin origin, Job* job);
// The part of that in which an update keeps the stored settings that it omits.
void keep_omitted_settings(const Job& stored, Job* job);
// For a cluster that has the former defaults: gives a new job the current ones as settings.
void spell_out_defaults(Job* job);

std::string_view dst_policy_of(const Job& job);
// Whether its command or request uses the scheduled time, so that each time is different work.
bool names_scheduled_time(const Job& job);

// The following take a job's fields, so that they also serve a store::JobDefinition.

template <class Settings>
bool any_names_scheduled_time(const Settings& executor_config) {
  return std::any_of(executor_config.begin(), executor_config.end(), [](const auto& setting) {
    const std::string_view value = setting.second;
    return value.contains("DKRON_") &&
           (value.contains("DKRON_SCHEDULED_AT") || value.contains("DKRON_PIPELINE_SCHEDULED_AT"));
  });
}
// Whether the default of `on_no_node` is "wait", and whether `must_succeed` can default to "each".
inline bool waits_for_node_by_default(bool is_child, std::string_view schedule, bool skips_missed) {
  return !is_child && schedule != "@manually" && !skips_missed;
}
inline bool recurs(bool is_child, std::string_view schedule) {
  return !is_child && schedule != "@manually" && !is_one_time_schedule(schedule);
}

bool must_each_succeed(const Job& job);

}  // namespace dkron::model
