#include "domain/model/raft_servers.h"

#include <string_view>

#include "lib/base/text/json_writer.h"

namespace dkron::model {

std::string to_json(const RaftConfiguration& configuration) {
  auto out = JsonWriter::object();
  out.field("answered_by", configuration.answered_by);
  out.field("why_no_leader", configuration.why_no_leader);
  out.field("recoveries", configuration.recoveries).field("index", configuration.index);
  out.key("servers").begin_array();
  for (const RaftServer& server : configuration.servers) {
    out.begin_object().field("node", server.node_name).field("id", server.id);
    out.field("address", server.address).field("state", server.is_leader ? "leader" : "follower");
    out.field("member_status", server.member_status).field("voter", server.is_voter);
    out.field_if_set("lag_entries", server.lag_entries);
    if (server.silent_for) out.field("last_contact_ms", *server.silent_for / milliseconds(1));
    out.end();
  }
  return out.take();
}

}  // namespace dkron::model
