// What the leader proposes next for one job's owed work. Reads the disk: worker threads only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/needs/needs.h"
#include "domain/model/jobs/job.h"
#include "lib/base/time_zone.h"
#include "owed.pb.h"
#include "reports.pb.h"
#include "storage/store/store.h"

namespace dkron::runner {

struct OwedStep {
  std::uint64_t uid = 0;
  bool checks_adoption = false;
  bool checks_settlement = false;  // Planning leaves it set if it must be checked again.

  std::optional<store::AdoptOwedCommand> adoption{};
  std::optional<store::UncertainTimes> settled{};  // No later leader needs to check the job.
  std::optional<store::ListOwedTimesCommand> listing{};
  std::optional<store::FinishOwedCommand> finish{};       // Without its run's ID and nodes.
  std::optional<model::Job> launched_job{};               // Set if `finish` needs nodes.
  needs::RunTraits traits{needs::RunTraits::Time::Past};  // Of that run.
  std::vector<std::string> done_nodes{};                  // Which it leaves out.
  // Set if `finish` repeats a lost attempt: its node, and its job, which may be a step.
  std::string lost_node{};
  std::optional<model::Job> lost_job{};
};

// Fills in the commands of a step that has its first three fields.
Result<void> plan_owed_step(const store::Reader& reader, const TimeZone& zone, Instant now,
                            OwedStep* step);
// The jobs whose ledger has times that may have run.
Result<std::vector<std::uint64_t>> list_uncertain_jobs(const store::Reader& reader);

}  // namespace dkron::runner
