#include "coordination/recover/plan.h"

#include <algorithm>
#include <cstdio>
#include <set>

#include "coordination/recover/apart.h"
#include "coordination/recover/backup/backup_plan.h"
#include "coordination/recover/json_members.h"
#include "coordination/recover/witness/witness.h"
#include "lib/base/checksum.h"
#include "lib/base/try.h"

namespace dkron::recover {
namespace {

constexpr int kPlanFormat = 2;

std::unexpected<Error> no(std::string text) {
  return fail(ErrorCode::InvalidArgument, std::move(text));
}

// ---- Comparing histories

std::uint64_t end_of(const Inspection& report, std::size_t term) {
  return term + 1 < report.terms.size() ? report.terms[term + 1].first_index - 1
                                        : report.last_index;
}

// The last entry that both logs have; what lies before it is equal, too. 0: none that still shows.
std::uint64_t last_common(const Inspection& a, const Inspection& b) {
  // Each began anew in the same term.
  if (are_apart(a, b)) return std::min(a.recovery_index, b.recovery_index);
  if (a.recovery_epoch != b.recovery_epoch) return common_with_older(a, b);
  std::uint64_t common = 0;
  for (std::size_t i = 0; i < a.terms.size(); ++i) {
    for (std::size_t j = 0; j < b.terms.size(); ++j) {
      if (a.terms[i].term != b.terms[j].term) continue;
      common = std::max(common, std::min(end_of(a, i), end_of(b, j)));
    }
  }
  return common;
}

// ---- What the reports are worth

const std::string& damage_of(const Inspection& report) {
  return report.damage.empty() ? report.state_problem : report.damage;
}

// All of the secrets if the server's keys are not known.
std::string undecryptable_of(const Inspection& report, const state::SecretsByKey& secrets) {
  return state::describe_undecryptable(secrets,
                                       report.secret_keys.value_or(std::vector<std::string>()));
}

std::span<Inspection> with_best_log(std::vector<Inspection>* usable) {
  const auto end = std::ranges::find_if(*usable, [&best = usable->front()](const auto& report) {
    return report.last_term != best.last_term || report.last_index != best.last_index;
  });
  return {usable->begin(), end};
}

// Among the survivors with the best log, one that can decrypt the secrets comes first. They may
// have applied different parts of that log, so each is judged by the secrets that any has.
void prefer_key_holder(std::vector<Inspection>* usable) {
  const std::span<Inspection> best = with_best_log(usable);
  state::SecretsByKey secrets;
  for (const Inspection& report : best)
    secrets.insert(report.outlook.secrets.begin(), report.outlook.secrets.end());
  std::ranges::stable_sort(best, {}, [&secrets](const Inspection& report) {
    return undecryptable_of(report, secrets).empty() ? 0 : report.secret_keys ? 2 : 1;
  });
}

// Empty for the active region.
std::string standby_region_of(const Inspection& report) {
  return report.outlook.takeover ? report.outlook.takeover->to : "";
}

// Among the survivors with the best log, those of the active region come first, then those of
// `asked`.
void prefer_region(const std::string& asked, std::vector<Inspection>* usable) {
  std::ranges::stable_sort(with_best_log(usable), {}, [&asked](const Inspection& report) {
    return std::pair(report.outlook.takeover.has_value(), standby_region_of(report) != asked);
  });
}

void prefer_backup_reader(std::vector<Inspection>* usable) {
  // They read at different moments, so a backup that is still growing must not decide.
  std::ranges::stable_partition(with_best_log(usable), [](const Inspection& report) {
    return report.continuous_backup.is_newer();
  });
  // A backup that reaches past the best log has all of its committed entries. That log may be a
  // witness's, which reads no backup.
  const Inspection& best = usable->front();
  const auto reader = std::ranges::find_if(*usable, [&best](const Inspection& report) {
    return report.continuous_backup.last_index > best.last_index &&
           standby_region_of(report) == standby_region_of(best);
  });
  if (reader != usable->end()) std::rotate(usable->begin(), reader, std::next(reader));
}

// From here on, the plan treats the backup's entries as committed entries of the survivor.
void take_backup(const BackupReport& backup, Inspection* chosen) {
  chosen->outlook = chosen->backup_outlook;
  chosen->news_at = backup.until;
  chosen->uncertain.clear();
}

std::vector<std::string> warnings_about(const Inspection& chosen) {
  std::vector<std::string> warnings;
  if (const auto secrets = undecryptable_of(chosen, chosen.outlook.secrets);
      !secrets.empty() && !chosen.is_witness) {
    warnings.push_back(chosen.node_name + (chosen.secret_keys ? " cannot" : " may be unable to") +
                       " decrypt " + secrets +
                       ". Jobs that use them fail unless its secrets-key-file has the key.");
  }
  const auto tokens = chosen.outlook.objects.find("tokens");
  if (tokens != chosen.outlook.objects.end() && tokens->second > 0) {
    warnings.emplace_back(
        "Tokens that only the lost servers revoked are valid again, until one of those servers "
        "returns. Check the tokens after the recovery.");
  }
  return warnings;
}

// Of two that hold the same, the one to which nothing happened.
bool is_better(const Inspection& a, const Inspection& b) {
  const bool is_same = a.last_term == b.last_term && a.last_index == b.last_index;
  if (is_same && a.start_problem.empty() != b.start_problem.empty()) return a.start_problem.empty();
  return holds_more(a, b);
}

struct Sorted {
  std::vector<Inspection> usable;  // Best first.
  std::vector<Inspection> damaged;
};

Result<Sorted> sort(const std::vector<Inspection>& reports) {
  std::set<std::string> names;
  std::set<std::uint64_t> clusters;
  Sorted sorted;
  std::string reasons;
  for (const Inspection& report : reports) {
    const bool is_known = !report.node_name.empty();  // Else it is empty, as are others maybe.
    if (is_known && !names.insert(report.node_name).second) {
      return no("server \"" + report.node_name + "\" has more than one report: pass only one");
    }
    if (!is_usable(report)) {
      reasons += "\n  " + (report.node_name.empty() ? "unnamed server" : report.node_name) + ": " +
                 verdict(report);
      if (!damage_of(report).empty()) sorted.damaged.push_back(report);
      continue;
    }
    clusters.insert(report.cluster_id);
    sorted.usable.push_back(report);
  }
  if (clusters.size() > 1)
    return no("the reports are from different clusters: pass only the reports of one cluster");
  if (sorted.usable.empty()) {
    return no("none of the reported servers has usable data:" + reasons +
              "\nTo restore from a backup, run `dkron snapshot restore --as-new-cluster`");
  }
  std::sort(sorted.usable.begin(), sorted.usable.end(), is_better);
  return sorted;
}

// A server that missed the last recovery holds another history, however long it is, and so does one
// that was recovered apart from the best. They are taken out of `usable`, best first.
std::vector<Inspection> take_others_in_time(std::vector<Inspection>* usable) {
  const auto newest =
      std::max_element(usable->begin(), usable->end(), [](const auto& a, const auto& b) {
        return raft::recovery_count(a.recovery_epoch) < raft::recovery_count(b.recovery_epoch);
      });
  const std::uint64_t epoch =
      newest->recovery_epoch;  // Of the first, hence the best, of its count.
  const auto first = std::stable_partition(
      usable->begin(), usable->end(), [epoch](const auto& r) { return r.recovery_epoch == epoch; });
  std::vector<Inspection> others(first, usable->end());
  usable->erase(first, usable->end());
  return others;
}

const Inspection* find(const std::vector<Inspection>& reports, const std::string& name) {
  const auto found =
      std::find_if(reports.begin(), reports.end(),
                   [&name](const Inspection& report) { return report.node_name == name; });
  return found == reports.end() ? nullptr : &*found;
}

// The servers, as the best one knows them. Its list may have gone with a damaged snapshot.
std::vector<raft::Server> group_of(const Sorted& sorted) {
  for (const Inspection& report : sorted.usable) {
    if (!report.configuration.empty()) return report.configuration;
  }
  return {};
}

// Whether the servers of the group that are left could elect a leader.
Result<void> check_quorum_lost(const Sorted& sorted) {
  std::size_t voters = 0;
  std::string left, damaged;
  std::size_t left_count = 0;
  for (const raft::Server& server : group_of(sorted)) {
    if (!server.is_voter) continue;
    ++voters;
    const Inspection* report = find(sorted.usable, server.node_name);
    const bool starts = report != nullptr && report->start_problem.empty();
    if (starts) {
      ++left_count;
      left += (left.empty() ? "" : ", ") + server.node_name;
    } else if (report != nullptr || find(sorted.damaged, server.node_name) != nullptr) {
      damaged += (damaged.empty() ? "" : ", ") + server.node_name;
    }
  }
  if (left_count < voters / 2 + 1) return {};
  std::string text = "there is nothing to recover: the surviving voters (" + left +
                     ") form a quorum, " + std::to_string(left_count) + " of " +
                     std::to_string(voters) +
                     ". Start them with their existing node names and data directories. Their "
                     "addresses may change if they can find each other through --retry-join. If "
                     "they do not elect a leader, check their logs and `dkron raft list-peers`";
  if (!damaged.empty()) {
    text += ". The data on " + damaged +
            " is damaged: empty each damaged data directory before you start its server, which "
            "then resyncs from the leader";
  }
  return fail(ErrorCode::Conflict, text);
}

void warn_about_regions(const Sorted& sorted, const std::string& asked,
                        std::vector<std::string>* warnings) {
  const std::string chosen = standby_region_of(sorted.usable.front());
  auto wanted = std::ranges::find(sorted.usable, "", standby_region_of);
  if (wanted == sorted.usable.end())
    wanted = std::ranges::find(sorted.usable, asked, standby_region_of);
  if (wanted != sorted.usable.end() && !wanted->is_witness &&
      standby_region_of(*wanted) != chosen) {
    warnings->push_back(wanted->node_name + " survives, but region " + chosen +
                        " has newer data or the secrets key. "
                        "To move afterwards, run `dkron region switch`.");
  }
  for (const raft::Server& server : group_of(sorted)) {
    if (server.is_voter || find(sorted.usable, server.node_name) != nullptr) continue;
    warnings->push_back("The non-voter " + server.node_name +
                        " takes no part, and will be fenced. If it is a standby, make sure that it "
                        "has not become active.");
  }
}

// A time without a fraction stands for the whole second.
Result<Instant> check_stop_time(const Sorted& sorted, Instant stated, Instant now) {
  if (stated.is_zero()) return stated;
  if (stated > now)
    return no("the lost servers cannot have stopped at " + format_rfc3339(stated) +
              ", which is in the future. State an earlier time, or none");
  const Instant end = stated.nanos() == 0 ? stated + seconds(1) - nanoseconds(1) : stated;
  const Inspection& latest = *std::ranges::max_element(sorted.usable, {}, &Inspection::news_at);
  if (end >= latest.news_at) return end;
  return no("the lost servers cannot have stopped at " + format_rfc3339(stated) +
            ", because they were still working at " +
            format_rfc3339(latest.news_at.floor_seconds()) + ". State a later time, or none");
}

// ---- Choosing

// What any survivor knows to be committed. Whoever is chosen has it, since it holds the most,
// unless one that holds more is damaged.
std::uint64_t certain_of(const Sorted& sorted) {
  std::uint64_t certain = 0;
  for (const auto* reports : {&sorted.usable, &sorted.damaged}) {
    for (const Inspection& report : *reports) {
      if (report.recovery_epoch != sorted.usable.front().recovery_epoch) continue;
      certain = std::max({certain, report.certain_index, report.missing_up_to});
    }
  }
  return certain;
}

Result<std::uint64_t> kept_of(const Inspection& best, std::uint64_t certain,
                              const PlanOptions& options) {
  std::uint64_t kept = options.drop_uncertain ? certain : best.last_index;
  if (options.up_to) kept = std::min(kept, *options.up_to);
  if (kept >= best.applied_index) return kept;
  return no("cannot discard entries at or before index " + std::to_string(best.applied_index) +
            ": they are committed, and " + best.node_name +
            " has already applied them. Set --up-to to that index or a higher one");
}

std::string address_of(const std::string& name, const std::vector<raft::Server>& servers) {
  for (const raft::Server& server : servers) {
    if (server.node_name == name) return server.address;
  }
  return {};
}

void add_others(const Inspection& best, const std::vector<Inspection>& reports,
                std::vector<Plan::Other>* others) {
  for (const Inspection& report : reports) {
    if (report.node_name == best.node_name) continue;
    Plan::Other other{report.node_name,      report.digest,    0, 0,
                      report.recovery_epoch, damage_of(report)};
    if (report.damage.empty()) {
      const std::uint64_t common = last_common(best, report);
      other.lacks = best.last_index - common;
      other.alone = report.last_index - std::min(common, report.last_index);
    }
    others->push_back(std::move(other));
  }
}

json::object to_object(const Plan& plan) {
  json::array others;
  for (const Plan::Other& other : plan.others) {
    others.push_back({{"node", other.node},
                      {"digest", other.digest},
                      {"lacks", other.lacks},
                      {"alone", other.alone},
                      {"damage", other.damage},
                      {"recovery_epoch", std::to_string(other.recovery_epoch)}});
  }
  return {{"format", kPlanFormat},
          {"made_at", format_rfc3339(plan.made_at)},
          {"cluster_id", std::to_string(plan.cluster_id)},
          {"recovery_epoch", std::to_string(plan.recovery_epoch)},
          {"chosen",
           {{"node", plan.chosen.node},
            {"address", plan.chosen.address},
            {"digest", plan.chosen.digest},
            {"last_term", plan.chosen.last_term},
            {"last_index", plan.chosen.last_index},
            {"certain_index", plan.chosen.certain_index},
            {"kept_index", plan.chosen.kept_index},
            {"news_at", format_rfc3339(plan.chosen.news_at)},
            {"mends", plan.chosen.mends}}},
          {"others", others},
          {"lost", to_value(plan.lost)},
          {"forced", to_value(plan.forced)},
          {"dropped", to_value(plan.dropped)}};
}

std::string id_of(const Plan& plan) {
  std::string content = json::serialize(to_object(plan));
  // A plan that applies a newer backup holds only for that backup's history.
  if (plan.continuous_backup.is_newer()) content += std::to_string(plan.continuous_backup.history);
  if (!plan.stopped_at.is_zero()) content += format_rfc3339(plan.stopped_at);
  char text[17];
  std::snprintf(text, sizeof text, "%016llx", static_cast<unsigned long long>(checksum64(content)));
  return text;
}

Plan::Chosen read_chosen(Members* members) {
  Members chosen(members->value("chosen"));
  Plan::Chosen read{
      chosen.text("node"),         chosen.text("address"),
      chosen.text("digest"),       chosen.number("last_term"),
      chosen.number("last_index"), chosen.number("certain_index"),
      chosen.number("kept_index"), parse_rfc3339(chosen.text("news_at")).value_or(Instant()),
      chosen.text("mends")};
  members->take_error(chosen);
  return read;
}

std::vector<Plan::Other> read_others(Members* members) {
  std::vector<Plan::Other> others;
  for (const json::value& value : members->list("others")) {
    Members other(value);
    others.push_back({other.text("node"), other.text("digest"), other.number("lacks"),
                      other.number("alone"), other.big_number("recovery_epoch"),
                      other.text("damage")});
    members->take_error(other);
  }
  return others;
}

}  // namespace

Result<Plan> make_plan(const std::vector<Inspection>& reports, const PlanOptions& options,
                       Instant now) {
  const auto at_work = std::ranges::find_if(reports, &Inspection::has_leader);
  if (at_work != reports.end() && !options.despite_quorum) {
    return fail(ErrorCode::Conflict, "there is nothing to recover: " + at_work->node_name +
                                         " is in a cluster that has a leader");
  }
  auto sorted = sort(reports);
  if (!sorted) return fail(sorted.error());
  const std::vector<Inspection> of_other_times = take_others_in_time(&sorted->usable);
  // Fenced servers never elect a leader, however many there are.
  const std::uint64_t fenced_by =
      std::ranges::max(sorted->usable, {}, &Inspection::fenced_by).fenced_by;
  if (auto lost = check_quorum_lost(*sorted); !lost && !options.despite_quorum && fenced_by == 0) {
    return fail(lost.error());
  }
  const Inspection* asked = find(reports, options.asked_server);
  const std::string asked_region = asked != nullptr ? standby_region_of(*asked) : "";
  if (!options.ignore_backup && !options.up_to) prefer_backup_reader(&sorted->usable);
  prefer_region(asked_region, &sorted->usable);
  prefer_key_holder(&sorted->usable);
  std::ranges::stable_sort(with_best_log(&sorted->usable), {}, &Inspection::is_witness);
  Inspection& best = sorted->usable.front();
  const BackupReport backup = plan_backup(best, certain_of(*sorted), options);
  if (backup.is_newer()) take_backup(backup, &best);
  const std::uint64_t certain = std::max(certain_of(*sorted), backup.last_index);
  if (certain > std::max(best.last_index, backup.last_index) && !options.up_to) {
    return no("the log of " + best.node_name + " ends at index " + std::to_string(best.last_index) +
              ", but entries up to " + std::to_string(certain) +
              " are known to be committed, so a Raft log is damaged. Restore it from a copy, or "
              "accept the loss of those entries with --up-to " +
              std::to_string(best.last_index));
  }
  auto kept = backup.is_newer() ? backup.last_index : kept_of(best, certain, options);
  if (!kept) return fail(kept.error());

  Plan plan;
  plan.made_at = now;
  plan.cluster_id = best.cluster_id;
  plan.recovery_epoch = best.recovery_epoch;
  const std::vector<raft::Server> group = group_of(*sorted);
  plan.chosen = {best.node_name,
                 address_of(best.node_name, group),
                 best.digest,
                 best.last_term,
                 best.last_index,
                 certain,
                 *kept,
                 best.news_at,
                 best.start_problem};
  add_others(best, sorted->usable, &plan.others);
  for (Plan::Other& other : plan.others) {
    if (find(reports, other.node)->last_index <= backup.last_index) other.alone = 0;
  }
  add_others(best, sorted->damaged, &plan.others);
  add_others(best, of_other_times, &plan.others);
  for (const raft::Server& server : group) {
    if (server.is_voter && find(reports, server.node_name) == nullptr) plan.lost.push_back(server);
  }
  for (const ToldEntry& entry : best.uncertain) {
    if (entry.index <= certain) continue;
    (entry.index <= *kept ? plan.forced : plan.dropped).push_back(entry);
  }
  plan.continuous_backup = backup;
  DK_ASSIGN(plan.stopped_at, check_stop_time(*sorted, options.stopped_at, now));
  plan.id = id_of(plan);
  plan.outlook = best.outlook;
  plan.outlook.stopped_at = plan.stopped_at;
  mark_doubt(plan.lost, plan.stopped_at.is_zero() ? now : plan.stopped_at, &plan.outlook);
  plan.valid_until = valid_until(plan.outlook, now);
  plan.warnings = warnings_about(best);
  DK_TRY(check_chosen_witness(sorted->usable, &plan.warnings));
  warn_about_regions(*sorted, asked_region, &plan.warnings);
  warn_about_backup(sorted->usable, options, &plan);
  if (*kept < best.last_index && !backup.is_newer()) {
    plan.warnings.emplace_back(
        "The objects and runs in this plan include the effects of the discarded entries. A run "
        "that one of them launched may start again. Apply the plan with --paused to review that.");
  }
  plan.overruled_epoch = fenced_by;
  return plan;
}

std::string to_json(const Plan& plan) {
  json::object object = to_object(plan);
  object["id"] = plan.id;
  object["outlook"] = to_value(plan.outlook);
  if (!plan.stopped_at.is_zero()) object["stopped_at"] = format_rfc3339(plan.stopped_at);
  if (!plan.valid_until.is_zero()) object["valid_until"] = format_rfc3339(plan.valid_until);
  if (!plan.continuous_backup.location.empty())
    object["continuous_backup"] = to_value(plan.continuous_backup);
  object["warnings"] = json::value_from(plan.warnings);
  object["overruled_epoch"] = std::to_string(plan.overruled_epoch);
  return json::serialize(object);
}

Result<Plan> parse_plan(std::string_view text) {
  auto value = parse_json(text);
  if (!value) return fail(value.error());
  Members members(*value);
  if (members.number("format") != kPlanFormat) {
    return no(
        "not a recovery plan, or written by an incompatible version of dkron. Create one with "
        "`dkron recover plan`");
  }
  Plan plan;
  plan.made_at = parse_rfc3339(members.text("made_at")).value_or(Instant());
  plan.cluster_id = members.big_number("cluster_id");
  plan.recovery_epoch = members.big_number("recovery_epoch");
  plan.chosen = read_chosen(&members);
  plan.others = read_others(&members);
  plan.lost = read_servers(&members, "lost");
  plan.forced = read_entries(&members, "forced");
  plan.dropped = read_entries(&members, "dropped");
  DK_ASSIGN(plan.continuous_backup, parse_backup_report(members.value("continuous_backup")));
  plan.id = members.text("id");
  if (!members.value("stopped_at").is_null())
    plan.stopped_at = parse_rfc3339(members.text("stopped_at")).value_or(Instant());
  if (!members.value("valid_until").is_null())
    plan.valid_until = parse_rfc3339(members.text("valid_until")).value_or(plan.made_at);
  if (auto read = members.result(); !read) return fail(read.error());
  if (plan.id != id_of(plan))
    return no(
        "the plan was modified after it was created. Create a new one with `dkron recover plan`");
  return plan;
}

}  // namespace dkron::recover
