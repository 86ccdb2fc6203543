// What `dkron init` and `dkron join` share: a node's directories and its dkron.yml. Blocking.
#pragma once

#include <array>
#include <string>
#include <vector>

#include "domain/config/config.h"
#include "tools/cli/api_command.h"
#include "tools/cli/setup/service.h"

namespace dkron::cli {

// The flags of `dkron agent` that are copied into dkron.yml.
inline constexpr std::array kCopiedSettings{
    "advertise-addr", "advertise-rpc-port", "bind-addr", "datacenter", "federation-mode",
    "http-addr",      "leader-priority",    "region",    "rpc-port"};
// The flags of both commands, after `own`.
std::vector<Option> setup_options(std::vector<Option> own);
// Empty if the flag was not given.
std::string given_value(const Flags& flags, std::string_view name);
// The value of --backup, with a directory made absolute.
std::string backup_location(const Flags& flags);

// True also for a broken link.
bool is_present(const Path& path);
Path default_config_dir();

struct NodeFiles {
  static Result<NodeFiles> from(const Flags& flags);

  Path config_dir{};
  Path data_dir{};
  Path job_dir{};  // Empty: the caller cannot create the default one.
  NodeUser user{};

  Path config_file() const { return config_dir / "dkron.yml"; }
  Path credentials_dir() const { return config_dir / "credentials"; }
  // The configuration of an init that has not finished.
  Path unfinished_file() const { return config_dir / "unfinished-init"; }

  // The package's untouched file does not count.
  bool has_config() const;
  // Creates config_dir, and keeps a second init or join out of it.
  Result<UniqueFd> lock() const;
  Result<void> make_node_directories() const;
  Result<void> write_draft(const Path& draft, const std::string& text) const;
  Result<void> install_draft(const Path& draft) const;

  std::string start_command() const;
  // Starts the service and returns true, or prints how to start the node.
  Result<bool> start(const Flags& flags) const;
};

// A line of dkron.yml.
std::string text_setting(const std::string& name, const std::string& value);
std::string list_setting(const std::string& name, const std::vector<std::string>& values);
// The text of dkron.yml. Fails if a node could not start with it.
Result<std::string> make_config(const NodeFiles& files, const Flags& flags, const std::string& name,
                                bool is_server, bool is_witness = false);
// Ignores the environment, which the service does not share.
Result<config::Loaded> load_config_file(const Path& file);
Result<config::Loaded> load_config_text(const std::string& text);

inline constexpr const char* kServerExecutorsNote =
    "Servers hold the cluster's keys, so they run only HTTP jobs. Shell jobs need an agent.";

// The settings of the node on this machine: those of --config, or else those that setup wrote.
Result<config::Sources> local_node_settings(const Flags& flags);

}  // namespace dkron::cli
