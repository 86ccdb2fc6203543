#include "extensions/executor/pubsub/pubsub_tokens.h"

#include <algorithm>
#include <utility>

namespace dkron::executor {
namespace {

constexpr Duration kPubSubTokenMargin = seconds(60);
// The request cannot be canceled, so this also limits how long it occupies an abandoned thread.
constexpr Duration kPubSubTokenRequestLimit = seconds(30);
constexpr std::size_t kPubSubCachedTokenLimit = 64;

constexpr cloud::GoogleNeeds kPubSubNeeds{
    .scope = "https://www.googleapis.com/auth/pubsub",
    .accepts_users = true,
    .hint =
        "no Google credentials were found: set credentialsFile in the job or "
        "GOOGLE_APPLICATION_CREDENTIALS on the node, or attach a service account to the machine"};

}  // namespace

std::optional<cloud::GoogleAccess> PubSubTokens::find(const std::string& file) {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(file);
  if (found == entries_.end() || found->second.renew_at <= system_clock().steady())
    return std::nullopt;
  return found->second.access;
}

Result<cloud::GoogleAccess> PubSubTokens::renew(const std::string& file,
                                                const std::string& error_prefix,
                                                Duration time_limit, cloud::WaitOut wait_out) {
  const Duration requested_at = system_clock().steady();
  cloud::Query query;
  query.parameters["credentials_file"] = file;
  query.deadline = requested_at + std::min(time_limit, kPubSubTokenRequestLimit);
  query.wait_out = std::move(wait_out);
  cloud::CloudSession session(error_prefix, query, cloud::process_environment);
  auto access = cloud::find_google_access(&session, kPubSubNeeds);
  const std::lock_guard lock(mutex_);
  entries_.erase(file);
  if (!access) return access;
  if (entries_.size() == kPubSubCachedTokenLimit) {
    entries_.erase(std::ranges::min_element(
        entries_, {}, [](const auto& entry) { return entry.second.renew_at; }));
  }
  entries_.emplace(file, Entry{*access, requested_at + access->lifetime - kPubSubTokenMargin});
  return access;
}

}  // namespace dkron::executor
