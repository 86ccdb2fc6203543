// RunOrigin: why an attempt was launched.
//
// It is sent with the dispatch and kept in the node's journal. After a recovery, it tells the new
// leader which of its pending launches the lost servers have already made.
#pragma once

#include <cstdint>

namespace dkron::model {

struct RunOrigin {
  // The numbers are stored. Releases up to 1.0.0 send and keep no cause.
  enum class Cause : std::uint32_t {
    Unknown,
    Schedule,
    Parent,
    Manual,
    ManualWithInputs,
    Backfill
  };
  Cause cause = Cause::Unknown;
  // The position among the run's targets, from 1. It stays the same when a retry changes the node.
  std::uint32_t target_number = 0;
  // The first run in the chain of parents; zero if the run has no parent.
  std::uint64_t root_uid = 0;
  std::int64_t root_group = 0;

  bool operator==(const RunOrigin&) const = default;
};

template <class Message>
void set_origin(const RunOrigin& origin, Message* message) {
  message->set_cause(static_cast<std::uint32_t>(origin.cause));
  message->set_target_number(origin.target_number);
  message->set_root_uid(origin.root_uid);
  message->set_root_group(origin.root_group);
}

template <class Message>
RunOrigin get_origin(const Message& message) {
  return {static_cast<RunOrigin::Cause>(message.cause()), message.target_number(),
          message.root_uid(), message.root_group()};
}

}  // namespace dkron::model
