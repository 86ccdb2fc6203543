#include "agent/directories/stored_facts.h"

#include <string>
#include <vector>

#include "agent/addresses.h"
#include "coordination/gossip/serf/snapshot_file.h"
#include "coordination/recover/join_mark.h"
#include "coordination/recover/peers_file.h"
#include "core/state/access/access_rows.h"
#include "domain/config/safe_defaults.h"
#include "lib/base/paths.h"
#include "lib/base/scratch.h"
#include "lib/base/text/lists.h"
#include "lib/base/try.h"
#include "storage/raft/log/offline_log.h"
#include "storage/store/keys.h"
#include "storage/store/offline.h"

namespace dkron::agent {
namespace {

constexpr const char* kHttpOnlyMark = "runs-only-http";

// The last address of every member, also of those that have stopped, such as this node itself.
std::vector<std::string> remembered_addresses(const Path& data_dir) {
  const std::string text =
      read_file(data_dir / "members.snapshot", gossip::kMaxSnapshotBytes).value_or("");
  std::string arrivals;
  for (const std::string_view line : split_at(text, '\n')) {
    if (line.starts_with("alive:")) arrivals.append(line).append("\n");
  }
  std::vector<std::string> addresses;
  if (const auto records = gossip::parse_snapshot(arrivals, gossip::AfterLeave::Rejoin)) {
    for (const auto& [name, address] : records->alive) addresses.push_back(address);
  }
  return addresses;
}

// Reading the log copies it, so it is only the last resort.
std::vector<raft::Server> stored_servers(const Path& data_dir, bool may_read_log) {
  const Path directory = data_dir / "raft";
  if (const auto text = read_file(directory / "peers.json", recover::kPeersFileLimitBytes))
    return recover::parse_peers(*text).value_or(std::vector<raft::Server>());
  if (!may_read_log || !path_exists(directory)) return {};
  const auto scratch = Scratch::make();
  if (!scratch) return {};
  const auto contents = raft::read_log(directory, (*scratch)->path() / "log");
  return contents ? contents->configuration : std::vector<raft::Server>();
}

std::string find_network_address(const Path& data_dir) {
  std::vector<std::string> addresses = remembered_addresses(data_dir);
  for (const raft::Server& server : stored_servers(data_dir, addresses.empty()))
    addresses.push_back(server.address);
  addresses.push_back(recover::read_join_target(data_dir).gossip_address);
  for (const std::string& address : addresses) {
    const auto split = config::split_host_port(address, 0);
    if (split && !split->host.empty() && !is_loopback_host(split->host)) return split->host;
  }
  return "";
}

}  // namespace

config::StoredNode read_stored_node(const config::Config& config) {
  const Path& data = config.data_dir;
  return {
      .has_data = path_exists(data / "runs") || path_exists(data / "identity.json"),
      .runs_only_http = path_exists(data / kHttpOnlyMark),
      .network_address = config::may_default_to_loopback(config) ? find_network_address(data) : ""};
}

bool has_stored_tokens(const Path& data_dir) {
  const auto reader = store::open_offline(data_dir / "store" / "db");
  if (!reader) return false;
  bool is_found = false;
  const auto scanned = (*reader)->scan(state::kTokenRows, store::keys::end_of(state::kTokenRows),
                                       [&is_found](std::string_view, std::string_view) {
                                         is_found = true;
                                         return false;
                                       });
  return scanned && is_found;
}

Result<void> remember_default_executors(const config::Config& config) {
  const Path mark = config.data_dir / kHttpOnlyMark;
  const bool is_restricted =
      config.has_default_executors && config.allowed_executors && !config.is_witness;
  if (is_restricted == path_exists(mark)) return {};
  // Once the server has run other jobs, losing the setting must not stop them unnoticed.
  if (std::error_code ignored; !is_restricted) {
    std::filesystem::remove(mark, ignored);
    return {};
  }
  DK_TRY(make_directories(config.data_dir));
  return write_file_durably(mark, "");
}

}  // namespace dkron::agent
