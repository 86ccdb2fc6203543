#include "domain/config/secrets.h"

#include <algorithm>
#include <array>
#include <cctype>

#include "domain/config/option.h"
#include "lib/base/text/lists.h"

namespace dkron::config {
namespace {

// Tags are on this list because every member receives them, and GET /v1/members returns them.
constexpr auto kPublicTextSettings = std::to_array<std::string_view>({"advertise-addr",
                                                                      "audit-file",
                                                                      "bind-addr",
                                                                      "ca-key-file",
                                                                      "cert-file",
                                                                      "client-crl-file",
                                                                      "cluster-name",
                                                                      "config",
                                                                      "cors-allowed-origins",
                                                                      "credentials-dir",
                                                                      "data-dir",
                                                                      "initial-job-dir",
                                                                      "job-dir",
                                                                      "rescue-dir",
                                                                      "datacenter",
                                                                      "executors-allow",
                                                                      "federation-mode",
                                                                      "http-addr",
                                                                      "http-allowed-hosts",
                                                                      "http-cert-file",
                                                                      "http-key-file",
                                                                      "jwt-audience",
                                                                      "jwt-ca-file",
                                                                      "jwt-groups-claim",
                                                                      "jwt-issuer",
                                                                      "jwt-policy-groups",
                                                                      "key-file",
                                                                      "log-format",
                                                                      "log-level",
                                                                      "node-name",
                                                                      "oidc-ca-file",
                                                                      "oidc-client-id",
                                                                      "oidc-groups-claim",
                                                                      "oidc-issuer",
                                                                      "oidc-name-claim",
                                                                      "oidc-policy-groups",
                                                                      "oidc-redirect-url",
                                                                      "oidc-scopes",
                                                                      "plugin-dir",
                                                                      "profile",
                                                                      "region",
                                                                      "retry-interval",
                                                                      "serf-reconnect-timeout",
                                                                      "shell-env-allow",
                                                                      "shell-env-pass",
                                                                      "shell-words",
                                                                      "snapshot-dir",
                                                                      "tag",
                                                                      "trusted-ca-file",
                                                                      "ui-url"});

// These are shown only if they are plain addresses. A URL or a provider can contain credentials.
constexpr auto kAddressSettings = std::to_array<std::string_view>(
    {"dog-statsd-addr", "join", "mail-host", "otel-endpoint", "retry-join", "statsd-addr"});

const Option* find_agent_option(std::string_view name) {
  const auto options = agent_options();
  const auto found = std::ranges::find(options, name, &Option::name);
  return found == options.end() ? nullptr : &*found;
}

bool is_plain_address(std::string_view text) {
  return std::ranges::all_of(text, [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           std::string_view(".:-_[],").find(c) != std::string_view::npos;
  });
}

bool is_public_value(std::string_view setting, std::string_view value) {
  const Option* option = find_agent_option(setting);
  if (option == nullptr) return false;
  if (option->type != Type::String && option->type != Type::Strings) return true;
  if (std::ranges::contains(kAddressSettings, setting)) return is_plain_address(value);
  return std::ranges::contains(kPublicTextSettings, setting);
}

}  // namespace

std::string mask_value(std::string_view setting, std::string_view value) {
  return std::string(value.empty() || is_public_value(setting, value) ? value : kMask);
}

MaskedSettings mask_settings(const std::map<std::string, std::string>& values) {
  MaskedSettings masked;
  for (const auto& [name, text] : values) {
    std::vector<std::string> items = split_nonempty(text, '\n');
    // An item can span lines, so one secret line masks the whole setting.
    const bool is_public = std::ranges::all_of(
        items, [&setting = name](const auto& item) { return is_public_value(setting, item); });
    masked[name] = is_public ? std::move(items) : std::vector{std::string(kMask)};
  }
  return masked;
}

std::vector<std::string> mask_command_line(std::span<const std::string> arguments) {
  std::vector<std::string> masked;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const std::string& argument = arguments[i];
    const std::string flag = argument.substr(0, argument.find('='));
    const Option* option = flag.starts_with("--") ? find_agent_option(flag.substr(2)) : nullptr;
    if (option == nullptr) {
      masked.emplace_back(argument == "agent" ? std::string_view(argument) : kMask);
    } else if (flag != argument) {
      masked.push_back(flag + "=" + mask_value(option->name, argument.substr(flag.size() + 1)));
    } else {
      masked.push_back(flag);
      if (option->type != Type::Bool && i + 1 < arguments.size())
        masked.push_back(mask_value(option->name, arguments[++i]));
    }
  }
  return masked;
}

}  // namespace dkron::config
