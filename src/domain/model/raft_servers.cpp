#include "domain/model/raft_servers.h"

#include <string_view>

#include "domain/model/jobs/job_json.h"

namespace dkron::model {
namespace {

void append_member(std::string* body, std::string_view name, const std::string& value) {
  if (body->back() != '{') *body += ',';
  append_json_string(body, std::string(name));
  *body += ':';
  append_json_string(body, value);
}

}  // namespace

std::string to_json(const RaftConfiguration& configuration) {
  std::string body = "{";
  append_member(&body, "answered_by", configuration.answered_by);
  append_member(&body, "why_no_leader", configuration.why_no_leader);
  body += ",\"recoveries\":[";
  for (const std::string& recovery : configuration.recoveries) {
    if (body.back() != '[') body += ',';
    append_json_string(&body, recovery);
  }
  body += ']';
  body += ",\"index\":" + std::to_string(configuration.index) + ",\"servers\":[";
  for (const RaftServer& server : configuration.servers) {
    if (body.back() == '}') body += ',';
    body += '{';
    append_member(&body, "node", server.node_name);
    append_member(&body, "id", server.id);
    append_member(&body, "address", server.address);
    append_member(&body, "state", server.is_leader ? "leader" : "follower");
    append_member(&body, "member_status", server.member_status);
    body += server.is_voter ? ",\"voter\":true" : ",\"voter\":false";
    if (server.lag_entries) body += ",\"lag_entries\":" + std::to_string(*server.lag_entries);
    if (server.silent_for) {
      const auto silent = std::chrono::duration_cast<milliseconds>(*server.silent_for).count();
      body += ",\"last_contact_ms\":" + std::to_string(silent);
    }
    body += '}';
  }
  return body + "]}";
}

}  // namespace dkron::model
