// The keys that gossip is encrypted with: list, install, use, remove, on all members at once.
//
// The methods are those of Consul: GET lists, POST installs, PUT makes primary, DELETE removes. The
// answers hold the keys themselves, so only clients on this machine are served. Everybody may see
// by fingerprints which node has which key.
#include <boost/json.hpp>

#include "core/archive/sha256.h"
#include "domain/model/jobs/job_json.h"
#include "roles/api/cluster/gossip_key.h"
#include "roles/api/cluster/routes.h"
#include "roles/api/json_fields.h"
#include "roles/api/warnings.h"

namespace dkron::api {
namespace {

namespace json = boost::json;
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

json::object counts(const std::map<std::string, std::size_t>& map, bool as_fingerprints) {
  json::object object;
  for (const auto& [key, count] : map) object[as_fingerprints ? fingerprint_of(key) : key] = count;
  return object;
}

std::string key_report_json(const gossip::KeyReport& report, bool as_fingerprints) {
  json::object messages;
  for (const auto& [member, message] : report.messages) messages[member] = message;
  const json::object object{{"members", report.members},
                            {"responses", report.responses},
                            {"errors", report.errors},
                            {"messages", std::move(messages)},
                            {"keys", counts(report.keys, as_fingerprints)},
                            {"primary_keys", counts(report.primary_keys, as_fingerprints)}};
  return json::serialize(object);
}

}  // namespace

void add_keyring_routes(Router& router, const Services& services) {
  const auto add = [&router, &services](net::Method method, KeyAction action) {
    router.add(
        method, "/v1/agent/keyring", auth::kAdmin,
        [&services, action](const ExchangePtr& exchange) {
          const bool as_fingerprints = action == KeyAction::List && exchange->flag("fingerprints");
          if (action == KeyAction::List && !as_fingerprints)
            exchange->audit().kind = auth::AuditKind::Export;
          if (!as_fingerprints && !is_this_machine(exchange->request().remote)) {
            return exchange->error(403,
                                   "gossip keys can be listed and changed only from the machine "
                                   "that the node runs on");
          }
          std::string key;
          if (action != KeyAction::List) {
            auto read = read_gossip_key(exchange->request().body);
            if (!read) return exchange->error(read.error());
            if (!read_json_fields(exchange->request().body, {"key"}))
              add_warning_header(exchange, {"the request body is ignored, except for its key"});
            key = std::move(*read);
            exchange->audit().target = "key " + fingerprint_of(key);
          }
          services.cluster.manage_keys(
              action, key, [exchange, as_fingerprints](const Result<gossip::KeyReport>& report) {
                if (!report) return exchange->error(report.error());
                // Some members did not follow: the report says which and why.
                const bool is_whole = report->errors == 0 && report->responses >= report->members;
                exchange->json(is_whole ? 200 : 500, key_report_json(*report, as_fingerprints));
              });
        });
  };
  add(net::Method::Get, KeyAction::List);
  add(net::Method::Post, KeyAction::Install);
  add(net::Method::Put, KeyAction::Use);
  add(net::Method::Delete, KeyAction::Remove);
}

}  // namespace dkron::api
