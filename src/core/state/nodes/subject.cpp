// The descriptor of the node registry and of join tokens.
#include "core/state/invariants.h"
#include "core/state/nodes/rules.h"
#include "core/state/subject_builder.h"
#include "lib/base/text/go_text.h"

namespace dkron::state {
namespace {

Result<void> check_registry(InvariantCheck& check) {
  DK_ASSIGN(const Registry registry, load_registry(check.reader));
  for (const auto& [name, node] : registry.nodes) {
    check.expect(name == node.identity().name() && !node.keys().empty(),
                 "a registered node has no key, or another name");
  }
  for (const auto& [key, name] : registry.revoked)
    check.expect(!registry.has(name, key), "a registered node has a revoked key");
  for (const auto& [id, token] : registry.tokens)
    check.expect(token.used() <= token.uses(), "a join token was used too often");
  return {};
}

}  // namespace

// Nodes are not objects to merge after a recovery: they register again by themselves, and
// revocations return from the key set.
Subject nodes_subject() {
  Subject subject;
  subject.commands = {
      command_row<apply_create_join_token, prepare_create_join_token>(
          Kind::CreateJoinToken, "CreateJoinToken", 9, Origin::User,
          [](auto&, auto& c) {
            return "join token " + join_token_id(c.secret_hash()) + " created";
          }),
      command_row<apply_delete_join_token, prepare_as_sent>(
          Kind::DeleteJoinToken, "DeleteJoinToken", 9, Origin::User,
          [](auto&, auto& c) { return "join token " + go::quote(c.id()) + " revoked"; }),
      command_row<apply_register_node, prepare_register_node>(
          Kind::RegisterNode, "RegisterNode", 9, Origin::Cluster,
          [](auto&, auto& c) {
            return "node " + go::quote(c.node().identity().name()) + " registered";
          }),
      command_row<apply_remove_node, prepare_as_sent>(
          Kind::RemoveNode, "RemoveNode", 9, Origin::User,
          [](auto&, auto& c) { return "node " + go::quote(c.name()) + " removed"; }),
  };
  subject.rows = {
      {.prefix = kNodeRows,
       .is_readable = is_row_of<store::RegisteredNode>,
       .restore = Restore::Merged,
       .noun = "registered node",
       .json_name = "nodes"},
      {.prefix = kRevokedKeyRows,
       .is_readable = is_row_of<store::RevokedKey>,
       .restore = Restore::Merged},
      {.prefix = kJoinTokenRows, .restore = Restore::NotArchived},
  };
  subject.check = check_registry;
  subject.merge = carry_over_registry;
  return subject;
}

}  // namespace dkron::state
