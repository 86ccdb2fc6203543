#include "extensions/executor/http/http_expected.h"

#include "extensions/executor/config_text.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"
#include "lib/net/http/http_url.h"

namespace dkron::executor {
namespace {

constexpr std::size_t kExpectedSettingLimitBytes = 4'096;

// Empty if the run may not use a shared connection. Guessing that is cheaper than parsing headers.
Config connection_settings(const Config& config) {
  Config settings;
  for (const auto& [key, value] : config) {
    const std::string_view name = key;
    if (name != "url" && name != "headers" && !name.starts_with("tls")) continue;
    if (value.size() > kExpectedSettingLimitBytes) return {};
    if (name == "headers") {
      if (ascii_lower(value).find("connection") != std::string::npos) return {};
      continue;
    }
    const auto added = settings.emplace(key, name == "url" ? net::url_origin(value) : value).first;
    if (!value.starts_with(added->second)) return {};  // The URL has a user name.
  }
  return settings;
}

}  // namespace

void ExpectedRequests::add(const Config& config, Instant scheduled) {
  Config settings = connection_settings(config);
  if (settings.empty() || counts_.size() == kGroupLimit) return;
  if (counts_.empty()) timer_->start(Duration(0), [this] { announce(); });
  ++counts_[{scheduled, std::move(settings)}];
}

// The files need no check: the fetcher connects only with those that a run has used successfully.
void ExpectedRequests::announce() {
  for (const auto& [group, count] : std::exchange(counts_, {})) {
    const auto& [scheduled, settings] = group;
    net::FetchOptions request;
    request.url = find_value(settings, "url");
    request.verify_peer = !go::parse_bool(find_value(settings, "tlsNoVerifyPeer")).value_or(false);
    request.ca_file = find_value(settings, "tlsRootCAsFile");
    request.certificate_file = find_value(settings, "tlsCertificateFile");
    request.key_file = find_value(settings, "tlsCertificateKeyFile");
    fetcher_.expect(request, count, scheduled);
  }
}

}  // namespace dkron::executor
