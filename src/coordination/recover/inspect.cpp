#include "coordination/recover/inspect.h"

#include <algorithm>
#include <cstdio>
#include <memory>

#include "coordination/recover/fence.h"
#include "coordination/recover/outdated_mark.h"
#include "coordination/recover/recovery.h"
#include "coordination/recover/state_source.h"
#include "coordination/recover/witness/witness.h"
#include "core/state/backup/manifest.h"
#include "core/state/command_teller.h"
#include "core/state/index/due_index.h"
#include "core/state/views.h"
#include "lib/base/checksum.h"
#include "lib/base/scratch.h"
#include "storage/raft/identity.h"
#include "storage/raft/log/entry.h"
#include "storage/raft/log/offline_log.h"
#include "storage/store/offline.h"

namespace dkron::recover {
namespace {

using state::CommandTeller;

constexpr std::size_t kShownEntries = 20;
constexpr const char* kRestoreAdvice =
    "If no other server has data, restore a backup with `dkron init --restore LOCATION`, or "
    "without a recovery kit, with `dkron snapshot restore LOCATION --as-new-cluster`";

std::vector<TermStart> terms_of(const raft::LogContents& log) {
  std::vector<TermStart> terms;
  const auto add = [&terms](std::uint64_t term, std::uint64_t index) {
    if (terms.empty() || terms.back().term != term) terms.push_back({term, index});
  };
  const bool reaches_back =
      log.snapshot && !log.entries.empty() && log.entries.front().index <= log.snapshot->index;
  if (log.snapshot && !reaches_back) add(log.snapshot->term, log.snapshot->index);
  for (const raft::LoggedEntry& entry : log.entries) add(entry.term, entry.index);
  return terms;
}

std::string problem_of(const raft::FoundSnapshot& snapshot, const Path& data) {
  if (!snapshot.content) return snapshot.content.error().message;
  auto manifest = state::parse_manifest(snapshot.content->manifest);
  if (!manifest) return manifest.error().message;
  const Path checkpoint = data / "store" / "checkpoints" / manifest->checkpoint();
  for (const auto& file : manifest->files()) {
    std::error_code error;
    const auto size = std::filesystem::file_size(checkpoint / file.name(), error);
    if (error || size != file.size_bytes()) return "the file " + file.name() + " is damaged";
  }
  auto verified = store::verify_offline(checkpoint);
  return verified ? "" : verified.error().message;
}

Result<void> look_at_snapshots(const Path& data, const Path& scratch, Inspection* found) {
  auto snapshots = raft::list_snapshots(data / "raft", scratch);
  if (!snapshots) return fail(snapshots.error());
  for (const raft::FoundSnapshot& snapshot : *snapshots) {
    found->snapshots.push_back(
        {snapshot.index, snapshot.term, snapshot.taken_at, problem_of(snapshot, data)});
  }
  return {};
}

// The state to go on with; null, with the reason in `found`, when there is none, or none on disk.
std::unique_ptr<store::Reader> open_state(const Path& data, const raft::LogContents& log,
                                          Inspection* found) {
  found->start_problem = log.damage;
  const auto source = find_state(data, log);
  if (!source) {
    found->state_problem = source.error().message;
    return nullptr;
  }
  if (!source->damage.empty()) found->start_problem = source->damage;
  found->applied_index = source->applied_index;
  if (source->database.empty()) return nullptr;
  auto state = store::open_offline(source->database);
  const auto jobs = state ? state::count_jobs(**state) : Result<std::uint64_t>(fail(state.error()));
  if (!jobs) {
    found->state_problem = jobs.error().message;
    return nullptr;
  }
  found->jobs = *jobs;
  return std::move(*state);
}

// Tells the entries in (after, last], given the state before, at, or behind them.
class Tale {
 public:
  Tale(const store::Reader* state, std::uint64_t applied)
      : applied_(applied),
        behind_(state, CommandTeller::State::Behind),
        before_(state, CommandTeller::State::Before) {}

  ToldEntry tell(const raft::LoggedEntry& entry) {
    ToldEntry told{entry.index, entry.term, {}, false};
    if (entry.kind != raft::LoggedEntry::Kind::Commands) return told;
    auto commands = raft::decode_entry(entry.bytes);
    if (!commands) {
      told.commands.push_back(commands.error().message);
      return told;
    }
    for (const raft::CommandView& command : *commands) {
      told.commands.push_back(entry.index <= applied_ ? behind_.tell(command)
                                                      : before_.tell(command));
      told.is_by_people = told.is_by_people || CommandTeller::is_by_people(command);
    }
    return told;
  }

