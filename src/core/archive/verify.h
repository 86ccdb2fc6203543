// What an archive holds, and whether a server could go on with it. All calls block.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/archive/archive.h"
#include "core/state/check.h"
#include "core/state/secrets/secret_rows.h"

namespace dkron::archive {

struct Contents {
  struct Kind {
    std::uint64_t rows = 0;
    std::uint64_t bytes = 0;
  };
  Meta meta;
  std::map<std::string_view, Kind> kinds;  // By state::RowKind::prefix.
  std::uint64_t file_bytes = 0;
  state::SecretsByKey secrets;
};

// Reads it to its end: sums, rows and counts are right. `on_row` may be null.
Result<Contents> decode(const Path& path, const std::function<void(const Row&)>& on_row = nullptr);

// The same, and how its rows fit together: they are loaded into a store of their own below
// `scratch`, or below the system's directory for temporary files.
struct Verified {
  Contents contents;
  state::CheckReport report;
  std::vector<std::string> violations{};  // Of invariants. They do not prevent a restore.
};
enum class Depth { Restorable, Invariants };
Result<Verified> verify(const Path& path, const Path& scratch = {},
                        Depth depth = Depth::Restorable);
Result<Verified> verify_bytes(std::string_view bytes, const Path& scratch);

}  // namespace dkron::archive
