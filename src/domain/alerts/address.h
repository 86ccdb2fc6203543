// The address of a destination: its formats, its checks, and how it is kept secret. Pure functions.
// No error quotes a URL or a key.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "alerts.pb.h"
#include "domain/secrets/keyring.h"

namespace dkron::alerts {

enum class Format : std::uint8_t {
  Slack,
  Discord,
  Mattermost,
  Teams,
  Ntfy,
  PagerDuty,
  Alertmanager,
  Email,
  Webhook
};
inline constexpr std::array<std::string_view, 9> kFormatNames{
    "slack",     "discord",      "mattermost", "teams",  "ntfy",
    "pagerduty", "alertmanager", "email",      "webhook"};

Result<Format> parse_format(std::string_view name);
// Of a destination that is valid.
Format format_of(const store::Destination& destination);
// Whether the receiver keeps incidents itself, and so takes nothing else and does the reminding.
constexpr bool tracks_incidents(Format format) {
  return format == Format::PagerDuty || format == Format::Alertmanager;
}

inline constexpr std::string_view kMailScheme = "mailto:";
inline constexpr std::size_t kUrlLimitBytes = 2'048;
inline constexpr std::size_t kKeyLimitBytes = 1'024;

// Format::Webhook for a URL that it does not recognize.
Format detect_format(std::string_view url);
// Adds what the format implies, such as PagerDuty's URL, and checks the result.
Result<store::DestinationAddress> complete_address(Format format,
                                                   store::DestinationAddress address);

// What follows "v/" in the key of the destination's row. No secret can have such a name.
inline constexpr std::string_view kSecretNamePrefix = "~destination/";

// Sets the address with its target and a new ID. It is encrypted unless `keys` is empty.
void set_address(const secrets::Keyring& keys, const store::DestinationAddress& address,
                 store::Destination* destination);
Result<store::DestinationAddress> open_address(const secrets::Keyring& keys,
                                               const store::Destination& destination);

}  // namespace dkron::alerts
