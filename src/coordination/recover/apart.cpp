#include "coordination/recover/apart.h"

#include <algorithm>

#include "coordination/recover/recovery.h"

namespace dkron::recover {
namespace {

constexpr std::size_t kShownCommands = 50;

// Of the old cluster's log.
std::uint64_t taken_over(const Inspection& report) {
  return report.recovery_index - std::min(report.recovery_index, kIndexStep);
}

}  // namespace

bool are_apart(const Inspection& a, const Inspection& b) {
  return a.cluster_id == b.cluster_id && a.recovery_epoch != b.recovery_epoch &&
         a.recovery_epoch != 0 &&
         raft::recovery_count(a.recovery_epoch) == raft::recovery_count(b.recovery_epoch);
}

std::uint64_t common_with_older(const Inspection& a, const Inspection& b) {
  const bool is_a_newer = a.recovery_epoch > b.recovery_epoch;
  const Inspection& newer = is_a_newer ? a : b;
  const Inspection& older = is_a_newer ? b : a;
  const bool is_next =
      raft::recovery_count(newer.recovery_epoch) == raft::recovery_count(older.recovery_epoch) + 1;
  return is_next ? std::min(taken_over(newer), older.last_index) : 0;
}

namespace {

std::string commands_of(const Inspection& report) {
  const Lines lines = lines_of(report.since_recovery, kShownCommands);
  if (lines.left_out == 0 && report.since_recovery.size() < kToldEntries) return lines.text;
  return lines.text + "    ... and more. To list them, run `dkron recover inspect --entries " +
         std::to_string(report.recovery_index + 1) + ".." + std::to_string(report.last_index) +
         "` on " + report.node_name + "\n";
}

std::string history_of(const Inspection& report, std::uint64_t common) {
  const std::uint64_t taken = taken_over(report);
  std::string text = report.node_name +
                     " was recovered with the entries of the old cluster up to index " +
                     std::to_string(taken) + ". ";
  if (taken > common) {
    text += "Only this server has those from index " + std::to_string(common + 1) +
            " onward (to list them, run `dkron recover inspect --data-dir " + report.backup +
            " --entries " + std::to_string(common + 1) + ".." + std::to_string(taken) + "`). ";
  }
  return text + "Changes since the recovery:\n" + commands_of(report);
}

std::string describe_apart(const std::vector<Inspection>& reports) {
  std::vector<const Inspection*> shown;  // One of each history.
  for (const Inspection& report : reports) {
    const bool is_apart = std::any_of(reports.begin(), reports.end(),
                                      [&](const auto& other) { return are_apart(report, other); });
    const bool is_new = std::none_of(shown.begin(), shown.end(), [&](const Inspection* other) {
      return other->recovery_epoch == report.recovery_epoch;
    });
    if (is_apart && is_new) shown.push_back(&report);
  }
  if (shown.empty()) return {};
  std::uint64_t common = taken_over(*shown.front());
  for (const Inspection* report : shown) common = std::min(common, taken_over(*report));
  std::string text =
      "Split brain: these servers were recovered separately, and their histories have "
      "diverged.\nThey are identical up to index " +
      std::to_string(common) + " of the old cluster.\n\n";
  for (const Inspection* report : shown) text += history_of(*report, common) + "\n";
  return text +
         "What to do: Start both. The one with the later recovery epoch continues, and the other "
         "is "
         "fenced.\nThen use `dkron recover diff`, `merge` and `rejoin`.\n";
}

// `older` has a leader, so `newer` was recovered beside a cluster at work.
std::string describe_mistake(const Inspection& older, const Inspection& newer) {
  return "Split brain: " + older.node_name + " is in a cluster that has a leader, and " +
         newer.node_name + " was recovered without it.\nChanges on " + newer.node_name +
         " since the recovery:\n" + commands_of(newer) + "What to do: Repeat on " +
         older.node_name +
         " any of these changes that you need. Then move the data directory\nof " +
         newer.node_name + " aside and start that server. It rejoins the cluster.\n";
}

// Of one that has missed the recovery of `newer`.
std::string describe_older(const Inspection& older, const Inspection& newer) {
  if (older.has_leader && !newer.has_leader) return describe_mistake(older, newer);
  const std::string names =
      older.node_name + " has data from before the recovery of " + newer.node_name;
  const std::uint64_t common = common_with_older(older, newer);
  if (common > 0 && common >= older.last_index) {
    return names + ", and no entries that " + newer.node_name +
           " lacks.\nWhat to do: Empty the data directory of " + older.node_name +
           " and start that server. It rejoins the cluster.\n";
  }
  const std::string range = std::to_string(common + 1) + ".." + std::to_string(older.last_index);
  return names + ".\n" +
         (common > 0
              ? "Their logs are identical up to index " + std::to_string(common) + ". Entries "
              : "Entries ") +
         range + (common > 0 ? " exist" : " may exist") + " only on " + older.node_name +
         ".\nTo list them, run `dkron recover inspect --entries " + range + "` on that server.\n" +
         "What to do: Repeat on " + newer.node_name +
         " any of these changes that you need. Then empty the data directory\nof " +
         older.node_name + " and start that server. To keep the data of " + older.node_name +
         " instead, start it, and run `dkron recover --api-addr` on it\nwhen it is fenced.\n";
}

const Inspection* newest_of(const std::vector<Inspection>& reports) {
  const auto newest = std::ranges::max_element(reports, {}, &Inspection::recovery_epoch);
  return newest == reports.end() ? nullptr : &*newest;
}

}  // namespace

std::string describe_histories(const std::vector<Inspection>& reports) {
  std::string text = describe_apart(reports);
  const Inspection* newest = newest_of(reports);
  for (const Inspection& report : reports) {
    const bool has_missed_one =
        raft::recovery_count(report.recovery_epoch) < raft::recovery_count(newest->recovery_epoch);
    if (!is_usable(report) || !has_missed_one || report.cluster_id != newest->cluster_id) continue;
    text += (text.empty() ? "" : "\n") + describe_older(report, *newest);
  }
  return text;
}

}  // namespace dkron::recover
