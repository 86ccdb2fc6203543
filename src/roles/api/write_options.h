// What the headers of a request ask of its write: conditions (If-Match, If-None-Match: *) and that
// a second request with the same Idempotency-Key does nothing.
//
// The ETag of a job is its revision. It names the definition, so that runs, which change counters
// and times, do not get in the way of those who edit; answers are therefore never "not modified".
// Pure functions, thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "core/state/control.h"
#include "roles/api/exchange.h"

namespace dkron::api {

std::string make_etag(std::uint64_t revision);

// The authenticated caller, the name that `?by=` gives, and the client's address.
std::string caller_of(const Exchange& exchange);
// The options of a write that takes no conditions.
state::WriteOptions caller_options(const Exchange& exchange);

template <class Message>
state::Write write_of(const Exchange& exchange, state::Kind kind, const Message& command) {
  return {kind, command.SerializeAsString(), caller_options(exchange)};
}

// InvalidArgument for headers that cannot be understood.
Result<state::WriteOptions> read_write_options(const Exchange& exchange);

// For the `step`-th further write of the same request.
state::Repeatable continued(state::Repeatable repeatable, std::uint64_t step);

}  // namespace dkron::api
