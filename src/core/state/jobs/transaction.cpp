#include "core/state/jobs/transaction.h"

#include "core/state/author.h"
#include "core/state/commands.h"
#include "domain/model/unicode.h"
#include "lib/base/text/saved_text.h"

namespace dkron::state {
namespace {

void add_condition(const std::string& job, const Condition& condition,
                   store::TransactionCommand* transaction) {
  using Message = store::TransactionCommand::Condition;
  if (condition.kind == Condition::Kind::None) return;
  Message* message = transaction->add_conditions();
  message->set_job(job);
  switch (condition.kind) {
    case Condition::Kind::None: break;
    case Condition::Kind::Exists: message->set_kind(Message::EXISTS); break;
    case Condition::Kind::Absent: message->set_kind(Message::ABSENT); break;
    case Condition::Kind::Revision: message->set_kind(Message::REVISION); break;
  }
  for (const std::uint64_t revision : condition.revisions) message->add_revisions(revision);
}

}  // namespace

std::string caller_text(std::string_view by) {
  constexpr std::size_t kLimitBytes = 200;
  const std::string text = escape_control_characters(model::to_valid_utf8(by));
  return std::string(model::whole_characters(std::string_view(text).substr(0, kLimitBytes)));
}

void add_step(const raft::Command& command, store::TransactionCommand* transaction) {
  auto* step = transaction->add_steps();
  step->set_kind(command.kind);
  step->set_version(command.version);
  step->set_payload(command.payload);
}

raft::Command with_options(raft::Command command, const std::string& job,
                           const WriteOptions& options) {
  const Repeatable& repeatable = options.repeatable;
  if (options.only_if.kind == Condition::Kind::None && repeatable.request_id == 0)
    return with_author(std::move(command), options.by);
  store::TransactionCommand transaction;
  add_condition(job, options.only_if, &transaction);
  add_step(command, &transaction);
  transaction.set_fingerprint(repeatable.fingerprint);
  return with_author(make_command(Kind::Transaction, transaction, repeatable.request_id),
                     options.by);
}

}  // namespace dkron::state
