#include "agent/plugins/advertised_plugins.h"

#include <string>

#include "coordination/cluster/peer_table.h"
#include "coordination/cluster/server_tags.h"
#include "lib/base/log.h"

namespace dkron::agent {

void add_plugins_tag(const executor::Registry& executors, gossip::Tags* tags) {
  std::string list;
  for (const executor::Descriptor* descriptor : executors.descriptors()) {
    if (descriptor->is_plugin || (descriptor->is_usable_here && descriptor->is_usable_here()))
      list.append(list.empty() ? "" : ",").append(descriptor->name);
  }
  if (list.empty()) return;
  const std::string key(cluster::kPluginsTag);
  for (const std::string& value : {list, std::string("*")}) {
    (*tags)[key] = value;
    if (gossip::encode_tags(cluster::to_compatible_form(*tags)).size() <= gossip::kMaxMetaBytes)
      return;
  }
  tags->erase(key);
  log::warning("agent: The tags leave no space to advertise the plugins; shorten them");
}

}  // namespace dkron::agent
