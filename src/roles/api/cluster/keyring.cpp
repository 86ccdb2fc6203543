// The keys that gossip is encrypted with: list, install, use, remove, on all members at once.
//
// The methods are those of Consul: GET lists, POST installs, PUT makes primary, DELETE removes. The
// answers hold the keys themselves, so only clients on this machine are served. Everybody may see
// by fingerprints which node has which key.
#include "core/archive/sha256.h"
#include "domain/model/jobs/job_json.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "roles/api/cluster/gossip_key.h"
#include "roles/api/cluster/routes.h"
#include "roles/api/json_fields.h"
#include "roles/api/warnings.h"

namespace dkron::api {
namespace {

using gossip::KeyAction;

bool is_this_machine(const std::string& remote) {
  return remote.starts_with("127.") || remote.starts_with("[::1]:") ||
         remote.starts_with("[::ffff:127.");
}

std::string fingerprint_of(const std::string& key) {
  archive::Sha256 sum;
  sum.add(key);
  return sum.hex().substr(0, 8);
}

void write_key_counts(JsonWriter& json, std::string_view name,
                      const std::map<std::string, std::size_t>& counts, bool as_fingerprints) {
  json.key(name).begin_object();
  for (const auto& [key, count] : counts)
    json.field(as_fingerprints ? fingerprint_of(key) : key, count);
  json.end();
}

Response answer_key_report(const gossip::KeyReport& report, bool as_fingerprints) {
  auto json = JsonWriter::object();
  json.field("members", report.members).field("responses", report.responses);
  json.field("errors", report.errors).field("messages", report.messages);
  write_key_counts(json, "keys", report.keys, as_fingerprints);
  write_key_counts(json, "primary_keys", report.primary_keys, as_fingerprints);
  if (report.errors == 0 && report.responses >= report.members)
    return Response::json(200, json.take());
  // Some members did not follow: the report says which and why.
  return Response::json(500, json.take()).as_error({ErrorCode::Internal, {}});
}

}  // namespace

void add_keyring_routes(Router& router, const Services& services) {
  const auto add = [&router, &services](net::Method method, KeyAction action) {
    router.add(
        method, "/v1/agent/keyring", auth::kAdmin,
        [&services, action](const ExchangePtr& exchange) -> Reply {
          const bool as_fingerprints = action == KeyAction::List && exchange->flag("fingerprints");
          if (action == KeyAction::List && !as_fingerprints)
            exchange->audit().kind = auth::AuditKind::Export;
          if (!as_fingerprints && !is_this_machine(exchange->request().remote)) {
            return fail(ErrorCode::Forbidden,
                        "gossip keys can be listed and changed only from the machine "
                        "that the node runs on");
          }
          std::string key;
          if (action != KeyAction::List) {
            DK_ASSIGN(key, read_gossip_key(exchange->request().body));
            if (!read_json_fields(exchange->request().body, {"key"}))
              add_warning_header(exchange, {"the request body is ignored, except for its key"});
            exchange->audit().target = "key " + fingerprint_of(key);
          }
          services.cluster.manage_keys(
              action, key, on_success(exchange, [as_fingerprints](const gossip::KeyReport& report) {
                return answer_key_report(report, as_fingerprints);
              }));
          return Response::later();
        });
  };
  add(net::Method::Get, KeyAction::List);
  add(net::Method::Post, KeyAction::Install);
  add(net::Method::Put, KeyAction::Use);
  add(net::Method::Delete, KeyAction::Remove);
}

}  // namespace dkron::api
