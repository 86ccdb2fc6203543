// /v1/join-tokens.
#include <boost/json.hpp>

#include "lib/base/error_detail.h"
#include "lib/base/text/json_writer.h"
#include "lib/base/text/numbers.h"
#include "lib/base/try.h"
#include "roles/api/json_fields.h"
#include "roles/api/nodes/routes.h"

namespace dkron::api {
namespace {

constexpr std::uint32_t kJoinTokenUsesLimit = 100'000;
constexpr std::size_t kJoinTokenBodyLimitBytes = 8'192;

// The JSON object is left open for further fields.
JsonWriter join_token_json(const Services& services, const store::JoinToken& token) {
  JsonWriter json = grant_json(token.grant());
  json.field("id", state::join_token_id(token.secret_hash()));
  json.field("uses", token.uses()).field("used", token.used());
  json.field("created_at", unix_time_text(token.created_at()));
  json.field("created_by", token.created_by());
  json.field("expires_at", unix_time_text(token.expires_at()));
  json.field("state", state::join_token_state(token, services.clock.wall().unix_seconds(),
                                              services.authority->recovery_epoch()));
  return json;
}

// Reads a map or a list of strings, if the field is present.
template <class Strings>
Result<Strings> read_strings_field(const JsonFields& fields, const std::string& name,
                                   const char* expected) {
  if (!fields.contains(name)) return Strings();
  boost::json::error_code error;
  auto strings =
      boost::json::try_value_to<Strings>(boost::json::parse(fields.at(name).raw(), error));
  if (error || !strings) return invalid(name + " must be " + expected);
  return std::move(*strings);
}

Result<trust::JoinToken> read_join_token(const Services& services, const std::string& body,
                                         store::JoinToken* row) {
  if (body.size() > kJoinTokenBodyLimitBytes)
    return fail(ErrorCode::TooLarge, "the body is larger than 8 KiB");
  DK_ASSIGN(const auto fields,
            read_json_fields(body, {"role", "tags", "ttl", "uses", "addresses"}));
  DK_ASSIGN(const std::string role, string_field(fields, "role"));
  if (role != "server" && role != "witness" && role != "agent")
    return invalid("role must be server, witness or agent");
  row->mutable_grant()->set_is_server(role != "agent");
  row->mutable_grant()->set_is_witness(role == "witness");
  DK_ASSIGN(const auto tags, read_strings_field<std::map<std::string, std::string>>(
                                 fields, "tags", "an object of strings"));
  row->mutable_grant()->mutable_tags()->insert(tags.begin(), tags.end());

  DK_ASSIGN(const std::string ttl_text, string_field(fields, "ttl"));
  const Duration ttl = parse_duration(ttl_text.empty() ? "1h" : ttl_text).value_or(Duration(0));
  if (ttl < seconds(1) || ttl > hours(8'760))
    return invalid("ttl must be a duration between 1s and 8760h");
  row->set_expires_at(ttl / seconds(1));  // The leader adds the time.
  row->set_uses(fields.contains("uses")
                    ? whole_number<std::uint32_t>(fields.at("uses").raw()).value_or(0)
                    : 1);
  if (row->uses() == 0 || row->uses() > kJoinTokenUsesLimit)
    return invalid("uses must be between 1 and 100000");

  DK_ASSIGN(auto addresses,
            read_strings_field<std::vector<std::string>>(fields, "addresses", "a list of strings"));
  return services.authority->make_token(std::move(addresses), row);
}

Reply create_join_token(const Services& services, const ExchangePtr& exchange) {
  store::JoinToken row;
  DK_ASSIGN(const auto token, read_join_token(services, exchange->request().body, &row));
  return submit_and_respond<store::JoinToken>(
      services, exchange, state::Kind::CreateJoinToken, row,
      [&services, exchange, text = token.text()](const store::JoinToken& stored) {
        exchange->audit().target = state::join_token_id(stored.secret_hash());
        exchange->audit().detail = std::string("role ") + state::role_of(stored.grant()) +
                                   ", uses " + std::to_string(stored.uses()) + ", tags " +
                                   granted_tags_json(stored.grant());
        exchange->add_header("Cache-Control", "no-store");
        return Response::json(201, join_token_json(services, stored).field("token", text).take());
      });
}

Reply list_join_tokens(const Services& services, const ExchangePtr&) {
  auto json = JsonWriter::array();
  for (const auto& [id, token] : services.authority->services().registry.tokens)
    json.value(RawJson{join_token_json(services, token).take()});
  return Response::json(200, json.take());
}

Reply revoke_join_token(const Services& services, const ExchangePtr& exchange) {
  const std::string& id = exchange->parameter(0);
  if (id != state::join_token_id(id) || id.find_first_not_of("0123456789abcdef") != id.npos)
    return fail(ErrorCode::NotFound, "join token not found; use an ID from `dkron join-token list`",
                ErrorDetail::TokenNotFound);
  store::DeleteJoinTokenCommand command;
  command.set_id(id);
  return submit_and_respond<store::JoinToken>(services, exchange, state::Kind::DeleteJoinToken,
                                              command, [](const auto&) { return empty_object(); });
}

}  // namespace

void add_join_token_routes(Router& router, const Services& services) {
  add_managed_route(router, services, net::Method::Get, "/v1/join-tokens", list_join_tokens);
  add_managed_route(router, services, net::Method::Post, "/v1/join-tokens", create_join_token);
  add_managed_route(router, services, net::Method::Delete, "/v1/join-tokens/:id",
                    revoke_join_token);
}

}  // namespace dkron::api
