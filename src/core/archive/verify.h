// What an archive holds, and whether a server could go on with it. All calls block.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "core/archive/archive.h"
#include "core/state/check.h"

namespace dkron::archive {

struct Contents {
  struct Kind {
    std::uint64_t rows = 0;
    std::uint64_t bytes = 0;
  };
  Meta meta;
  std::map<char, Kind> kinds;  // By the first letter of their keys.
  std::uint64_t file_bytes = 0;
};

// Reads it to its end: sums, rows and counts are right. `on_row` may be null.
Result<Contents> decode(const Path& path, const std::function<void(const Row&)>& on_row = nullptr);

// The same, and how its rows fit together: they are loaded into a store of their own below
// `scratch`, or below the system's directory for temporary files.
struct Verified {
  Contents contents;
  state::CheckReport report;
};
Result<Verified> verify(const Path& path, const Path& scratch = {});
Result<Verified> verify_bytes(std::string_view bytes, const Path& scratch);

// "executions", "" for a kind that nobody needs to know of.
// These names are JSON keys and must not change.
std::string_view name_of_kind(char kind);
// The singular noun that text output uses for the same kinds: "execution".
std::string_view noun_of_kind(char kind);

}  // namespace dkron::archive
