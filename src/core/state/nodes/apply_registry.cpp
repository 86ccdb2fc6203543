#include <algorithm>

#include "core/state/nodes/rules.h"
#include "lib/base/error_detail.h"
#include "lib/base/text/saved_text.h"
#include "storage/store/generations.h"

namespace dkron::state {
namespace {

using Registration = store::RegisterNodeCommand;

constexpr std::size_t kJoinTokensLimit = 1'000;
constexpr int kKeysOfNodeLimit = 16;
// An expired token stays listed for this long, so that its holder gets a clear error.
constexpr std::int64_t kExpiredJoinTokenSeconds = 3'600;

std::string registry_key(std::string_view prefix, const std::string& name) {
  return std::string(prefix) + name;
}

void put_registry_row(Txn& txn, const std::string& key, const google::protobuf::MessageLite& row) {
  txn.put(key, row);
  txn.publish(RegistryChanged{key, to_row_bytes(row)});
}

void erase_registry_row(Txn& txn, const std::string& key) {
  txn.batch().erase(key);
  txn.publish(RegistryChanged{key, ""});
}

// Gives the node the token's tags. A node that repeats an interrupted join takes no further use.
Result<Outcome> use_join_token(Txn& txn, const Registration& command,
                               const std::string& earlier_token_id, store::RegisteredNode* node) {
  const auto deny = [](const std::string& why) {
    return refuse(ErrorCode::Forbidden,
                  "the join token " + why + "; create one with `dkron join-token create`");
  };
  const std::string id = join_token_id(command.secret_hash());
  DK_ASSIGN(auto token, txn.find<store::JoinToken>(registry_key(kJoinTokenRows, id)));
  if (!token || token->secret_hash() != command.secret_hash())
    return deny("is invalid or was revoked");
  const auto state = join_token_state(*token, node->joined_at(), command.recovery_epoch());
  if (state == "void") return deny("was created before a recovery");
  if (state == "expired") return deny("has expired");
  if (state == "used" && id != earlier_token_id) return deny("has already been used");
  if (!admits_role(token->grant(), node->identity()))
    return deny(std::string("is for the role ") + role_of(token->grant()));
  if (id != earlier_token_id) token->set_used(token->used() + 1);
  put_registry_row(txn, registry_key(kJoinTokenRows, id), *token);
  *node->mutable_identity()->mutable_tags() = token->grant().tags();
  node->set_token_id(id);
  return Outcome{};
}

}  // namespace

Result<void> prepare_create_join_token(const PrepareContext& context, store::JoinToken* token) {
  // The leader's clock also decides whether the token has expired.
  token->set_expires_at(token->expires_at() - token->created_at() + context.now.unix_seconds());
  token->set_created_at(context.now.unix_seconds());
  token->set_created_by(context.by);
  return {};
}

Result<Outcome> apply_create_join_token(Txn& txn, const store::JoinToken& token) {
  DK_ASSIGN(const auto tokens, list_messages<store::JoinToken>(txn.batch(), kJoinTokenRows));
  std::size_t count = tokens.size();
  for (const store::JoinToken& old : tokens) {
    const bool makes_room =
        count >= kJoinTokensLimit &&
        join_token_state(old, token.created_at(), token.recovery_epoch()) != "valid";
    if (!makes_room && old.expires_at() > token.created_at() - kExpiredJoinTokenSeconds) continue;
    erase_registry_row(txn, registry_key(kJoinTokenRows, join_token_id(old.secret_hash())));
    --count;
  }
  if (count >= kJoinTokensLimit)
    return refuse(ErrorCode::Conflict, "there are already 1000 valid join tokens; revoke some");
  put_registry_row(txn, registry_key(kJoinTokenRows, join_token_id(token.secret_hash())), token);
  return accept(token);
}

Result<Outcome> apply_delete_join_token(Txn& txn, const store::DeleteJoinTokenCommand& command) {
  const std::string key = registry_key(kJoinTokenRows, command.id());
  DK_ASSIGN(const auto stored, txn.batch().get(key));
  if (!stored)
    return refuse(ErrorCode::NotFound, "join token not found", ErrorDetail::TokenNotFound);
  erase_registry_row(txn, key);
  return Outcome{};
}

Result<void> prepare_register_node(const PrepareContext& context, Registration* command) {
  const std::string& name = command->node().identity().name();
  if (name.empty() || name.size() > 200 || escape_control_characters(name) != name)
    return invalid("a node's name must be 1 to 200 bytes of text without control characters");
  command->mutable_node()->set_joined_at(context.now.unix_seconds());
  return {};
}

Result<Outcome> apply_register_node(Txn& txn, const Registration& command) {
  store::RegisteredNode node = command.node();
  if (node.keys_size() != 1) return refuse(ErrorCode::InvalidArgument, "a node needs one key");
  const std::string& name = command.node().identity().name();
  const std::string& key = command.node().keys(0);
  DK_ASSIGN(const auto revoked, txn.batch().get(registry_key(kRevokedKeyRows, key)));
  if (revoked) return refuse(ErrorCode::Forbidden, "this node was removed from the cluster");
  DK_ASSIGN(const auto stored, txn.find<store::RegisteredNode>(registry_key(kNodeRows, name)));
  const bool has_key = stored && std::ranges::contains(stored->keys(), key);
  if (command.proof() == Registration::TOKEN)
    DK_TRY_RULE(use_join_token(txn, command, has_key ? stored->token_id() : "", &node));
  if (stored) {
    const bool is_server = node.identity().is_server();
    const bool may_replace = is_server && command.proof() != Registration::TOKEN;
    if (!has_same_role(stored->identity(), node.identity()) || !(has_key || may_replace))
      return refuse(ErrorCode::InvalidArgument, name_taken_text(name));
    if (is_server && !has_key && stored->lineage() < node.lineage())
      return refuse(ErrorCode::Conflict, "the server from before the restore is not yet revoked");
    if (command.proof() == Registration::CERTIFICATE) {
      *node.mutable_identity() = stored->identity();
      node.set_token_id(stored->token_id());
    }
    if (has_key) node.set_joined_at(stored->joined_at());
    *node.mutable_keys() = stored->keys();
    if (!has_key) node.add_keys(key);
    if (node.keys_size() > kKeysOfNodeLimit) node.mutable_keys()->DeleteSubrange(0, 1);
  }
  put_registry_row(txn, registry_key(kNodeRows, name), node);
  return accept(node);
}

Result<Outcome> apply_remove_node(Txn& txn, const store::RemoveNodeCommand& command) {
  const std::string row = registry_key(kNodeRows, command.name());
  DK_ASSIGN(auto node, txn.read<store::RegisteredNode>(row));
  if (command.forget_if_expired_by() != 0) {
    if (node.expires_at() <= command.forget_if_expired_by()) erase_registry_row(txn, row);
    return Outcome{};
  }
  store::RevokedKey revoked;
  revoked.set_name(command.name());
  auto& keys = *node.mutable_keys();
  for (const std::string& key : command.keys()) {
    put_registry_row(txn, registry_key(kRevokedKeyRows, key), revoked);
    keys.erase(std::remove(keys.begin(), keys.end(), key), keys.end());
  }
  keys.empty() ? erase_registry_row(txn, row) : put_registry_row(txn, row, node);
  return Outcome{};
}

// The nodes of a running cluster do not change with a restore. A new one takes those of the
// snapshot.
Result<void> carry_over_registry(Txn& txn, std::uint32_t generation) {
  std::vector<std::pair<std::string, std::string>> rows;
  const std::string end = store::keys::end_of(kRevokedKeyRows);
  DK_TRY(txn.batch().scan(kNodeRows, end, [&rows](std::string_view key, std::string_view row) {
    rows.emplace_back(key, row);
    return true;
  }));
  if (rows.empty()) return {};
  store::GenerationBatch restored(txn.batch(), generation);
  restored.erase_range(kNodeRows, end);
  for (const auto& [key, row] : rows) restored.put(key, row);
  return {};
}

}  // namespace dkron::state