 private:
  const std::uint64_t applied_;
  CommandTeller behind_;
  CommandTeller before_;
};

std::vector<ToldEntry> tell_range(const raft::LogContents& log, const store::Reader* state,
                                  std::uint64_t applied, std::uint64_t first, std::uint64_t last) {
  std::vector<ToldEntry> told;
  Tale tale(state, applied);
  for (const raft::LoggedEntry& entry : log.entries) {
    // Those between the state and the first one are told, too, since they may create jobs.
    const bool is_asked_for = entry.index >= first;
    if (entry.index > last || (!is_asked_for && entry.index <= applied)) continue;
    ToldEntry next = tale.tell(entry);
    if (is_asked_for) told.push_back(std::move(next));
    if (told.size() == kToldEntries) break;
  }
  return told;
}

// Two logs of one group that end with the same entry are equal. What is known to be committed may
// grow while a server stops, and its term in elections that nobody wins: neither counts.
std::string digest_of_directory(const Inspection& found, const raft::LogContents& log) {
  Checksum64 sum;
  for (const std::uint64_t number :
       {found.cluster_id, found.recovery_epoch, found.last_term, found.last_index}) {
    sum.add(std::to_string(number) + "\n");
  }
  if (!log.entries.empty()) sum.add(log.entries.back().bytes);
  char text[17];
  std::snprintf(text, sizeof text, "%016llx", static_cast<unsigned long long>(sum.value()));
  return text;
}

void look_at_log(const raft::LogContents& log, Inspection* found) {
  found->term = log.term;
  found->last_term = log.last_term();
  found->last_index = log.last_index();
  if (!log.entries.empty()) found->first_index = log.entries.front().index;
  found->terms = terms_of(log);
  found->configuration = log.configuration;
  found->configuration_index = log.configuration_index;
  found->certain_index = log.certain_index;
  found->missing_up_to = log.missing_up_to;
  found->news_at = log.news_at;
}

void look_at_recovery(const raft::LogContents& log, const store::Reader* state, Inspection* found) {
  if (state == nullptr || found->recovery_epoch == 0) return;
  const auto recoveries = state::read_recoveries(*state);
  if (!recoveries || recoveries->list().empty()) return;
  found->recovery_index = recoveries->list().rbegin()->kept_index() + kIndexStep;
  found->since_recovery =
      tell_range(log, state, found->applied_index, found->recovery_index + 1, found->last_index);
}

}  // namespace

Result<Inspection> inspect(const Path& data) {
  std::error_code error;
  if (!std::filesystem::is_directory(data, error)) {
    return fail(ErrorCode::NotFound, "directory " + data.string() +
                                         " does not exist; check the path. " + kRestoreAdvice);
  }
  if (auto finished = check_finished(data); !finished) return fail(finished.error());
  Inspection found;
  found.backup = find_backup(data);
  const bool is_of_server = std::filesystem::exists(data / "raft", error);
  if (error) return fail_errno((data / "raft").string(), error.value());
  if (!is_of_server && found.backup.empty() && !std::filesystem::is_empty(data, error)) {
    return fail(
        ErrorCode::NotFound,
        data.string() + " is not the data directory of a server: it has no raft/ subdirectory");
  }
  const auto stored = raft::read_identity(data / "raft");
  if (!stored && stored.error().code != ErrorCode::Corrupt) return fail(stored.error());
  const bool has_identity = stored && *stored;
  if (has_identity) {
    found.node_name = (*stored)->identity.node_name;
    found.cluster_id = (*stored)->identity.cluster_id;
    found.recovery_epoch = (*stored)->identity.recovery_epoch;
  }
  found.is_witness = has_witness_mark(data);
  found.has_peers_file = std::filesystem::exists(data / "raft" / "peers.json", error);
  if (const auto fence = read_fence(data); fence && *fence) found.fenced_by = (*fence)->epoch;
  const auto scratch = Scratch::make();
  if (!scratch) return fail(scratch.error());
  const Path copies = (*scratch)->path() / "raft";
  auto log = raft::read_log_despite_damage(data / "raft", copies);
  if (!log && log.error().code == ErrorCode::NotFound) return found;
  if (!log && log.error().code != ErrorCode::Corrupt) return fail(log.error());
  if (!log) {
    found.damage = log.error().message;
    return found;
  }
  if (!has_identity && !log->is_empty()) {
    const std::string file = (data / "identity.json").string();
    found.damage = (stored ? file + " is missing" : stored.error().message) +
                   ". This file identifies the server and its cluster; restore it from a copy";
    return found;
  }
  look_at_log(*log, &found);
  if (auto looked = look_at_snapshots(data, copies, &found); !looked) return fail(looked.error());
  const auto state = open_state(data, *log, &found);
  if (log->is_empty() && found.applied_index > 0) {
    found.damage = "the Raft log is missing, but the state on disk includes entries up to index " +
                   std::to_string(found.applied_index);
    return found;
  }
  if (found.start_problem.empty() && log->missing_up_to > log->last_index())
    found.start_problem = "the end of its Raft log is missing";
  if (found.start_problem.empty() && is_marked_outdated(data))
    found.start_problem =
        "its data is marked as stale (raft/outdated) because the cluster continued without it";
  // The state holds what is committed, and nothing else.
  found.certain_index = std::max(found.certain_index, found.applied_index);
  found.last_index = std::max(found.last_index, found.certain_index);
  found.uncertain =
      tell_range(*log, state.get(), found.applied_index, found.certain_index + 1, found.last_index);
  look_at_recovery(*log, state.get(), &found);
  found.digest = digest_of_directory(found, *log);
  return found;
}

void take_applied(std::uint64_t index, Inspection* found) {
  found->certain_index = std::max(found->certain_index, std::min(index, found->last_index));
  std::erase_if(found->uncertain,
                [&](const ToldEntry& e) { return e.index <= found->certain_index; });
}

Result<std::vector<ToldEntry>> tell_entries(const Path& data, std::uint64_t first,
                                            std::uint64_t last) {
  const auto scratch = Scratch::make();
  if (!scratch) return fail(scratch.error());
  auto log = raft::read_log_despite_damage(data / "raft", (*scratch)->path() / "raft");
  if (!log) return fail(log.error());
  Inspection found;
  const auto state = open_state(data, *log, &found);
  return tell_range(*log, state.get(), found.applied_index, first, last);
}

Lines lines_of(const std::vector<ToldEntry>& entries, std::size_t limit) {
  std::vector<const ToldEntry*> order;
  std::size_t count = 0;
  for (const ToldEntry& entry : entries) {
    order.push_back(&entry);
    count += entry.commands.size();
  }
  if (count > limit) std::ranges::stable_partition(order, &ToldEntry::is_by_people);
  Lines lines;
  std::size_t shown = 0;
  for (const ToldEntry* entry : order) {
    for (const std::string& command : entry->commands) {
      if (shown == limit) break;
      ++shown;
      lines.text += "    " + std::to_string(entry->index) + "  " + command + "\n";
    }
  }
  lines.left_out = count - shown;
  if (lines.text.empty()) lines.text = "    no changes to the state\n";
  return lines;
}

std::string lines_of(const std::vector<ToldEntry>& entries) {
  Lines lines = lines_of(entries, kShownEntries);
  if (lines.left_out > 0) lines.text += "    ... and " + std::to_string(lines.left_out) + " more\n";
  return std::move(lines.text);
}

bool is_usable(const Inspection& found) {
  return found.damage.empty() && found.state_problem.empty() && found.last_index > 0;
}

std::string verdict(const Inspection& found) {
  if (!found.damage.empty()) {
    return "not usable: " + found.damage +
           ". Use another survivor. If there is none, save the state on disk with `dkron snapshot "
           "save FILE --data-dir DIRECTORY`, then create a new cluster from it with `dkron "
           "snapshot restore --as-new-cluster`";
  }
  if (!found.state_problem.empty())
    return "not usable: " + found.state_problem + ". Use another survivor or a backup";
  if (found.last_index == 0 && !found.backup.empty())
    return "empty since a recovery reset this server; its previous data is in " + found.backup;
  if (found.last_index == 0)
    return std::string("empty: there is nothing to recover here. ") + kRestoreAdvice;
  std::string text = "usable: has all entries up to index " + std::to_string(found.last_index) +
                     " of term " + std::to_string(found.last_term);
  if (found.missing_up_to > found.last_index) {
    text += ". Later entries up to index " + std::to_string(found.missing_up_to) +
            " were committed but are missing because the log is damaged; another survivor may have "
            "them";
  }
  const std::uint64_t uncertain = found.last_index - found.certain_index;
  if (uncertain == 1) {
    text += ". The last entry is not known to be committed";
  } else if (uncertain > 1) {
    text += ". The last " + std::to_string(uncertain) + " entries are not known to be committed";
  }
  if (!found.start_problem.empty()) {
    text += ". The server cannot start: " + found.start_problem +
            ". If no other server has the data, `dkron recover` can repair it";
  }
  if (found.is_witness) text += ". The server is a witness";
  if (found.fenced_by != 0) text += ". The server is fenced: the cluster was recovered without it";
  if (found.has_peers_file) text += ". The server will process raft/peers.json at its next start";
  return text;
}

}  // namespace dkron::recover
