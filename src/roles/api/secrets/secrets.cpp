// /v1/secrets. A value is encrypted here, so it reaches neither another server nor the log in
// plain text.
#include "core/state/secrets/secret_rows.h"
#include "domain/model/rows.h"
#include "domain/secrets/quota.h"
#include "domain/secrets/vault.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/try.h"
#include "lib/process/masker.h"
#include "roles/api/routes.h"
#include "roles/api/warnings.h"

namespace dkron::api {
namespace {

std::string secret_json(const std::string& name, const store::Secret& secret,
                        const secrets::Keyring& keys) {
  auto json = JsonWriter::object();
  json.field("name", name).field("created_at", model::get_time(secret.created_at()));
  json.field("changed_at", model::get_time(secret.changed_at()));
  json.field("changed_by", secret.changed_by()).field("key_id", secret.value().key_id());
  return json.field("decryptable", keys.has_id(secret.value().key_id())).take();
}

Reply list_secrets(const Services& services, const ExchangePtr& exchange) {
  auto json = JsonWriter::array();
  std::size_t count = 0;
  for (const auto& [name, secret] : services.vault->table()) {
    if (state::is_destination_secret(name)) continue;
    json.value(RawJson{secret_json(name, secret, services.vault->keys())});
    ++count;
  }
  exchange->add_header("X-Total-Count", std::to_string(count));
  return Response::json(200, json.take());
}

Reply refuse_secret_read(const Services&, const ExchangePtr& exchange) {
  exchange->add_header("Allow", "PUT, POST, DELETE, OPTIONS");
  return exchange->error_response(
      405, {ErrorCode::InvalidArgument,
            "the value of a secret cannot be read; only the runs of a job receive it. "
            "GET /v1/secrets lists the names"});
}

Reply set_secret(secrets::Quota& quota, const Services& services, const ExchangePtr& exchange) {
  const std::string& value = exchange->request().body;
  DK_ASSIGN(const auto command, services.vault->seal(exchange->parameter(0), value));
  const auth::Principal& caller = exchange->grant().principal();
  Result<secrets::Quota::Reservation> reserved;
  if (!caller.is_admin)
    reserved =
        quota.reserve(services.vault->table(), caller.describe(), command.name(), value.size());
  DK_TRY(reserved);
  const bool is_masked = go::trim_space(value).size() >= process::kShortestMaskedBytes;
  return submit_and_respond<store::Secret>(
      services, exchange, state::Kind::SetSecret, command,
      [&services, exchange, is_masked, reserved](const store::Secret& stored) {
        if (!is_masked)
          add_warning_header(exchange, {"a value shorter than 4 bytes is not masked in output"});
        return Response::json(200,
                              secret_json(exchange->parameter(0), stored, services.vault->keys()));
      });
}

Reply delete_secret(const Services& services, const ExchangePtr& exchange) {
  store::DeleteSecretCommand command;
  command.set_name(exchange->parameter(0));
  // The response is empty.
  return submit_and_respond<store::Secret>(services, exchange, state::Kind::DeleteSecret, command,
                                           [](const auto&) { return empty_object(); });
}

struct KeyRotation {
  std::string last_name{};
  std::uint32_t rotated = 0;
  std::vector<std::string> undecryptable{};
};

// One batch at a time.
Reply continue_rotation(const Services& services, const ExchangePtr& exchange,
                        const std::shared_ptr<KeyRotation>& rotation) {
  const secrets::Vault& vault = *services.vault;
  DK_TRY(vault.check_has_key());
  const auto command = vault.reencrypt_next(&rotation->last_name, &rotation->undecryptable);
  if (command.entries().empty()) {
    exchange->audit().target = "key " + vault.keys().first_id();
    exchange->audit().detail = "secrets encrypted again " + std::to_string(rotation->rotated);
    exchange->audit().set_changed(rotation->rotated > 0);
    auto json = JsonWriter::object();
    json.field("key_id", vault.keys().first_id()).field("rotated", rotation->rotated);
    return Response::json(200, json.field("undecryptable", rotation->undecryptable).take());
  }
  return submit_and_respond<store::ReencryptSecretsAnswer>(
      services, exchange, state::Kind::ReencryptSecrets, command,
      [&services, exchange, rotation](const store::ReencryptSecretsAnswer& answer) {
        rotation->rotated += answer.replaced();
        return continue_rotation(services, exchange, rotation);
      });
}

// A lagging server would miss secrets, and report success.
Reply rotate_secrets(const Services& services, const ExchangePtr& exchange) {
  return after_catch_up(services, exchange, [&services, exchange] {
    return continue_rotation(services, exchange, std::make_shared<KeyRotation>());
  });
}

}  // namespace

void add_secret_routes(Router& router, const Services& services) {
  using net::Method;
  const auto add = [&router, &services](Method method, const std::string& pattern, auto respond) {
    router.add(method, pattern, auth::kByPath,
               [&services, respond](const ExchangePtr& exchange) -> Reply {
                 if (services.vault == nullptr)
                   return fail(ErrorCode::Unavailable,
                               "secrets are unavailable until this server has recovered");
                 return respond(services, exchange);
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
