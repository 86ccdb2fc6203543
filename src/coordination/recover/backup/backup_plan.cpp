#include "coordination/recover/backup/backup_plan.h"

#include <algorithm>

namespace dkron::recover {

BackupReport plan_backup(const Inspection& chosen, std::uint64_t certain_index,
                         const PlanOptions& options) {
  const BackupReport& backup = chosen.continuous_backup;
  if (!backup.is_newer()) return backup;
  if (options.ignore_backup || options.up_to) {
    return {backup.location, "it has changes up to " +
                                 format_rfc3339(backup.until.floor_seconds()) +
                                 ", which are left out as requested"};
  }
  if (backup.first_index <= std::min(certain_index, chosen.last_index)) {
    return {backup.location, "it contradicts committed entry " +
                                 std::to_string(backup.first_index) +
                                 ", so a copy of the cluster has written it"};
  }
  return backup;
}

void warn_about_backup(const std::vector<Inspection>& survivors, const PlanOptions& options,
                       Plan* plan) {
  const BackupReport& used = plan->continuous_backup;
  if (!used.problem.empty()) {
    plan->warnings.push_back(std::string("The continuous backup is ") +
                             (used.is_newer() ? "used only in part: " : "not used: ") +
                             used.problem + ".");
  }
  if (options.ignore_backup || options.up_to) return;
  for (const Inspection& other : survivors) {
    if (other.node_name == plan->chosen.node ||
        other.continuous_backup.last_index <= plan->chosen.kept_index)
      continue;
    plan->warnings.push_back(other.node_name + " found later changes in " +
                             other.continuous_backup.location + ". To include them, give " +
                             plan->chosen.node +
                             " access to that backup or leave it out, and make a new plan.");
  }
}

std::string describe_additions(const BackupReport& backup) {
  constexpr std::size_t kShownChanges = 50;
  if (!backup.is_newer()) return {};
  std::string text = "What the continuous backup adds:\n";
  const std::size_t shown = std::min(backup.changes.size(), kShownChanges);
  for (std::size_t i = 0; i < shown; ++i) text += "  " + backup.changes[i] + "\n";
  if (backup.changes_total > shown) {
    text += "  " + std::to_string(backup.changes_total - shown) +
            " more changes, which `dkron snapshot log` lists\n";
  }
  return text + "  the records of runs up to " + format_rfc3339(backup.until.floor_seconds()) +
         "\n";
}

}  // namespace dkron::recover
