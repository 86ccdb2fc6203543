// The one decision whether a run may start. Every apply rule and every preview asks may_start().
//
// Capacity is not decided here: the leader chooses when a permitted run gets its node or its slot,
// and a run that has waited for one is asked about again. Pure functions, thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/state/start/facts.h"

namespace dkron::state {

struct Verdict {
  enum class Action : std::uint8_t {
    Start,
    Wait,    // Nothing is recorded, and the leader asks again later.
    Queue,   // The run takes the job's place in the queue, or joins its waiting times.
    Skip,    // The run never starts, and is recorded with the reason.
    Refuse,  // Nothing is recorded, and whoever asked gets an error.
  };
  Action action = Action::Start;
  store::LedgerRow::Reason reason = store::LedgerRow::NONE;
  Holder holder{};             // Set for CONCURRENCY and QUEUED.
  std::string_view cause{};    // Completes "It does not start, because ...".
  std::string_view awaited{};  // Completes "It waits for ...". Set for Wait and Queue.

  bool starts() const { return action == Action::Start; }
};

Verdict may_start(const StartFacts& facts, const StartRequest& request);
// The last moment at which the run may start, if the job's own deadline applies to it. A pause or a
// resume can change it.
std::optional<Instant> find_deadline(const StartFacts& facts, StartRequest request);

}  // namespace dkron::state
