#include "recover/online/live_group.h"

#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/log.h"
#include "net/loop.h"
#include "raft/identity.h"
#include "raft/offline_log.h"
#include "recover/ingest.h"
#include "recover/left_behind.h"
#include "recover/online/group_search.h"
#include "recover/online/meeting.h"
#include "recover/outdated_mark.h"
#include "recover/recovery.h"

namespace dkron::recover {
namespace {

constexpr Duration kAskLimit = seconds(2);

// Blocks, on a loop of its own.
std::vector<FoundServer> search(const std::vector<raft::Server>& servers, const rpc::Standing& own,
                                const rpc::Client::Options::Tls& tls) {
  net::Loop loop;
  const auto client = rpc::Client::make(loop, {{}, false, tls});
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

// One of these that knows a leader, if possible of our cluster; not of our own group.
std::optional<FoundServer> find_led(const std::vector<raft::Server>& servers,
                                    const rpc::Standing& own,
                                    const rpc::Client::Options::Tls& tls) {
  if (servers.empty()) return std::nullopt;
  std::optional<FoundServer> foreign;
  for (FoundServer& server : search(servers, own, tls)) {
    const rpc::Standing& other = server.standing;
    const bool is_ours = other.cluster_id == 0 || other.cluster_id == own.cluster_id;
    const bool is_own_group =
        is_ours && own.recovery_epoch != 0 && other.recovery_epoch == own.recovery_epoch;
    if (!other.has_leader || is_own_group) continue;
    if (is_ours) return std::move(server);
    foreign = std::move(server);
  }
  return foreign;
}

bool is_of_another_cluster(const FoundServer& server, std::uint64_t own_cluster) {
  return server.standing.cluster_id != 0 && server.standing.cluster_id != own_cluster;
}

// What this server says of itself before it runs. `recovery_epoch` is left out of one that is yet
// to be recovered: those of its own group are to be found.
Result<rpc::Standing> read_standing(const Path& data) {
  const auto stored = raft::read_identity(data / "raft");
  if (!stored) return fail(stored.error());
  rpc::Standing own;
  if (*stored) {
    own.cluster_id = (*stored)->identity.cluster_id;
    own.recovery_epoch = (*stored)->identity.recovery_epoch;
  }
  return own;
}

}  // namespace

std::string give_way_text(const FoundServer& led, const Path& data) {
  const auto own = raft::read_identity(data / "raft");
  const std::uint64_t own_epoch = own && *own ? (*own)->identity.recovery_epoch : 0;
  if (raft::recovery_count(led.standing.recovery_epoch) == raft::recovery_count(own_epoch)) {
    return "recovery refused: " + led.name +
           " has a leader and was recovered separately from this server (split brain). Compare the "
           "two with `dkron recover plan DIR URL`. Then empty this server's data directory, or "
           "stop the other side permanently";
  }
  const std::string backup = recover::find_backup(data, led.standing.recovery_epoch);
  return "recovery refused: " + led.name +
         " has a leader: the pre-recovery cluster is running again (split brain). To rejoin it, " +
         (backup.empty() ? "empty this server's data directory"
                         : "replace raft/, store/ and identity.json with the copies in " + backup) +
         " and start this server again. To keep the recovered data instead, and lose the other "
         "side's later changes, stop those servers permanently first";
}

Result<void> check_before_recovery(const Path& data, const std::string& node_name,
                                   const rpc::Client::Options::Tls& tls) {
  // What a peers.json replaces may be the outcome of an apply that never started.
  if (auto checked = check_after_recovery(data, tls); !checked) return checked;
  auto own = read_standing(data);
  if (!own) return fail(own.error());
  own->recovery_epoch = 0;
  const auto led = find_led(recover::find_left_out(data, node_name), *own, tls);
  if (!led) return {};
  if (is_of_another_cluster(*led, own->cluster_id))
    return fail(ErrorCode::Conflict, foreign_text(*led, own->cluster_id));
  return fail(ErrorCode::Conflict,
              "recovery refused: " + led->name +
                  " has a leader, so there is nothing to recover. Delete raft/peers.json and start "
                  "this server again. If the others were recovered without it, empty its data "
                  "directory first. Nothing was changed");
}

// The mark keeps it from taking over in a moment in which the others are away.
Result<void> check_after_recovery(const Path& data, const rpc::Client::Options::Tls& tls) {
  const auto left_behind = recover::read_left_behind(data / "raft");
  if (!left_behind) return fail(left_behind.error());
  if (left_behind->servers.empty()) return {};
  auto own = read_standing(data);
  if (!own) return fail(own.error());
  const auto log = raft::read_log(data / "raft", data / "recovery.reading");
  if (!log) return {};  // The start that follows says what is wrong.
  own->last_index = log->last_index();
  const auto led = find_led(left_behind->servers, *own, tls);
  if (!led) return {};
  if (is_of_another_cluster(*led, own->cluster_id))
    return fail(ErrorCode::Conflict, foreign_text(*led, own->cluster_id));
  const std::uint64_t recoveries = raft::recovery_count(own->recovery_epoch);
  const RecoveredGroup group{own->cluster_id,
                             own->recovery_epoch,
                             {{{}, length_at(left_behind->taken_index, recoveries - 1)}},
                             own->last_index,
                             false};
  const bool goes_on =
      is_for_us(group, led->standing) ? !gives_way(group, led->standing) : led->standing.gives_way;
  if (goes_on) return {};
  const std::string reason = give_way_text(*led, data);
  recover::mark_outdated(data, reason);
  return fail(ErrorCode::Conflict, reason);
}

Result<void> recover_before_start(const Path& data_directory, const std::string& node_name,
                                  const std::string& rpc_address,
                                  const rpc::Client::Options::Tls& tls) {
  const bool was_interrupted = is_decided(data_directory);
  auto recovered = check_before_recovery(data_directory, node_name, tls);
  if (!recovered) return recovered;
  recovered = recover_at_start(data_directory, node_name, rpc_address, system_clock());
  if (recovered && was_interrupted) recovered = check_after_recovery(data_directory, tls);
  if (!recovered) return recovered;
  return check_not_outdated(data_directory);
}

}  // namespace dkron::recover
