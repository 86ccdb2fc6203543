// The continuous backup's part in a recovery plan. Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "coordination/recover/plan.h"

namespace dkron::recover {

// What the plan takes from the backup that the chosen survivor has read. Some survivor knows that
// the entries up to `certain_index` are committed.
BackupReport plan_backup(const Inspection& chosen, std::uint64_t certain_index,
                         const PlanOptions& options);

// Adds warnings about changes in a backup that the plan leaves out.
void warn_about_backup(const std::vector<Inspection>& survivors, const PlanOptions& options,
                       Plan* plan);

// The section of the plan's text. Empty if the backup adds nothing.
std::string describe_additions(const BackupReport& backup);

}  // namespace dkron::recover
