#include "core/state/access/access_rows.h"

#include "domain/model/rows.h"
#include "security.pb.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

auth::Omitted omitted_limits(bool has_safe_defaults) {
  return has_safe_defaults ? auth::Omitted::Safe : auth::Omitted::Unlimited;
}

// Adds the row to the table, if there is one. False if the row is damaged.
bool read_access_row(std::string_view key, std::string_view value, auth::AccessTable* table) {
  const auto parse = [value](auto& message) {
    return message.ParseFromArray(value.data(), static_cast<int>(value.size()));
  };
  if (key == kAccessStateKey) {
    store::AclState state;
    if (!parse(state)) return false;
    if (table != nullptr) table->set_bootstraps(state.bootstraps());
  } else if (key.starts_with(kPolicyRows)) {
    store::AclPolicy policy;
    if (!parse(policy) || key.substr(kPolicyRows.size()) != policy.name()) return false;
    if (table != nullptr)
      table->set_policy(policy.name(), policy.rules(), omitted_limits(policy.has_safe_defaults()));
  } else if (key.starts_with(kTokenRows)) {
    store::AclToken token;
    if (!parse(token) || key.substr(kTokenRows.size()) != token.accessor()) return false;
    if (table != nullptr) table->set_token(to_token(token));
  } else {
    return key.starts_with(kTokenHashRows) || key.starts_with(kTokenExpiryRows);
  }
  return true;
}

}  // namespace

store::AclToken to_row(const auth::Token& token) {
  store::AclToken row;
  row.set_accessor(token.accessor);
  row.set_secret_hash(token.secret_hash);
  row.set_name(token.name);
  row.set_is_management(token.is_management);
  row.mutable_policies()->Assign(token.policies.begin(), token.policies.end());
  if (!token.expires_at.is_zero()) model::set_time(row.mutable_expires_at(), token.expires_at);
  row.set_is_session(token.is_session);
  return row;
}

auth::Token to_token(const store::AclToken& row) {
  return {row.accessor(),
          row.secret_hash(),
          row.name(),
          row.is_management(),
          {row.policies().begin(), row.policies().end()},
          model::get_time(row.created_at()),
          row.has_expires_at() ? model::get_time(row.expires_at()) : Instant(),
          row.created_by(),
          row.is_session()};
}

bool is_readable_access_row(std::string_view key, std::string_view value) {
  return read_access_row(key, value, nullptr);
}

Result<auth::AccessTable> load_access_table(const store::Reader& reader) {
  auth::AccessTable table;
  bool is_intact = true;
  const auto scanned = reader.scan(kAccessRows, store::keys::end_of(kAccessRows),
                                   [&](std::string_view key, std::string_view value) {
                                     return is_intact = read_access_row(key, value, &table);
                                   });
  if (!scanned) return fail(scanned.error());
  if (!is_intact) return fail(ErrorCode::Corrupt, "a stored token or policy cannot be decoded");
  return table;
}

void update_access_table(const Change& change, auth::AccessTable* table) {
  if (const auto* policy = std::get_if<PolicyChanged>(&change))
    return table->set_policy(policy->name, policy->rules,
                             omitted_limits(policy->has_safe_defaults));
  const auto* token = std::get_if<TokenChanged>(&change);
  if (token == nullptr) return;
  table->set_bootstraps(std::max(table->bootstraps(), token->bootstraps));
  if (token->token == nullptr) return table->erase_token(token->accessor);
  table->set_token(to_token(*token->token));
}

}  // namespace dkron::state
