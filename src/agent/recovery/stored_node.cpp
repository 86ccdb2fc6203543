#include "agent/recovery/stored_node.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <optional>

#include "coordination/recover/peers_file.h"
#include "coordination/recover/recovery.h"
#include "domain/config/readings.h"
#include "lib/base/text/go_text.h"
#include "storage/raft/identity.h"

namespace dkron::agent {
namespace {

Path peers_file_of(const config::Config& config) {
  return config.data_dir / "raft" / "peers.json";
}

// A peers.json can rename a server.
bool is_named_in_peers_file(const config::Config& config) {
  const auto peers =
      read_file(peers_file_of(config), recover::kPeersFileLimitBytes)
          .and_then([](const std::string& text) { return recover::parse_peers(text); });
  return peers && std::ranges::contains(*peers, config.node_name, &raft::Server::node_name);
}

// A damaged identity is reported when the directory is opened.
std::optional<std::string> find_stored_name(const Path& data_dir) {
  const auto stored = raft::read_identity(data_dir / "raft");
  return stored && *stored ? std::optional((*stored)->identity.node_name) : std::nullopt;
}

// A new container has a new host name, but is still the same server.
void use_stored_name(config::Loaded* loaded) {
  config::Config& config = loaded->config;
  if (loaded->has_explicit_name || is_named_in_peers_file(config)) return;
  config.node_name = find_stored_name(config.data_dir).value_or(config.node_name);
}

// The previous reading of the file, if it leads to a server's data and the current one does not.
std::optional<config::Config> find_previous_node(const config::Sources& sources,
                                                 const config::Config& current) {
  auto previous = config::load_previous_reading(sources);
  if (!previous) return std::nullopt;
  use_stored_name(&*previous);
  const config::Config& config = previous->config;
  if (find_stored_name(config.data_dir) != config.node_name) return std::nullopt;
  std::error_code error;
  if (std::filesystem::equivalent(config.data_dir, current.data_dir, error) &&
      (config.node_name == current.node_name || is_named_in_peers_file(current)))
    return std::nullopt;
  return config;
}

}  // namespace

Result<config::Loaded> load_node_settings(const config::Sources& sources) {
  auto current = config::load(sources);
  if (!current || !current->config.server) return current;
  use_stored_name(&*current);
  const auto previous = find_previous_node(sources, current->config);
  if (!previous) return current;
  config::Sources pinned = sources;
  pinned.flags.given["node-name"] = {previous->node_name};
  pinned.flags.given["data-dir"] = {previous->data_dir.string()};
  auto loaded = config::load(pinned);
  if (!loaded) return loaded;
  loaded->warnings.push_back(fmt::format(
      "keeping node-name {} and data-dir {}, because earlier releases read the file that way and "
      "this server's data is there. The file now means {} and {}. Write the values in use into "
      "it, in quotes; or, if that data is obsolete, move it away",
      go::quote(previous->node_name), go::quote(previous->data_dir.string()),
      go::quote(current->config.node_name), go::quote(current->config.data_dir.string())));
  return loaded;
}

Result<void> check_stored_node(const config::Config& config, std::vector<std::string>* warnings) {
  // A start first completes an interrupted recovery, which replaces these files.
  if (!config.server || recover::is_decided(config.data_dir)) return {};
  const Path raft_directory = config.data_dir / "raft";
  if (auto checked = raft::check_not_of_dkron4(raft_directory); !checked) return checked;
  const Path file = peers_file_of(config);
  std::error_code error;
  if (!std::filesystem::exists(std::filesystem::symlink_status(file, error))) {
    const auto stored = raft::read_identity(raft_directory, config.node_name);
    if (!stored && stored.error().code == ErrorCode::Conflict) return fail(stored.error());
    return {};
  }
  if (!std::filesystem::is_regular_file(file, error))
    return invalid(file.string() + " is not a file");
  const auto text = read_file(file, recover::kPeersFileLimitBytes);
  if (!text && text.error().code == ErrorCode::TooLarge) return fail(text.error());
  if (!text) {  // The service may run as a user who can read it.
    warnings->push_back("cannot check peers.json: " + text.error().message);
    return {};
  }
  const auto peers = recover::parse_peers(*text);
  const auto checked =
      peers ? recover::check_peers(*peers, config.node_name, "", warnings) : fail(peers.error());
  if (!checked) return invalid(file.string() + ": " + checked.error().message);
  return {};
}

}  // namespace dkron::agent
