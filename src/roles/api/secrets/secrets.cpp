// /v1/secrets. A value is encrypted here, so it reaches neither another server nor the log in
// plain text.
#include <boost/json.hpp>

#include "domain/model/rows.h"
#include "domain/secrets/quota.h"
#include "domain/secrets/vault.h"
#include "lib/base/text/go_text.h"
#include "lib/process/masker.h"
#include "roles/api/routes.h"
#include "roles/api/warnings.h"

namespace dkron::api {
namespace {

boost::json::object secret_json(const std::string& name, const store::Secret& secret,
                                const secrets::Keyring& keys) {
  return {{"name", name},
          {"created_at", format_rfc3339(model::get_time(secret.created_at()))},
          {"changed_at", format_rfc3339(model::get_time(secret.changed_at()))},
          {"changed_by", secret.changed_by()},
          {"key_id", secret.value().key_id()},
          {"decryptable", keys.has_id(secret.value().key_id())}};
}

void list_secrets(const Services& services, const ExchangePtr& exchange) {
  boost::json::array body;
  for (const auto& [name, secret] : services.vault->table())
    body.push_back(secret_json(name, secret, services.vault->keys()));
  exchange->add_header("X-Total-Count", std::to_string(body.size()));
  exchange->json(200, boost::json::serialize(body));
}

void refuse_secret_read(const Services&, const ExchangePtr& exchange) {
  exchange->add_header("Allow", "PUT, POST, DELETE, OPTIONS");
  exchange->error(405,
                  "the value of a secret cannot be read; only the runs of a job receive it. "
                  "GET /v1/secrets lists the names");
}

void set_secret(secrets::Quota& quota, const Services& services, const ExchangePtr& exchange) {
  const std::string& value = exchange->request().body;
  const auto command = services.vault->seal(exchange->parameter(0), value);
  if (!command) return exchange->error(command.error());
  const auth::Principal& caller = exchange->grant().principal();
  Result<secrets::Quota::Reservation> reserved;
  if (!caller.is_admin)
    reserved =
        quota.reserve(services.vault->table(), caller.describe(), command->name(), value.size());
  if (!reserved) return exchange->error(reserved.error());
  const bool is_masked = go::trim_space(value).size() >= process::kShortestMaskedBytes;
  submit_and_respond<store::Secret>(
      services, exchange, state::Kind::SetSecret, *command,
      [&services, exchange, is_masked, reserved](const store::Secret& stored) {
        if (!is_masked)
          add_warning_header(exchange, {"a value shorter than 4 bytes is not masked in output"});
        exchange->json(200, boost::json::serialize(secret_json(exchange->parameter(0), stored,
                                                               services.vault->keys())));
      });
}

void delete_secret(const Services& services, const ExchangePtr& exchange) {
  store::DeleteSecretCommand command;
  command.set_name(exchange->parameter(0));
  // The response is empty.
  submit_and_respond<store::Secret>(services, exchange, state::Kind::DeleteSecret, command,
                                    [exchange](const auto&) { exchange->json(200, "{}"); });
}

struct KeyRotation {
  std::string last_name{};
  std::uint32_t rotated = 0;
  std::vector<std::string> undecryptable{};
};

// One batch at a time.
void continue_rotation(const Services& services, const ExchangePtr& exchange,
                       const std::shared_ptr<KeyRotation>& rotation) {
  const secrets::Vault& vault = *services.vault;
  if (const auto has_key = vault.check_has_key(); !has_key) return exchange->error(has_key.error());
  const auto command = vault.reencrypt_next(&rotation->last_name, &rotation->undecryptable);
  if (command.entries().empty()) {
    exchange->audit().target = "key " + vault.keys().first_id();
    exchange->audit().detail = "secrets encrypted again " + std::to_string(rotation->rotated);
    exchange->audit().set_changed(rotation->rotated > 0);
    const boost::json::object body{
        {"key_id", vault.keys().first_id()},
        {"rotated", rotation->rotated},
        {"undecryptable", boost::json::value_from(rotation->undecryptable)}};
    return exchange->json(200, boost::json::serialize(body));
  }
  submit_and_respond<store::ReencryptSecretsAnswer>(
      services, exchange, state::Kind::ReencryptSecrets, command,
      [&services, exchange, rotation](const store::ReencryptSecretsAnswer& answer) {
        rotation->rotated += answer.replaced();
        continue_rotation(services, exchange, rotation);
      });
}

// A lagging server would miss secrets, and report success.
void rotate_secrets(const Services& services, const ExchangePtr& exchange) {
  services.status.catch_up([&services, exchange](const Result<void>& caught_up) {
    if (!caught_up) return exchange->error(caught_up.error());
    continue_rotation(services, exchange, std::make_shared<KeyRotation>());
  });
}

}  // namespace

void add_secret_routes(Router& router, const Services& services) {
  using net::Method;
  const auto add = [&router, &services](Method method, const std::string& pattern, auto respond) {
    router.add(method, pattern, auth::kByPath, [&services, respond](const ExchangePtr& exchange) {
      if (services.vault == nullptr)
        return exchange->error(503, "secrets are unavailable until this server has recovered");
      respond(services, exchange);
    });
  };
  add(Method::Get, "/v1/secrets", list_secrets);
  add(Method::Get, "/v1/secrets/:secret", refuse_secret_read);
  const auto set = std::bind_front(set_secret, std::ref(router.make_state<secrets::Quota>()));
  add(Method::Put, "/v1/secrets/:secret", set);
  add(Method::Post, "/v1/secrets/:secret", set);
  add(Method::Delete, "/v1/secrets/:secret", delete_secret);
  add(Method::Post, "/v1/secrets-key/rotate", rotate_secrets);
}

}  // namespace dkron::api
