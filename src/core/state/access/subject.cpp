// The descriptor of tokens, policies and the audit log.
#include "core/state/access/access_rows.h"
#include "core/state/access/audit_rows.h"
#include "core/state/access/revocations.h"
#include "core/state/access/rules.h"
#include "core/state/subject_builder.h"

namespace dkron::state {
namespace {

std::string policy_content(std::string_view value) {
  return with_safe_defaults(parse_as<store::AclPolicy>(value)).rules();
}

Write copy_policy(std::string_view, std::string_view value) {
  store::SetPolicyCommand command;
  parse_into(value, command.mutable_policy());
  command.set_is_copy(true);
  return make_write(Kind::SetPolicy, command);
}

std::string token_content(std::string_view value) {
  auto token = parse_as<store::AclToken>(value);
  token.set_secret_hash(auth::hash_secret(token.secret_hash()));
  return to_row_bytes(token);
}

std::string token_summary(std::string_view value) {
  const auto token = parse_as<store::AclToken>(value);
  return (token.is_session() ? "session of " : "named ") + go::quote(token.name());
}

Write copy_token(std::string_view, std::string_view value) {
  store::SetTokenCommand command;
  parse_into(value, command.mutable_token());
  command.set_is_copy(true);
  return make_write(Kind::SetToken, command);
}

Result<void> check_access(InvariantCheck& check) {
  DK_ASSIGN(const auto state, read_message<store::AclState>(check.reader, kAccessStateKey));
  DK_TRY(check.expect_rows(kPolicyRows, state.policies(), "policies"));
  DK_TRY(check.expect_rows(kTokenRows, state.tokens(), "tokens"));
  DK_TRY(check.expect_rows(kTokenHashRows, state.tokens(), "token hashes"));
  DK_ASSIGN(const auto revoked,
            read_message<store::RevocationState>(check.reader, kRevocationStateKey));
  DK_TRY(check.expect_rows(kRevocationRows, revoked.count(), "revocations"));
  DK_TRY(check.expect_rows(kRevocationOrderRows, revoked.count(), "ordered revocations"));
  return check.for_each<store::AclToken>(
      kTokenRows, [&](std::string_view, const auto& token) -> Result<void> {
        DK_ASSIGN(const auto accessor,
                  check.reader.get(std::string(kTokenHashRows) + token.secret_hash()));
        check.expect(accessor == token.accessor(),
                     "a token is not listed under the hash of its secret");
        return {};
      });
}

}  // namespace

Subject access_subject() {
  Subject subject;
  subject.commands = {
      command_row<apply_set_policy, prepare_set_policy>(
          Kind::SetPolicy, "SetPolicy", 5, Origin::User,
          [](auto&, auto& c) { return "policy " + go::quote(c.policy().name()) + " saved"; }),
      command_row<apply_delete_policy, prepare_as_sent>(
          Kind::DeletePolicy, "DeletePolicy", 5, Origin::User,
          [](auto&, auto& c) { return "policy " + go::quote(c.name()) + " deleted"; }),
      command_row<apply_set_token, prepare_set_token>(
          Kind::SetToken, "SetToken", 5, Origin::User,
          [](auto&, auto& c) { return "token " + c.token().accessor() + " saved"; }),
      command_row<apply_delete_token, prepare_as_sent>(
          Kind::DeleteToken, "DeleteToken", 5, Origin::User,
          [](auto&, auto& c) { return "token " + c.accessor() + " revoked"; }),
      command_row<apply_adopt_revocations, prepare_as_sent>(
          Kind::AdoptRevocations, "AdoptRevocations", 9, Origin::User,
          [](auto&, auto&) { return "token revocations of a fenced server applied"; }),
      command_row<apply_append_audit, prepare_append_audit>(
          Kind::AppendAudit, "AppendAudit", 5, Origin::Cluster,
          [](auto&, auto&) { return "audit records added"; }),
  };
  subject.rows = {
      {.prefix = kAccessRows, .is_readable = is_readable_access_row, .restore = Restore::Merged},
      {.prefix = kPolicyRows,
       .is_readable = is_readable_access_row,
       .restore = Restore::Merged,
       .noun = "policy document",
       .json_name = "policies",
       .content = policy_content,
       .copy = copy_policy},
      {.prefix = kTokenRows,
       .is_readable = is_readable_access_row,
       .restore = Restore::Merged,
       .noun = "token",
       .json_name = "tokens",
       .content = token_content,
       .summary = token_summary,
       .copy = copy_token},
      {.prefix = kRevocationStateKey, .restore = Restore::NotArchived},
      {.prefix = kRevocationRows, .restore = Restore::NotArchived},
      {.prefix = kRevocationOrderRows, .restore = Restore::NotArchived},
      {.prefix = kAuditStateKey, .restore = Restore::NotArchived},
      {.prefix = "m/audit/", .restore = Restore::NotArchived},
  };
  subject.check = check_access;
  subject.merge = carry_over_access;
  subject.revocations = make_revocation_writes;
  return subject;
}

}  // namespace dkron::state
