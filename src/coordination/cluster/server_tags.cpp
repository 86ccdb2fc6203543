#include "coordination/cluster/server_tags.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

namespace dkron::cluster {
namespace {

constexpr std::string_view kPendingPrefix = "pending:";
constexpr std::string_view kOwnPrefix = "dkron:";
constexpr std::string_view kUserPrefix = "dkron:user:";
// A new tag does not belong here: earlier builds do not read it, so it keeps its prefix.
constexpr std::array kFormerlyUnprefixed = {kClusterIdTag, kRecoveryEpochTag, kLedgerTag,
                                            kLeavingTag,   kDrainingTag,      kStalledTag};

std::string unprefixed(std::string_view key) {
  return std::string(key.substr(kOwnPrefix.size()));
}

std::string escaped_user_tag(std::string_view key) {
  return std::string(kUserPrefix) + unprefixed(key);
}

void rename_tag(gossip::Tags* tags, const std::string& from, const std::string& to) {
  if (auto tag = tags->extract(from)) (*tags)[to] = std::move(tag.mapped());
}

bool is_compatible_form(const gossip::Tags& tags) {
  const std::string journal = tag_of(tags, unprefixed(kLedgerTag));
  return !tags.contains(std::string(kLedgerTag)) && !journal.empty() &&
         journal.find_first_not_of("0123456789") == std::string::npos;
}

}  // namespace

gossip::Tags hide_server(gossip::Tags tags) {
  tags["server"] = std::string(kPendingPrefix) + tag_of(tags, "region");
  tags.erase("region");
  return tags;
}

gossip::Tags to_compatible_form(gossip::Tags tags) {
  for (const std::string_view key : kFormerlyUnprefixed) {
    rename_tag(&tags, unprefixed(key), escaped_user_tag(key));
    rename_tag(&tags, std::string(key), unprefixed(key));
  }
  return tags;
}

bool has_renamed_tag(const gossip::Tags& user_tags) {
  return std::ranges::any_of(kFormerlyUnprefixed, [&user_tags](std::string_view key) {
    return user_tags.contains(unprefixed(key));
  });
}

gossip::Tags reveal_server(gossip::Tags tags) {
  const bool is_compatible = is_compatible_form(tags);
  for (const std::string_view key : kFormerlyUnprefixed) {
    if (is_compatible) {
      rename_tag(&tags, unprefixed(key), std::string(key));
      rename_tag(&tags, escaped_user_tag(key), unprefixed(key));
    }
    if (const auto own = tags.find(std::string(key)); own != tags.end())
      tags.emplace(unprefixed(key), own->second);
  }
  const std::string server = tag_of(tags, "server");
  const std::string address = tag_of(tags, "rpc_addr");
  if (!server.empty() && tags.contains(std::string(kLedgerTag)) && !address.empty())
    tags.emplace("port", address.substr(address.rfind(':') + 1));
  if (!server.starts_with(kPendingPrefix)) return tags;
  tags["region"] = server.substr(kPendingPrefix.size());
  tags["server"] = "true";
  return tags;
}

}  // namespace dkron::cluster
