// The writes that had an RPC of their own before Submit existed: pausing, and calendars.
//
// Servers of cluster version 1 send and understand only these, so both directions are translated.
// The list is closed: later writes travel by Submit alone. Pure functions.
#pragma once

#include <memory>
#include <optional>

#include "cluster.pb.h"
#include "core/state/write.h"

namespace dkron::rpc {

struct Version1Request {
  const char* method = nullptr;
  std::unique_ptr<google::protobuf::Message> message;
};

// Nullopt when version 1 has no such write.
std::optional<Version1Request> to_version_1_request(const state::Write& write);

state::Write to_write(const ::dkron::v1::SetPausedRequest& request);
state::Write to_write(const ::dkron::v1::ChangeCalendarRequest& request);

}  // namespace dkron::rpc
