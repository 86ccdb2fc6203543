#include "coordination/recover/online/live_group.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "coordination/recover/fence.h"
#include "coordination/recover/ingest.h"
#include "coordination/recover/left_behind.h"
#include "coordination/recover/online/group_search.h"
#include "coordination/recover/outdated_mark.h"
#include "coordination/recover/recovery.h"
#include "lib/base/log.h"
#include "lib/base/try.h"
#include "lib/net/loop.h"
#include "storage/raft/identity.h"
#include "storage/raft/log/offline_log.h"

namespace dkron::recover {
namespace {

constexpr Duration kAskLimit = seconds(2);
constexpr Duration kElectionPoll = milliseconds(500);
constexpr int kElectionPolls = 4;

// Blocks, on a loop of its own.
std::vector<FoundServer> search(const std::vector<raft::Server>& servers, const rpc::Standing& own,
                                const rpc::Client::Options::Tls& tls) {
  net::Loop loop;
  const auto client =
      rpc::Client::make(loop, {own.node_name.empty() ? "recovery" : own.node_name, false, tls});
  const auto search = std::make_shared<GroupSearch>(*client, own);
  std::vector<FoundServer> found;
  const auto limit = loop.make_timer();
  limit->start(kAskLimit, [&search] { search->stop(); });
  search->start(servers, [&](std::vector<FoundServer> all) {
    found = std::move(all);
    loop.stop();
  });
  loop.run();
  return found;
}

// Whose data would be thrown away there nobody knows here, so nobody is told to delete any.
std::string foreign_text(const FoundServer& led, std::uint64_t own_cluster) {
  const std::string other = std::to_string(led.standing.cluster_id);
  return "recovery refused: " + led.name + " belongs to another cluster, " + other +
         ", which was bootstrapped without the data of this server (cluster " +
         std::to_string(own_cluster) +
         "). Keep this data directory: it may hold the last copy of the jobs. Stop the servers of "
         "cluster " +
         other +
         " and move their data directories aside (`dkron snapshot save` can back them up). Then "
         "start this server, followed by the others, which will join it. Nothing was changed";
}

// Old servers that can elect a leader are about to do so.
bool is_electing(const std::vector<FoundServer>& found, const rpc::Standing& own) {
  const auto is_old = [&own](const FoundServer& server) {
    const rpc::Standing& other = server.standing;
    return other.cluster_id == own.cluster_id && !other.is_waiting && other.fenced_by == 0 &&
           !other.has_leader;
  };
  const auto first = std::ranges::find_if(found, is_old);
  if (first == found.end() || first->standing.servers.empty()) return false;
  const auto voters = std::ranges::count_if(first->standing.servers, &raft::Server::is_voter);
  const auto can_vote = [&](const FoundServer& other) {
    const auto& servers = first->standing.servers;
    const auto listed =
        std::ranges::find(servers, other.standing.node_name, &raft::Server::node_name);
    return is_old(other) && (listed == servers.end() || listed->is_voter);
  };
  return std::ranges::count_if(found, can_vote) > voters / 2;
}

// The servers that must not have a leader.
struct OldCluster {
  std::vector<raft::Server> servers;
  std::string previous_address{};  // See LeftBehind, also for the next one.
  std::uint64_t overruled_epoch = 0;
};

// One of them that knows a leader, if possible of our cluster; not of our own recovery epoch.
std::optional<FoundServer> find_led(OldCluster old, const rpc::Standing& own,
                                    const StartingServer& server) {
  // A server at another address may be a copy, which overrules nobody.
  if (old.previous_address != server.rpc_address) {
    old.overruled_epoch = 0;
    // Without a name, it is found only if it belongs to our cluster.
    if (!old.previous_address.empty()) old.servers.push_back({0, "", old.previous_address, true});
  }
  if (old.servers.empty()) return std::nullopt;
  std::vector<FoundServer> found = search(old.servers, own, server.tls);
  for (int polls = 0; polls < kElectionPolls && is_electing(found, own); ++polls) {
    std::this_thread::sleep_for(kElectionPoll);
    found = search(old.servers, own, server.tls);
  }
  std::optional<FoundServer> foreign;
  for (FoundServer& one : found) {
    const rpc::Standing& other = one.standing;
    const bool is_ours = other.cluster_id == 0 || other.cluster_id == own.cluster_id;
    const bool is_expected =
        is_ours && other.recovery_epoch != 0 &&
        (other.recovery_epoch == own.recovery_epoch || other.recovery_epoch == old.overruled_epoch);
    if (!other.has_leader || is_expected) continue;
    if (is_ours) return std::move(one);
    foreign = std::move(one);
  }
  return foreign;
}

bool is_of_another_cluster(const FoundServer& server, std::uint64_t own_cluster) {
  return server.standing.cluster_id != 0 && server.standing.cluster_id != own_cluster;
}

// What this server says of itself before it runs. `recovery_epoch` is left out of one that is yet
// to be recovered: those of its own group are to be found.
Result<rpc::Standing> read_standing(const Path& data) {
  DK_ASSIGN(const auto stored, raft::read_identity(data / "raft"));
  rpc::Standing own;
  if (stored) {
    own.cluster_id = stored->identity.cluster_id;
    own.recovery_epoch = stored->identity.recovery_epoch;
  }
  return own;
}

std::string refusal_text(const FoundServer& led, const rpc::Standing& own, const Path& data) {
  if (is_of_another_cluster(led, own.cluster_id)) return foreign_text(led, own.cluster_id);
  const std::string rejoin = "run `dkron recover rejoin --data-dir " + data.string() + "`";
  if (raft::recovery_count(led.standing.recovery_epoch) >=
      raft::recovery_count(own.recovery_epoch)) {
    return "recovery refused: " + led.name +
           " has a leader and was recovered separately from this server. To join it, " + rejoin +
           " and start this server again";
  }
  const std::string backup = find_backup(data, led.standing.recovery_epoch);
  return "recovery refused: " + led.name +
         " has a leader: the pre-recovery cluster is running again. To rejoin it, " +
         (backup.empty()
              ? ""
              : "replace raft/, store/ and identity.json with the copies in " + backup + ", or ") +
         rejoin + ". Then start this server again";
}

// `is_checked`: the old servers were asked a moment ago, before peers.json was applied.
Result<void> check_until_final(const StartingServer& server, bool is_checked) {
  const Path& data = server.data_directory;
  DK_ASSIGN(auto left, read_left_behind(data / "raft"));
  if (left.is_final) return {};
  DK_ASSIGN(const auto own, read_standing(data));
  const auto log = raft::read_log(data / "raft", data / "recovery.reading");
  if (!log) return {};  // The start that follows says what is wrong.
  // Only a leader appends entries, so this also recognises a final recovery of release 0.1.0.
  if (left.overruled_epoch == 0 && log->last_index() > left.taken_index + kIndexStep) return {};
  if (is_checked) left.servers.clear();
  const auto led =
      find_led({left.servers, left.previous_address, left.overruled_epoch}, own, server);
  if (!led) return {};
  const std::string reason = refusal_text(*led, own, data);
  if (!is_of_another_cluster(*led, own.cluster_id)) mark_outdated(data, reason);
  return fail(ErrorCode::Conflict, reason);
}

Result<void> check_left_out(std::vector<raft::Server> left_out, const StartingServer& server) {
  if (left_out.empty()) return {};
  DK_ASSIGN(auto own, read_standing(server.data_directory));
  own.recovery_epoch = 0;
  DK_ASSIGN(const auto fence, read_fence(server.data_directory));
  OldCluster old{std::move(left_out)};
  if (fence) {
    old.servers.insert(old.servers.end(), fence->servers.begin(), fence->servers.end());
    old.previous_address = fence->own_address;
    old.overruled_epoch = fence->epoch;
  }
  const auto led = find_led(std::move(old), own, server);
  if (!led) return {};
  if (is_of_another_cluster(*led, own.cluster_id))
    return fail(ErrorCode::Conflict, foreign_text(*led, own.cluster_id));
  return fail(ErrorCode::Conflict,
              "recovery refused: " + led->name +
                  " has a leader, so there is nothing to recover. Delete raft/peers.json and start "
                  "this server again. Nothing was changed");
}

}  // namespace

Result<void> check_before_recovery(const StartingServer& server) {
  // What a peers.json replaces may be the outcome of an apply that never started.
  DK_TRY(check_until_final(server, false));
  return check_left_out(find_left_out(server.data_directory, server.node_name), server);
}

Result<void> recover_before_start(const StartingServer& server) {
  const Path& data = server.data_directory;
  const bool leaves_out_servers = !find_left_out(data, server.node_name).empty();
  std::error_code ignored;
  const bool has_peers_file = std::filesystem::exists(data / "raft" / "peers.json", ignored);
  auto result =
      has_peers_file && !is_decided(data) ? check_before_recovery(server) : Result<void>();
  if (result) result = recover_at_start(data, server.node_name, server.rpc_address, system_clock());
  if (result && !server.was_surveyed) result = check_until_final(server, leaves_out_servers);
  return result ? check_not_outdated(data) : result;
}

}  // namespace dkron::recover
