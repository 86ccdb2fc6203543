// What the executors for message brokers share: their descriptor, and readers for their settings.
//
// Errors become warnings, which are logged, so they never quote a URL, a credential or a message.
// Pure functions, thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "extensions/executor/blocking.h"
#include "extensions/executor/registry.h"

namespace dkron::executor {

inline constexpr Duration kBrokerTimeoutLimit = hours(24);
inline constexpr std::size_t kBrokerFieldLimit = 256;  // Of one JSON object.
inline constexpr std::size_t kBrokerServerLimit = 64;  // In one list of addresses.
inline constexpr std::size_t kShortTextBytes = 255;    // AMQP's limit for names and IDs.

// The stage of a run from when it begins to send its message.
inline constexpr const char* kConfirmationStage =
    "waiting for the confirmation; the message may have been published";

// Adds to an error that leaves it open whether the broker has the message.
std::unexpected<Error> fail_unconfirmed(const Error& error);

// Adds the settings `timeout` and `debug` to those given, and fills in the executor and its checks.
// `planner` need not deal with either setting.
Descriptor make_broker_descriptor(TaskLoop& loop, Descriptor descriptor,
                                  std::string_view default_timeout, const Planner& planner,
                                  const BlockingLimits& limits = {});

struct TlsSettings {
  std::string_view ca_file = "tlsCAFile";
  std::string_view certificate_file = "tlsCertFile";
  std::string_view key_file = "tlsKeyFile";
  std::string_view skip_verification = "tlsInsecureSkipVerify";
  bool keeps_system_cas = false;  // Whether the library trusts them even with a CA file.
};

// Appends the TLS settings under these names.
std::vector<Setting> with_tls_settings(const TlsSettings& tls, std::vector<Setting> settings);

// The run ID: JOB/GROUP/TARGET, which is the same for every attempt, on any node. It is
// printable ASCII and at most kShortTextBytes long.
std::string deduplication_key(const RunContext& context);

// The run's payload if it has one, or else `configured`.
std::string message_body(const RunContext& context, std::string_view configured);

// Text that is not a boolean counts as false; config_warnings() says so.
bool read_flag(const Config& config, std::string_view key, bool when_empty = false);

// Nullopt if the setting is empty.
Result<std::optional<std::int64_t>> read_number(const Config& config, std::string_view key,
                                                std::int64_t highest);

// The items of a comma-separated list, without blanks and empty items.
Result<std::vector<std::string>> read_servers(const Config& config, std::string_view key);

// Fails if only one of the two settings has a value.
Result<void> check_pair(const Config& config, std::string_view first, std::string_view second);

struct BrokerField {
  std::string name;
  std::variant<std::string, std::int64_t, double, bool> value;
  std::string text;  // The value of a string; otherwise its JSON.
};

// A setting that holds a flat JSON object. If it comes from a secret, its values are added to
// `hidden`.
Result<std::vector<BrokerField>> read_fields(const RunContext& context, const std::string& key,
                                             std::vector<std::string>* hidden);

// A text that differs whenever one of these settings does, for BlockingWork::destination.
std::string join_settings(const Config& config, std::initializer_list<std::string_view> keys);

}  // namespace dkron::executor
