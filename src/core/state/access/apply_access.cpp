// Tokens and policies, and what becomes of them when a snapshot is restored.
#include <algorithm>

#include "core/state/access/access_rows.h"
#include "core/state/access/revocations.h"
#include "core/state/access/rules.h"
#include "domain/auth/explicit_limits.h"
#include "domain/model/rows.h"
#include "lib/base/error_detail.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/saved_text.h"
#include "security.pb.h"
#include "storage/store/generations.h"
#include "storage/store/keys.h"

namespace dkron::state {
namespace {

constexpr std::uint32_t kTokensLimit = 100'000;
constexpr std::uint32_t kPoliciesLimit = 1'000;
constexpr int kClusterIdsLimit = 64;
// An expired token stays listed for this long, so that its holder gets a clear error.
constexpr Duration kExpiredTokenRetention = hours(24);
constexpr std::size_t kTokensPurgedAtOnce = 16;

std::string access_key(std::string_view prefix, std::string_view name) {
  return std::string(prefix).append(name);
}

std::string expiry_key(Instant expiry, std::string_view accessor) {
  std::string key(kTokenExpiryRows);
  store::keys::append_u64(
      &key, static_cast<std::uint64_t>(expiry.unix_seconds() - Instant::kZeroSeconds));
  return key.append(accessor);
}

bool is_plain_label(std::string_view text) {
  return text.size() <= auth::Token::kNameLimitBytes && escape_control_characters(text) == text;
}

Result<void> check_token_policies(const store::Reader& reader, const store::AclToken& token) {
  if (token.is_management() && !token.policies().empty())
    return invalid("a management token may do everything, so it cannot have policies");
  if (static_cast<std::size_t>(token.policies_size()) > auth::Token::kPoliciesLimit)
    return invalid("a token can have at most 32 policies");
  for (const std::string& name : token.policies()) {
    if (auto valid = auth::check_policy_name(name); !valid) return valid;
    // A user's other groups must keep working when the policy of one is missing.
    if (token.is_session() || auth::builtin_policies().contains(name)) continue;
    const auto row = reader.get(access_key(kPolicyRows, name));
    if (!row) return fail(row.error());
    if (!*row) return invalid("policy " + go::quote(name) + " does not exist");
  }
  return {};
}

Result<store::AclState> access_state(Txn& txn) {
  DK_ASSIGN(const auto own, txn.cluster());
  DK_ASSIGN(auto state, txn.read<store::AclState>(kAccessStateKey));
  auto& ids = *state.mutable_cluster_ids();
  if (ids.empty() || *ids.rbegin() != own.cluster_id()) ids.Add(own.cluster_id());
  while (ids.size() > kClusterIdsLimit) ids.erase(ids.begin());
  return state;
}

// Empty if there is no such policy.
Result<std::string> read_current_rules(const store::Reader& reader, const std::string& name) {
  DK_ASSIGN(const auto row, find_message<store::AclPolicy>(reader, access_key(kPolicyRows, name)));
  if (row) return row->rules();
  const auto builtin = auth::builtin_policies().find(name);
  return builtin == auth::builtin_policies().end() ? "" : builtin->second->text;
}

void put_policy(Txn& txn, const store::AclPolicy& policy) {
  txn.put(access_key(kPolicyRows, policy.name()), policy);
  txn.publish(PolicyChanged{policy.name(), policy.rules(), policy.has_safe_defaults()});
}

void put_token(Txn& txn, const store::AclToken& token, store::AclState* state) {
  txn.put(access_key(kTokenRows, token.accessor()), token);
  txn.batch().put(access_key(kTokenHashRows, token.secret_hash()), token.accessor());
  if (token.has_expires_at())
    txn.batch().put(expiry_key(model::get_time(token.expires_at()), token.accessor()),
                    token.accessor());
  state->set_tokens(state->tokens() + 1);
  txn.publish(TokenChanged{token.accessor(), std::make_shared<const store::AclToken>(token),
                           state->bootstraps()});
}

// Returns the token that was stored, if any.
Result<std::optional<store::AclToken>> erase_token(Txn& txn, const std::string& accessor,
                                                   store::AclState* state) {
  auto stored = txn.find<store::AclToken>(access_key(kTokenRows, accessor));
  if (!stored || !*stored) return stored;
  const store::AclToken& token = **stored;
  txn.batch().erase(access_key(kTokenRows, accessor));
  txn.batch().erase(access_key(kTokenHashRows, token.secret_hash()));
  if (token.has_expires_at())
    txn.batch().erase(expiry_key(model::get_time(token.expires_at()), accessor));
  state->set_tokens(std::max(state->tokens(), 1U) - 1);
  txn.publish(TokenChanged{accessor, nullptr});
  return stored;
}

Result<void> purge_tokens(Txn& txn, Instant now, store::AclState* state) {
  std::vector<std::string> accessors;
  DK_TRY(txn.batch().scan(kTokenExpiryRows, expiry_key(now - kExpiredTokenRetention, ""),
                          [&accessors](std::string_view, std::string_view accessor) {
                            accessors.emplace_back(accessor);
                            return accessors.size() < kTokensPurgedAtOnce;
                          }));
  for (const std::string& accessor : accessors) DK_TRY(erase_token(txn, accessor, state));
  return {};
}

Result<void> keep_access_row(Txn& txn, const std::string& key, const std::string& value,
                             store::AclState* state) {
  if (key.starts_with(kPolicyRows)) {
    DK_ASSIGN(const auto replaced, txn.batch().get(key));
    if (!replaced) state->set_policies(state->policies() + 1);
    txn.batch().put(key, value);
  }
  store::AclToken token;
  if (!key.starts_with(kTokenRows) || !token.ParseFromString(value)) return {};
  DK_ASSIGN(const auto namesake, txn.batch().get(access_key(kTokenHashRows, token.secret_hash())));
  for (const std::string& accessor : {token.accessor(), namesake.value_or("")})
    DK_TRY(erase_token(txn, accessor, state));
  put_token(txn, token, state);
  return {};
}

}  // namespace

store::AclPolicy with_safe_defaults(store::AclPolicy policy) {
  if (!policy.has_safe_defaults()) policy.set_rules(auth::with_explicit_limits(policy.rules()));
  policy.set_has_safe_defaults(true);
  return policy;
}

Result<void> upgrade_policies(Txn& txn) {
  DK_ASSIGN(const auto policies,
            list_messages<store::AclPolicy>(txn.batch(), std::string(kPolicyRows)));
  for (const store::AclPolicy& policy : policies) {
    if (!policy.has_safe_defaults()) put_policy(txn, with_safe_defaults(policy));
  }
  return {};
}

Result<void> prepare_set_policy(const PrepareContext& context, store::SetPolicyCommand* command) {
  store::AclPolicy& policy = *command->mutable_policy();
  DK_TRY(auth::check_policy_name(policy.name()));
  if (policy.name() == auth::kAdminPolicy)
    return invalid("the built-in policy \"admin\" cannot be replaced");
  if (command->is_copy())
    return auth::parse_stored_policy(policy.rules(), auth::Omitted::Safe).transform([](auto&&) {});
  DK_ASSIGN(const auto cluster,
            read_message<store::ClusterState>(context.reader, store::keys::kCluster));
  policy.set_has_safe_defaults(cluster_version_of(cluster) >= kSafeDefaultsVersion);
  if (!policy.has_safe_defaults())
    return auth::parse_policy(policy.rules()).transform([](auto&&) {});
  DK_ASSIGN(const std::string replaced, read_current_rules(context.reader, policy.name()));
  DK_ASSIGN(*policy.mutable_rules(), auth::with_kept_limits(policy.rules(), replaced));
  return {};
}

Result<Outcome> apply_set_policy(Txn& txn, const store::SetPolicyCommand& command) {
  const std::string key = access_key(kPolicyRows, command.policy().name());
  DK_ASSIGN(const auto stored, txn.batch().get(key));
  DK_ASSIGN(auto state, access_state(txn));
  if (!stored && state.policies() >= kPoliciesLimit)
    return refuse(ErrorCode::Conflict, "there are already 1000 policies; delete unused ones");
  if (!stored) state.set_policies(state.policies() + 1);
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  const bool is_upgraded = version >= kSafeDefaultsVersion;
  const auto policy = is_upgraded ? with_safe_defaults(command.policy()) : command.policy();
  put_policy(txn, policy);
  txn.put(kAccessStateKey, state);
  return is_upgraded ? accept(policy) : Outcome{};
}

Result<Outcome> apply_delete_policy(Txn& txn, const store::DeletePolicyCommand& command) {
  const std::string key = access_key(kPolicyRows, command.name());
  DK_ASSIGN(const auto stored, txn.batch().get(key));
  if (!stored) return refuse(ErrorCode::NotFound, "policy not found");
  DK_ASSIGN(auto state, access_state(txn));
  state.set_policies(std::max(state.policies(), 1U) - 1);
  txn.batch().erase(key);
  txn.put(kAccessStateKey, state);
  txn.publish(PolicyChanged{command.name(), ""});
  return Outcome{};
}

Result<void> prepare_set_token(const PrepareContext& context, store::SetTokenCommand* command) {
  store::AclToken& token = *command->mutable_token();
  if (!auth::check_policy_name(token.accessor()))
    return invalid("an accessor must have 1 to 128 letters, digits or hyphens; use a UUID");
  if (!is_plain_label(token.name()))
    return invalid("a token's name must be at most 128 bytes of text without control characters");
  if (!token.secret_hash().empty() && token.secret_hash().size() != auth::hash_secret("").size())
    return invalid("the hash of the token's secret has the wrong length");
  if (token.has_expires_at() && model::get_time(token.expires_at()) <= context.now)
    return invalid("the token's expiry time is in the past");
  if (command->is_copy()) {
    DK_ASSIGN(const auto revocation, find_revocation(context.reader, token.secret_hash()));
    if (revocation && applies_to(*revocation, token))
      return invalid("the cluster has revoked this token; create a new one");
  } else {
    model::set_time(token.mutable_created_at(), context.now);
    token.set_created_by(context.by);
  }
  return check_token_policies(context.reader, token);
}

Result<Outcome> apply_set_token(Txn& txn, const store::SetTokenCommand& command) {
  store::AclToken token = command.token();
  DK_ASSIGN(auto state, access_state(txn));
  if (command.has_earlier_bootstraps()) {
    if (command.earlier_bootstraps() != state.bootstraps())
      return refuse(ErrorCode::Forbidden, "the ACL system has already been bootstrapped");
    state.set_bootstraps(state.bootstraps() + 1);
  }
  DK_TRY(purge_tokens(txn, model::get_time(token.created_at()), &state));
  DK_ASSIGN(const auto stored, erase_token(txn, token.accessor(), &state));
  if (stored) {
    if (token.secret_hash().empty()) token.set_secret_hash(stored->secret_hash());
    if (token.secret_hash() != stored->secret_hash()) DK_TRY(record_revocation(txn, *stored));
    *token.mutable_created_at() = stored->created_at();
    token.set_created_by(stored->created_by());
  }
  if (token.secret_hash().empty())
    return refuse(ErrorCode::InvalidArgument, "a new token needs a secret");
  DK_ASSIGN(const auto namesake, txn.batch().get(access_key(kTokenHashRows, token.secret_hash())));
  if (namesake) return refuse(ErrorCode::InvalidArgument, "another token has the same secret");
  if (state.tokens() >= kTokensLimit && !command.has_earlier_bootstraps())
    return refuse(ErrorCode::Conflict, "there are already 100000 tokens; delete unused ones");
  put_token(txn, token, &state);
  txn.put(kAccessStateKey, state);
  return accept(token);
}

Result<Outcome> apply_delete_token(Txn& txn, const store::DeleteTokenCommand& command) {
  DK_ASSIGN(auto state, access_state(txn));
  DK_ASSIGN(const auto erased, erase_token(txn, command.accessor(), &state));
  if (!erased) return refuse(ErrorCode::NotFound, "token not found", ErrorDetail::TokenNotFound);
  DK_TRY(record_revocation(txn, *erased));
  txn.put(kAccessStateKey, state);
  return Outcome{};
}

Result<Outcome> apply_adopt_revocations(Txn& txn, const store::AdoptRevocationsCommand& command) {
  DK_ASSIGN(auto state, access_state(txn));
  for (const store::Revocation& revocation : command.revocations()) {
    DK_ASSIGN(const bool is_new, put_revocation(txn, revocation));
    DK_ASSIGN(const auto accessor,
              txn.batch().get(access_key(kTokenHashRows, revocation.secret_hash())));
    if (!is_new || !accessor) continue;
    DK_ASSIGN(const auto token, txn.read<store::AclToken>(access_key(kTokenRows, *accessor)));
    if (applies_to(revocation, token)) DK_TRY(erase_token(txn, *accessor, &state));
  }
  txn.put(kAccessStateKey, state);
  return Outcome{};
}

// A restore must neither revive a revoked token nor lock the administrator out, so the current
// tokens and policies are always kept. Those of the snapshot are added only if it comes from a
// cluster whose tokens this one has never had, as after a disaster.
Result<void> carry_over_access(Txn& txn, std::uint32_t generation) {
  const std::string state_key(kAccessStateKey);
  const std::string end = store::keys::end_of(kAccessRows);
  store::GenerationBatch beside(txn.batch(), generation);
  Changes unpublished;  // The table is loaded again after a restore.
  Txn restored(beside, txn.index(), unpublished);
  DK_ASSIGN(const ClusterVersion version, txn.cluster_version());
  if (version >= kSafeDefaultsVersion) DK_TRY(upgrade_policies(restored));
  auto current = txn.find<store::AclState>(state_key);
  if (!current || !*current) return current.transform([](const auto&) {});
  DK_ASSIGN(const auto archived, restored.find<store::AclState>(state_key));

  store::AclState state = archived.value_or(store::AclState());
  const auto& known = (*current)->cluster_ids();
  if (state.cluster_ids().empty() || std::ranges::contains(known, *state.cluster_ids().rbegin())) {
    beside.erase_range(kAccessRows, end);
    state.Clear();
  }
  state.mutable_cluster_ids()->Add(known.begin(), known.end());
  state.set_bootstraps(std::max(state.bootstraps(), (*current)->bootstraps()));

  std::vector<std::pair<std::string, std::string>> rows;
  DK_TRY(txn.batch().scan(kPolicyRows, end, [&](std::string_view key, std::string_view value) {
    rows.emplace_back(key, value);
    return true;
  }));
  for (const auto& [key, value] : rows) DK_TRY(keep_access_row(restored, key, value, &state));
  restored.put(state_key, state);
  return {};
}

}  // namespace dkron::state
