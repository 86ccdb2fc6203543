#include "roles/api/access/token_request.h"

#include "lib/base/error_detail.h"
#include "roles/api/json_fields.h"

namespace dkron::api {
namespace {

Result<Instant> read_token_expiry(const JsonFields& fields, Instant now) {
  const auto ttl = string_field(fields, "ttl");
  const auto time = string_field(fields, "expire_time");
  if (!ttl || !time) return fail(ttl ? time.error() : ttl.error());
  if (!ttl->empty() && !time->empty()) return invalid("set either ttl or expire_time, not both");
  if (!time->empty()) {
    auto parsed = parse_rfc3339(*time);
    if (!parsed)
      return fail(ErrorCode::InvalidArgument,
                  "expire_time must be a time such as 2030-01-02T03:04:05Z",
                  ErrorDetail::InvalidTime);
    return parsed;
  }
  if (ttl->empty()) return Instant();
  const auto length = parse_duration(*ttl);
  if (!length || *length <= Duration(0))
    return invalid("ttl must be a positive duration such as 30m or 720h");
  return now + *length;
}

}  // namespace

Result<auth::Token> read_token_request(std::string_view body, Instant now) {
  const auto fields = read_json_fields(body, {"name", "type", "policies", "ttl", "expire_time"});
  if (!fields) return fail(fields.error());
  const auto name = string_field(*fields, "name");
  const auto type = string_field(*fields, "type");
  const auto expiry = read_token_expiry(*fields, now);
  if (!name || !expiry) return fail(name ? expiry.error() : name.error());
  if (!type || (!type->empty() && *type != "client" && *type != "management"))
    return invalid(R"(type must be "client" or "management")");
  auth::Token token{.name = *name, .is_management = *type == "management", .expires_at = *expiry};
  const auto policies = fields->find("policies");
  if (policies == fields->end()) return token;
  const auto not_names = [] { return invalid("policies must be a list of names"); };
  if (!policies->second.is(codec::ValueKind::List)) return not_names();
  for (const codec::JsonEntry entry : policies->second) {
    if (!entry.value.is(codec::ValueKind::String)) return not_names();
    token.policies.push_back(entry.value.text());
    // The rule refuses the token, and copying the rest would hold the main loop.
    if (token.policies.size() > auth::Token::kPoliciesLimit) break;
  }
  return token;
}

}  // namespace dkron::api
