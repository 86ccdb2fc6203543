#include "cluster/server_tags.h"

#include <string>
#include <string_view>

namespace dkron::cluster {
namespace {

constexpr std::string_view kPendingPrefix = "pending:";

}  // namespace

gossip::Tags hide_server(gossip::Tags tags) {
  tags["server"] = std::string(kPendingPrefix) + tag_of(tags, "region");
  tags.erase("region");
  return tags;
}

gossip::Tags reveal_server(gossip::Tags tags) {
  const std::string server = tag_of(tags, "server");
  if (!server.starts_with(kPendingPrefix)) return tags;
  tags["region"] = server.substr(kPendingPrefix.size());
  tags["server"] = "true";
  return tags;
}

bool is_first_release(const Peer& peer) {
  return peer.has_journal() && !peer.tags.contains(std::string(kMaxVersionTag));
}

}  // namespace dkron::cluster
