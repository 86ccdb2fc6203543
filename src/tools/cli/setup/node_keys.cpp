#include "tools/cli/setup/node_keys.h"

#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "agent/credentials/startup.h"
#include "agent/recovery/stored_node.h"
#include "agent/secret_store.h"
#include "coordination/trust/key_set.h"
#include "lib/base/paths.h"
#include "lib/base/try.h"
#include "tools/cli/settings.h"

namespace dkron::cli {
namespace {

Result<secrets::Keyring> read_server_keys(const config::Config& config) {
  std::vector<std::string> ignored;
  DK_ASSIGN(auto file_keys, agent::read_secrets_keys(config, &ignored));
  if (!config.credentials.is_on()) return file_keys;
  DK_ASSIGN(const auto own, agent::credential_store_of(config).load());
  if (!trust::holds_keys(own.state.identity())) return file_keys;
  DK_ASSIGN(const auto managed,
            secrets::Keyring::parse(trust::secrets_keys_text(own.state.keys())));
  return managed.followed_by(file_keys);
}

}  // namespace

Result<config::Loaded> load_server_settings(const Flags& flags) {
  DK_ASSIGN(auto sources, process_settings());
  if (const auto file = flags.given.find("config"); file != flags.given.end())
    sources.flags.given.insert(*file);
  sources.flags.given["server"] = {"true"};  // The service may get this as a flag.
  return agent::load_node_settings(sources);
}

std::optional<secrets::Keyring> find_own_keys(const Path& data_dir, const Flags& flags) {
  const auto loaded = load_server_settings(flags);
  if (!loaded || !is_same_path(data_dir, loaded->config.data_dir)) return std::nullopt;
  auto keys = read_server_keys(loaded->config);
  if (!keys) {
    std::fprintf(stderr, "warning: cannot read this server's secrets key: %s\n",
                 keys.error().message.c_str());
  }
  if (!keys || keys->is_empty()) return std::nullopt;
  return std::move(*keys);
}

}  // namespace dkron::cli
