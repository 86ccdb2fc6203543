// The exceptions to the guarantee, in one table that mirrors "Exceptions" in docs/concepts.md.
//
// Each follows from the faults that the history records. A property has no exceptions of its own.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "world/properties/history.h"

namespace dkron::sim::world {

// Something that the guarantee forbids, unless an exception applies.
struct Suspicion {
  enum class Kind : std::uint8_t {
    Repeat,   // `later` does again what `earlier` has done.
    Overlap,  // It starts although `earlier` is still running.
    Loss,     // An accepted `request` has no effect.
  };

  Kind kind = Kind::Repeat;
  const Process* earlier = nullptr;
  const Process* later = nullptr;
  const Request* request = nullptr;
};

// The case in the manual's words, if one applies.
std::optional<std::string_view> find_exception(const History& history, const Suspicion& suspicion);
// The cases that can happen in the world.
std::vector<std::string_view> simulated_exceptions();

inline bool may_be_lost(const History& history, const Request& request) {
  return find_exception(history, {.kind = Suspicion::Kind::Loss, .request = &request}).has_value();
}

}  // namespace dkron::sim::world
