// The defaults and refusals that keep a node closed until its operator decides otherwise.
//
// They depend on the settings and on what the data directory holds. A start, --check-config and
// `dkron upgrade check` all use these functions. Pure functions, thread-safe.
#pragma once

#include <string>
#include <vector>

#include "domain/config/config.h"
#include "domain/config/setting_change.h"

namespace dkron::config {

// Whether a caller of the API and the RPC port needs a token, a password or a certificate.
bool authenticates_callers(const Config& config);

// Whether StoredNode::network_address can make a difference. Finding it may be slow.
bool may_default_to_loopback(const Config& config);

// Whether the node must not serve a state that has tokens.
bool must_not_serve_tokens(const Config& config);

// Sets the addresses and the executors that the settings leave open, by Config::stored.
void apply_safe_defaults(Loaded* loaded);

// The names that a request's Host may have, besides addresses and localhost. Empty: any.
std::vector<std::string> accepted_hosts(const Config& config);

// The names and patterns of the environment variables that hold or locate the node's credentials.
std::vector<std::string> own_variables(const Config& config);

// What is known only when the node is about to listen.
struct Surroundings {
  std::string open_listener{};  // Such as "bind-addr is 10.0.0.1". Empty: all are on loopback.
  bool has_tokens = false;      // In the stored state.
};

// Why the node must not start. Call apply_safe_defaults() first.
std::vector<SettingChange> find_refusals(const Config& config, const Surroundings& surroundings);

// The refusals, and everything else that the node does differently than 1.3.0.
std::vector<SettingChange> list_setting_changes(const Loaded& loaded,
                                                const Surroundings& surroundings);

// Fails with all of the changes that prevent a start, if there are any.
Result<void> check_none_prevents_start(const std::vector<SettingChange>& changes);

}  // namespace dkron::config
