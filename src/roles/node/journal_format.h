// The version of the run journal's format (docs/internals/formats.md).
#pragma once

#include <cstdint>

namespace dkron::node {

// Written to journal::Header.format; also the highest version that this build reads.
inline constexpr std::uint32_t kJournalFormat = 1;

}  // namespace dkron::node
