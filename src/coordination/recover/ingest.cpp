#include "coordination/recover/ingest.h"

#include <algorithm>
#include <set>

#include "coordination/recover/backup/backup_source.h"
#include "coordination/recover/peers_file.h"
#include "coordination/recover/recovery.h"
#include "core/state/views.h"
#include "lib/base/log.h"
#include "storage/raft/identity.h"
#include "storage/raft/log/offline_log.h"
#include "storage/store/offline.h"

namespace dkron::recover {
namespace {

constexpr const char* kWay = "peers.json";  // Of the record.

std::unexpected<Error> failed(const Error& error, std::string_view what) {
  return fail(error.code, "recovery failed" + std::string(what) + ": " + error.message);
}

Result<std::vector<raft::Server>> read_peers(const Path& file) {
  if (std::filesystem::is_directory(file)) {
    return fail(ErrorCode::InvalidArgument, "read " + file.string() + ": is a directory");
  }
  auto text = read_file(file, kPeersFileLimitBytes);
  if (!text) return fail(text.error());
  return parse_peers(*text);
}

std::string names_and_addresses_of(const std::vector<raft::Server>& servers) {
  std::string names;
  for (const raft::Server& server : servers) {
    names += (names.empty() ? "" : ", ") + server.node_name + " (" + server.address +
             (server.is_voter ? ")" : ", non-voter)");
  }
  return names;
}

Path peers_path(const Path& data_directory) {
  return data_directory / "raft" / "peers.json";
}

bool has_peers_file(const Path& data_directory) {
  std::error_code error;
  return std::filesystem::exists(
      std::filesystem::symlink_status(peers_path(data_directory), error));
}

bool lists_others(const std::vector<raft::Server>& peers, const std::string& own_name) {
  return std::any_of(peers.begin(), peers.end(), [&own_name](const raft::Server& peer) {
    return peer.is_voter && peer.node_name != own_name;
  });
}

std::set<std::string> voters_of(const std::vector<raft::Server>& servers) {
  std::set<std::string> names;
  for (const raft::Server& server : servers) {
    if (server.is_voter) names.insert(server.node_name);
  }
  return names;
}

// Whether the last recovery was made by a peers.json for this group.
bool was_ordered(const Path& data_directory, const std::set<std::string>& voters) {
  const auto state = store::open_offline(data_directory / "store" / "db");
  const auto recoveries = state ? state::read_recoveries(**state) : fail(state.error());
  if (!recoveries || recoveries->list().empty()) return false;
  const store::Recovery& last = *recoveries->list().rbegin();
  const std::set<std::string> ordered(last.new_voters().begin(), last.new_voters().end());
  return last.way() == kWay && ordered == voters;
}

// What a peers.json is to the data of this server.
enum class Meaning {
  Order,
  // The group that it lists is there, or on the way to its size.
  IsThere,
  // It was carried out, and the group has grown since. Whoever writes it before every start would
  // throw away what the others have taken on while this server was down.
  Repeated,
};
Meaning meaning_of(const Path& data_directory, const std::vector<raft::Server>& peers) {
  if (joins_only(data_directory)) return Meaning::IsThere;
  const auto log = raft::read_log(data_directory / "raft", data_directory / "recovery.reading");
  if (!log || log->is_empty()) return Meaning::Order;
  const std::set<std::string> listed = voters_of(peers);
  const std::set<std::string> present = voters_of(log->configuration);
  const bool is_repeated = was_ordered(data_directory, listed);
  // A server that is alone recovers all the same, once: operators wait for the lines in its log.
  if (present == listed && (is_repeated || listed.size() > 1)) return Meaning::IsThere;
  if (!is_repeated) return Meaning::Order;
  return std::ranges::includes(listed, present) ? Meaning::IsThere : Meaning::Repeated;
}

Result<void> refuse_repeated(const Path& file) {
  return fail(
      ErrorCode::Conflict,
      "recovery refused: this peers.json was already applied, and servers that have joined since "
      "then may have newer data. Delete " +
          file.string() +
          " and start all servers. If the other servers are permanently lost, run `dkron recover`");
}

void tell_state(const Order& order, const Report& report) {
  log::info("recovery: Recovered the cluster state",
            {{"last_index", report.last_index},
             {"last_term", report.last_term},
             {"replayed_entries", report.replayed_entries},
             {"certain_index", report.certain_index},
             {"old_servers", names_and_addresses_of(report.old_configuration)},
             {"new_servers", names_and_addresses_of(order.peers)},
             {"recovery_epoch", report.epoch}});
  if (const BackupReport& backup = report.continuous_backup; !backup.problem.empty()) {
    log::warning("recovery: The continuous backup may have changes that were not recovered",
                 {{"result", describe(backup)}, {"error", backup.problem}});
  } else if (!backup.location.empty()) {
    log::info("recovery: Read the continuous backup", {{"result", describe(backup)}});
  }
  if (report.kept_index > report.certain_index) {
    log::warning("recovery: Applied log entries that were not known to be committed",
                 {{"first", report.certain_index + 1}, {"last", report.kept_index}});
  }
}

}  // namespace

// Also when the file cannot be moved: it would only be looked at again.
void put_away_peers_file(const Path& data_directory) {
  const Path file = peers_path(data_directory);
  const Path done = file.string() + ".done";
  std::error_code error;
  std::filesystem::rename(file, done, error);
  log::info("recovery: Ignoring peers.json: the Raft configuration needs no recovery",
            {{"kept_in", error ? file.string() : done.string()}});
}

void tell_done(const Order& order, const Report* report, const Path& backup) {
  if (report != nullptr) tell_state(order, *report);
  log::info("deleted peers.json file after successful recovery", {{"kept_in", backup.string()}});
}

std::optional<Order> find_common_order(const Path& data_directory, const std::string& node_name,
                                       const std::string& advertised_address) {
  if (is_decided(data_directory) || !has_peers_file(data_directory)) return std::nullopt;
  auto peers = read_peers(peers_path(data_directory));
  if (!peers || !lists_others(*peers, node_name)) return std::nullopt;
  std::vector<std::string> warnings;
  if (!check_peers(*peers, node_name, advertised_address, &warnings)) return std::nullopt;
  if (meaning_of(data_directory, *peers) != Meaning::Order) return std::nullopt;
  Order order;
  order.data_directory = data_directory;
  order.node_name = node_name;
  order.way = kWay;
  order.peers = std::move(*peers);
  for (const raft::Server& peer : order.peers) {
    if (peer.node_name == node_name) order.address = peer.address;
  }
  for (const std::string& warning : warnings) log::warning("recovery: " + warning);
  return order;
}

std::vector<Path> find_misplaced_peers_files(const Path& data_directory) {
  if (has_peers_file(data_directory)) return {};
  std::error_code error;
  const Path parent = (std::filesystem::absolute(data_directory, error) / "..").lexically_normal();
  std::vector<Path> files;
  for (const Path& directory : {data_directory, data_directory / "store", parent}) {
    if (std::filesystem::exists(directory / "peers.json", error))
      files.push_back(directory / "peers.json");
  }
  return files;
}

std::vector<raft::Server> find_left_out(const Path& data_directory, const std::string& node_name) {
  if (is_decided(data_directory) || !has_peers_file(data_directory)) return {};
  const auto peers = read_peers(peers_path(data_directory));
  if (!peers || meaning_of(data_directory, *peers) != Meaning::Order) return {};
  const std::set<std::string> listed = voters_of(*peers);
  auto log =
      raft::read_log_despite_damage(data_directory / "raft", data_directory / "recovery.reading");
  if (!log) return {};
  std::erase_if(log->configuration, [&](const raft::Server& server) {
    return server.node_name == node_name || listed.contains(server.node_name);
  });
  return std::move(log->configuration);
}

Result<void> recover_at_start(const Path& data_directory, const std::string& node_name,
                              const std::string& address, const Clock& clock) {
  if (is_decided(data_directory)) {
    auto finished = finish(data_directory);
    if (!finished) return failed(finished.error(), "");
    log::info("recovery: Completed an interrupted recovery", {{"backup", finished->string()}});
  }
  // Of an attempt that never came so far.
  if (auto removed = give_up(data_directory); !removed) return failed(removed.error(), "");
  const Path file = peers_path(data_directory);
  if (!has_peers_file(data_directory)) {
    for (const Path& misplaced : find_misplaced_peers_files(data_directory)) {
      log::warning("recovery: Ignoring peers.json outside raft/; to recover, move it into raft/",
                   {{"file", misplaced.string()}, {"expected", file.string()}});
    }
    return {};
  }
  log::info("found peers.json file, recovering Raft configuration...", {{"file", file.string()}});
  auto peers = read_peers(file);
  if (!peers) {
    log::warning(
        "recovery: Expected peers.json to be a list with one object for each surviving server",
        {{"example", R"([{"id": "node1", "address": "10.0.0.1:6868"}])"}});
    return failed(peers.error(), " to parse peers.json");
  }
  std::vector<std::string> warnings;
  auto checked = check_peers(*peers, node_name, address, &warnings);
  if (!checked) return failed(checked.error(), "");
  const Meaning meaning = meaning_of(data_directory, *peers);
  if (meaning == Meaning::IsThere) {
    put_away_peers_file(data_directory);
    return {};
  }
  if (meaning == Meaning::Repeated) return refuse_repeated(file);
  if (lists_others(*peers, node_name)) {
    // find_common_order() did not see it: it was written while this server started.
    return fail(ErrorCode::Conflict,
                "recovery failed: peers.json changed during startup. Start the server again");
  }
  for (const std::string& warning : warnings) log::warning("recovery: " + warning);
  Order order;
  order.data_directory = data_directory;
  order.node_name = node_name;
  order.address = address;
  order.way = kWay;
  order.peers = std::move(*peers);
  order.backup_location = find_backup_location(data_directory);
  auto report = prepare(order, clock);
  if (!report) return failed(report.error(), "");
  if (auto decided = decide(data_directory); !decided) return failed(decided.error(), "");
  auto backup = finish(data_directory);
  if (!backup) return failed(backup.error(), "");
  tell_done(order, &*report, *backup);
  return {};
}

}  // namespace dkron::recover
