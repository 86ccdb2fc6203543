// What a restore would change: the objects of two archives side by side. Blocks; memory grows
// only with the number of holds.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/archive/archive.h"

namespace dkron::archive {

struct Difference {
  static constexpr std::size_t kNamesLimit = 10;
  struct Objects {
    std::uint64_t count = 0;
    std::vector<std::string> names;  // The first ones.
  };
  Objects added;
  Objects changed;  // In what a user writes.
  Objects removed;
  Objects kept;     // Current holds and pauses that stay, although the snapshot differs.
  std::uint64_t same = 0;
};

// Has each kind of object that is in either archive, by its state::RowKind::prefix, and
// the holds. If `only` is set, it has the keys of the objects to compare.
using Differences = std::map<std::string_view, Difference>;
Result<Differences> compare(const Path& before, const Path& after,
                            const std::set<std::string>* only = nullptr);

}  // namespace dkron::archive
