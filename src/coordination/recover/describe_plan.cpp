// The plan in words (plan.h, describe).
#include <algorithm>

#include "coordination/recover/backup/backup_plan.h"
#include "coordination/recover/plan.h"
#include "lib/base/text/lists.h"

namespace dkron::recover {
namespace {

std::string entries(std::uint64_t number) {
  return std::to_string(number) + (number == 1 ? " entry" : " entries");
}

std::string names_of(const std::vector<raft::Server>& servers) {
  const std::string text = joined(servers, ", ", &raft::Server::node_name);
  return text.empty() ? "none" : text;
}

// What becomes of the entries that only `other` has.
std::string reason_of(const Plan::Other& other, const Plan& plan) {
  if (!other.damage.empty()) return " has (its data is damaged)";
  if (other.recovery_epoch == plan.recovery_epoch) return " has (never committed)";
  return " has. It is from a different recovery epoch: it missed a recovery,\n  or was recovered "
         "separately from " +
         plan.chosen.node + ". Review its log first with `dkron recover inspect`";
}

std::string bound_text(Instant time, const char* otherwise) {
  return time.is_zero() ? otherwise : format_rfc3339(time.floor_seconds());
}

std::string losses_of(const Plan& plan) {
  std::string text = "What will be lost:\n";
  if (plan.overruled_epoch != 0)
    text += "  all changes and run records since the recovery that fenced the survivors\n";
  if (!plan.lost.empty()) {
    text += "  any changes that were committed on " + names_of(plan.lost) +
            " but did not reach a survivor";
    text += plan.continuous_backup.is_newer() ? " or the backup\n" : "\n";
    text += "  (the requests, such as edits, manual runs and marks, from " +
            bound_text(plan.chosen.news_at, "an unknown time") + " until " +
            bound_text(plan.stopped_at, "those servers stopped") + ")\n";
  }
  if (const std::uint64_t replaced = plan.continuous_backup.replaced_entries; replaced > 0) {
    text += "  " + entries(replaced) + " of " + plan.chosen.node +
            " (never committed, as the backup shows)\n";
  }
  for (const Plan::Other& other : plan.others) {
    if (other.alone == 0) continue;
    text +=
        "  " + entries(other.alone) + " that only " + other.node + reason_of(other, plan) + "\n";
  }
  if (plan.chosen.kept_index < plan.chosen.certain_index) {
    const std::string first = std::to_string(plan.chosen.kept_index + 1);
    const std::string last = std::to_string(plan.chosen.certain_index);
    text += "  entries " + first + " to " + last +
            ", which WERE COMMITTED (discarded as requested).\n  To list those that are readable, "
            "run `dkron recover inspect --entries " +
            first + ".." + last + "`\n";
  }
  if (!plan.dropped.empty()) {
    text += "  the entries after index " + std::to_string(plan.chosen.kept_index) +
            " (discarded as requested):\n" + lines_of(plan.dropped);
  }
  return text.ends_with("lost:\n") ? text + "  nothing\n" : text;
}

std::string staleness_of(const Plan& plan) {
  const Instant last = plan.chosen.news_at;
  if (last.is_zero()) return "Staleness:     unknown\n";
  const Duration age = std::max(plan.made_at - last, Duration(0));
  const BackupReport& backup = plan.continuous_backup;
  std::string text = "Staleness:     up to " +
                     format_duration(age - age % seconds(1) + seconds(1)) + ". " +
                     (backup.is_newer() ? "The backup" : plan.chosen.node) +
                     (plan.outlook.takeover ? " may be missing the changes since "
                                            : " received its last change at ") +
                     format_rfc3339(last.floor_seconds()) + ".\n";
  if (!backup.location.empty() && backup.problem.empty()) return text;
  return text +
         "               If the lost servers kept running after that, check whether a backup is "
         "newer.\n";
}

std::string steps_of(const Plan& plan, const std::string& file,
                     const DataDirectories& directories) {
  const auto apply_on = [&](const std::string& node) {
    const auto known = directories.find(node);
    return "dkron recover apply --plan " + file + " --data-dir " +
           (known == directories.end() ? "DIRECTORY" : known->second);
  };
  std::string text = "Stop all servers, then follow these steps:\n  1. On " + plan.chosen.node +
                     ":  " + apply_on(plan.chosen.node) +
                     "\n     Then start it. It becomes the leader within seconds.\n";
  int step = 2;
  for (const Plan::Other& other : plan.others) {
    text += "  " + std::to_string(step++) + ". On " + other.node + ":  " + apply_on(other.node) +
            "\n     Then start it. It resyncs from " + plan.chosen.node + ".\n";
  }
  return text + "  " + std::to_string(step) +
         ". Replace the lost servers with new ones that have empty data directories.\n";
}

}  // namespace

std::string describe_effects(const Plan& plan, bool is_online) {
  const Plan::Chosen& chosen = plan.chosen;
  std::string text =
      "Plan " + plan.id + ": Recover as a single-server cluster from " + chosen.node + ".\n\n";
  if (plan.overruled_epoch != 0) {
    text +=
        "WARNING: The survivors are fenced, because the cluster was already recovered without "
        "them.\nThis plan undoes that recovery. It fences the servers that continued, and their "
        "later\nchanges do not take effect. To join them instead, run `dkron recover rejoin`.\n\n";
  }
  if (const auto& takeover = plan.outlook.takeover) {
    text += "Takeover:      region " + takeover->to + " becomes active in place of " +
            takeover->from +
            ".\n               By default, the scheduler starts paused (--paused=false turns that "
            "off).\n";
  }
  text += "Lost servers:  " +
          (chosen.address.empty() ? "unknown (the snapshot that lists them is damaged)"
                                  : names_of(plan.lost)) +
          "\n";
  text += "Chosen:        " + chosen.node + ", the most up-to-date survivor (term " +
          std::to_string(chosen.last_term) + ", index " + std::to_string(chosen.last_index) + ")\n";
  if (!plan.continuous_backup.location.empty())
    text += "Backup:        " + describe(plan.continuous_backup) + "\n";
  text += staleness_of(plan);
  if (!plan.stopped_at.is_zero()) {
    text += "Stopped at:    " + bound_text(plan.stopped_at, "") +
            ", as stated. Later times follow each job's missed-run policy.\n";
  }
  if (!plan.valid_until.is_zero()) {
    text += "Valid until:   " + format_rfc3339(plan.valid_until) + " (for " +
            format_duration(plan.valid_until - plan.made_at.floor_seconds()) +
            "). After that, you need a new plan.\n";
  }
  if (!chosen.mends.empty()) text += "Repairs:       " + chosen.mends + "\n";
  for (const Plan::Other& other : plan.others) {
    text += "Will be reset: " + other.node + ", which " +
            (!other.damage.empty()                         ? "is damaged: " + other.damage
             : other.recovery_epoch != plan.recovery_epoch ? "is from a different recovery epoch"
             : other.lacks == 0                            ? "has the same log"
                                                           : "lacks " + entries(other.lacks)) +
            "\n";
  }
  text += "\nWhat will be kept:\n  all entries up to index " +
          std::to_string(std::min(chosen.certain_index, chosen.kept_index)) +
          ", which are known to be committed\n";
  if (!plan.outlook.objects.empty()) text += "  " + describe_objects(plan.outlook) + "\n";
  text += describe_additions(plan.continuous_backup);
  if (!plan.forced.empty()) {
    text += "What will be applied but is not known to be committed" +
            std::string(is_online ? "" : " (use --drop-uncertain to discard it)") + ":\n" +
            lines_of(plan.forced);
  }
  text += losses_of(plan) + describe(plan.outlook, plan.lost, plan.made_at);
  for (const std::string& warning : plan.warnings) text += "WARNING: " + warning + "\n";
  return text;
}

std::string describe(const Plan& plan, const std::string& plan_file,
                     const DataDirectories& directories) {
  return describe_effects(plan, false) + "\n" + steps_of(plan, plan_file, directories);
}

}  // namespace dkron::recover
