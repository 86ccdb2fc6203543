#include "domain/auth/access_table.h"

#include <algorithm>
#include <cstring>
#include <set>
#include <tuple>
#include <utility>

#include "domain/auth/decision_cache.h"
#include "lib/base/checksum.h"
#include "lib/base/log.h"

namespace dkron::auth {

std::size_t AccessTable::FirstBytes::operator()(const Hash& hash) const noexcept {
  std::size_t first = 0;
  std::memcpy(&first, hash.data(), sizeof first);
  return first;
}

AccessTable::Hash AccessTable::key_of(std::string_view secret_hash) {
  Hash key{};
  secret_hash.copy(key.data(), key.size());
  return key;
}

void AccessTable::set_token(Token token) {
  erase_token(token.accessor);
  logins_[key_of(token.secret_hash)] = {.accessor = token.accessor};
  const std::string accessor = token.accessor;
  tokens_.emplace(accessor, std::make_shared<const Token>(std::move(token)));
}

void AccessTable::erase_token(const std::string& accessor) {
  const auto found = tokens_.find(accessor);
  if (found == tokens_.end()) return;
  logins_.erase(key_of(found->second->secret_hash));
  tokens_.erase(found);
}

void AccessTable::set_policy(const std::string& name, const std::string& rules, Omitted omitted) {
  ++policy_changes_;
  policies_.erase(name);
  if (rules.empty() || name == kAdminPolicy) return;
  auto policy = parse_stored_policy(rules, omitted);
  if (!policy) {
    log::error("acl: A stored policy cannot be read and grants nothing",
               {{"policy", name}, {"error", policy.error()}});
  }
  policies_[name] = std::make_shared<const Policy>(policy ? std::move(*policy) : Policy{rules});
}

const Token* AccessTable::find_token(const std::string& accessor) const {
  const auto found = tokens_.find(accessor);
  return found == tokens_.end() ? nullptr : found->second.get();
}

std::vector<TokenPtr> AccessTable::tokens() const {
  std::vector<TokenPtr> all;
  all.reserve(tokens_.size());
  for (const auto& [accessor, token] : tokens_) all.push_back(token);
  return all;
}

void sort_oldest_first(std::vector<TokenPtr>* tokens) {
  std::ranges::sort(*tokens, [](const TokenPtr& a, const TokenPtr& b) {
    return std::tie(a->created_at, a->accessor) < std::tie(b->created_at, b->accessor);
  });
}

PolicyPtr AccessTable::find_policy(std::string_view name) const {
  for (const auto* policies : {&policies_, &builtin_policies()}) {
    if (const auto found = policies->find(name); found != policies->end()) return found->second;
  }
  return nullptr;
}

bool AccessTable::is_builtin(std::string_view name) const {
  return builtin_policies().contains(name) && !policies_.contains(name);
}

std::vector<NamedPolicy> AccessTable::policies() const {
  std::set<std::string> names;
  for (const auto* policies : {&policies_, &builtin_policies()}) {
    for (const auto& [name, policy] : *policies) names.insert(name);
  }
  std::vector<NamedPolicy> all;
  all.reserve(names.size());
  for (const std::string& name : names) all.push_back({name, find_policy(name), is_builtin(name)});
  return all;
}

// The time of the look-up depends only on the hash, which reveals nothing about a stored secret.
PrincipalPtr AccessTable::principal_of_secret(std::string_view secret) const {
  return principal_of_hash(hash_secret(secret));
}

PrincipalPtr AccessTable::principal_of_accessor(const std::string& accessor) const {
  const Token* token = find_token(accessor);
  return token == nullptr ? nullptr : principal_of_hash(token->secret_hash);
}

PrincipalPtr AccessTable::principal_of_hash(std::string_view secret_hash) const {
  const auto found = logins_.find(key_of(secret_hash));
  if (found == logins_.end()) return nullptr;
  const Login& entry = found->second;
  if (entry.principal != nullptr && entry.policy_changes == policy_changes_) return entry.principal;
  const Token& token = *tokens_.at(entry.accessor);
  Principal principal =
      with_policies({.kind = token.is_session ? Principal::Kind::Session : Principal::Kind::Token,
                     .name = token.name,
                     .accessor = token.accessor,
                     .is_admin = token.is_management,
                     .policy_names = token.policies,
                     .expires_at = token.expires_at});
  const std::string digest = std::to_string(
      checksum64(principal.proof + token.secret_hash + format_rfc3339(token.expires_at)));
  principal.proof = "token " + token.accessor + " " + digest;
  entry.policy_changes = policy_changes_;
  entry.principal = std::make_shared<const Principal>(std::move(principal));
  return entry.principal;
}

// Built-in policies count by name, because servers of different versions may define them
// differently.
Principal AccessTable::with_policies(Principal principal) const {
  Checksum64 digest;
  digest.add(principal.is_admin ? "admin\n" : "client\n");
  principal.proof = "policies ";
  for (const std::string& name : principal.policy_names) {
    principal.proof += name + ",";
    PolicyPtr policy = find_policy(name);
    if (policy == nullptr) continue;
    digest.add(is_builtin(name) ? name : policy->text);
    principal.is_admin = principal.is_admin || policy->is_admin;
    principal.policies.push_back(std::move(policy));
  }
  principal.proof += " " + std::to_string(digest.value());
  if (principal.has_large_policies()) principal.decisions = std::make_shared<DecisionCache>();
  return principal;
}

bool AccessTable::confirms(std::string_view proof) const {
  const std::size_t from = proof.find(' ');
  const std::size_t to = proof.rfind(' ');
  if (from == to) return proof.empty();
  std::string_view subject = proof.substr(from + 1, to - from - 1);
  if (proof.starts_with("token ")) {
    const PrincipalPtr principal = principal_of_accessor(std::string(subject));
    return principal != nullptr && principal->proof == proof;
  }
  Principal principal;
  for (std::size_t end = 0; (end = subject.find(',')) != std::string_view::npos;) {
    principal.policy_names.emplace_back(subject.substr(0, end));
    subject.remove_prefix(end + 1);
  }
  return with_policies(std::move(principal)).proof == proof;
}

}  // namespace dkron::auth
