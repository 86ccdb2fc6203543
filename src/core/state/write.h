// Write: a replicated command that a client asks for, on its way to the leader.
//
// Any command that its subject.cpp opens to clients travels this way, from the API through the
// forwarding server to the leader, so a new one needs no code in between. The client fills in what
// it knows, and the command's `prepare` function adds the rest on the leader. A plain value.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "core/state/commands.h"
#include "core/state/write_options.h"
#include "lib/base/error.h"

namespace dkron::state {

struct Write {
  using Response = std::string;
  Kind kind{};
  std::string payload{};  // The serialized command message.
  WriteOptions options{};
  // Whether the write is sent to the next leader when its outcome is unknown. Its request id makes
  // that safe, unless the leader is of release 0.1.0, which ignores the id of such writes.
  bool may_resend = true;
};

// Receives the payload of the command's outcome.
using OnWritten = std::function<void(Result<std::string>)>;

template <class Message>
Write make_write(Kind kind, const Message& message, std::string by = {}) {
  WriteOptions options;
  options.by = std::move(by);
  return {kind, message.SerializeAsString(), std::move(options)};
}

}  // namespace dkron::state
