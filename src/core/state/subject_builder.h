// What each subject.cpp builds its descriptor from.
#pragma once

#include <cstdint>
#include <string>
#include <type_traits>

#include "core/state/command_teller.h"
#include "core/state/invariants.h"
#include "core/state/scratch_message.h"
#include "core/state/subject.h"
#include "core/state/txn.h"
#include "lib/base/text/go_text.h"

namespace dkron::state {

Subject access_subject();
Subject alerts_subject();
Subject backfill_subject();
Subject backup_subject();
Subject calendars_subject();
Subject cluster_subject();
Subject deadlines_subject();
Subject due_index_subject();
Subject history_subject();
Subject jobs_subject();
Subject needs_subject();
Subject nodes_subject();
Subject outbox_subject();
Subject owed_subject();
Subject pipelines_subject();
Subject pools_subject();
Subject reports_subject();
Subject runs_subject();
Subject secrets_subject();

// For bytes that have been checked, or that are only displayed.
template <class Message>
Message parse_as(std::string_view bytes) {
  Message message;
  parse_into(bytes, &message);
  return message;
}

// For a RowKind::summary.
inline std::string changed_at_text(const store::Time& time) {
  return "changed at " + format_rfc3339(Instant::from_unix(time.seconds()));
}

inline constexpr std::size_t kUidKeyBytes = 2 + 8;

inline std::uint64_t uid_in(std::string_view key) {
  return store::keys::read_u64(key.substr(2));
}

// A RowKind::is_readable for messages, optionally under keys of a fixed length.
template <class Message, std::size_t KeyBytes = 0>
bool is_row_of(std::string_view key, std::string_view value) {
  Message message;
  return (KeyBytes == 0 || key.size() == KeyBytes) && parse_into(value, &message);
}

// The same for keys that end with a time. One that is out of range could never be looked up.
template <class Message>
bool is_timed_row_of(std::string_view key, std::string_view value) {
  return is_row_of<Message, kUidKeyBytes + 12>(key, value) &&
         store::keys::ledger(uid_in(key), store::keys::ledger_instant(key)).substr(1) ==
             key.substr(1);
}

// A payload that cannot be decoded would stop every server, so it must never reach the log. An
// unknown field comes from a newer server and would be ignored here but applied there.
Result<void> parse_client_write(std::string_view payload, google::protobuf::Message* message);

// Prepares a client's write to which the leader adds nothing.
inline Result<void> prepare_as_sent(const PrepareContext&, google::protobuf::Message*) {
  return {};
}

template <class Message>
Message message_of_rule(Result<Outcome> (*rule)(Txn&, const Message&));

// A row of Subject::commands. With `Prepare`, clients may submit the command. `Describe` is a
// lambda without captures that takes the CommandTeller and the command.
template <auto Apply, auto Prepare = nullptr, class Describe>
CommandInfo command_row(Kind kind, std::string_view name, ClusterVersion since, Origin origin,
                        Describe) {
  using Message = decltype(message_of_rule(Apply));
  CommandInfo info{kind, name, since, origin, &Message::default_instance()};
  info.apply = [](Txn& txn, std::string_view payload) -> Result<Outcome> {
    ScratchMessage<Message> message;
    if (parse_into(payload, &*message)) return Apply(txn, *message);
    return fail(ErrorCode::Corrupt, "cannot decode a command in the Raft log");
  };
  info.describe = [](CommandTeller& teller, std::string_view payload) -> std::string {
    const auto message = parse_as<Message>(payload);
    return Describe()(teller, message);
  };
  if constexpr (!std::is_null_pointer_v<decltype(Prepare)>) {
    info.prepare = [](const PrepareContext& context,
                      std::string_view payload) -> Result<std::string> {
      ScratchMessage<Message> message;
      DK_TRY(parse_client_write(payload, &*message));
      DK_TRY(Prepare(context, &*message));
      return message->SerializeAsString();
    };
  }
  return info;
}

}  // namespace dkron::state
