// What the executors that run containers share. Pure functions, thread-safe.
#pragma once

#include <cstddef>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "extensions/executor/registry.h"
#include "extensions/executor/remote.h"

namespace dkron::executor {

inline constexpr std::size_t kContainerListLimit = 256;  // Items in one setting.

// Adds the settings `env`, `timeout` and `success_codes`, and fills in the capabilities and checks.
// `check` says why every run would fail, if it would.
Descriptor make_container_descriptor(Descriptor descriptor, Descriptor::Check<RunContext> check);

// Reads `timeout` and `success_codes`.
Result<RemoteRules> read_remote_rules(const Config& config);
// These settings and those that read_remote_rules() needs.
Config keep_settings(const Config& config, std::initializer_list<std::string_view> keys);

// A number of seconds, or a duration. It is `when_empty` if the setting is.
Result<Duration> read_duration(const Config& config, std::string_view key, Duration when_empty);
// Accepts yes and no, in addition to the usual booleans.
Result<bool> read_yes_or_no(const Config& config, std::string_view key);
// The items of a comma-separated list, without blanks and empty items.
Result<std::vector<std::string>> read_list(const Config& config, std::string_view key);
// A setting with the syntax of `env`, as NAME=value entries.
Result<std::vector<std::string>> read_pairs(const Config& config, std::string_view key);
// The words of a command line, or of a JSON list.
Result<std::vector<std::string>> read_container_words(const Config& config, std::string_view key);

// 30 hexadecimal digits that identify this attempt on this node, also after a restart.
std::string attempt_id(const RunContext& context);

// The container's variables as NAME=value entries. Secrets are never journalled, so one variable
// lists those that hold secrets, and find_secrets() gets their values back from the container.
Result<std::vector<std::string>> container_environment(const RunContext& context);
std::vector<std::string> find_secrets(const std::vector<std::string>& environment);

}  // namespace dkron::executor
