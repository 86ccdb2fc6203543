// What a restore would change: the objects of two archives side by side. Blocks; memory does not
// grow with the archives.
#pragma once

#include <cstdint>
#include <map>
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
  std::uint64_t same = 0;
};

// Has each kind of object that is in either archive, by its state::RowKind::prefix.
using Differences = std::map<std::string_view, Difference>;
Result<Differences> compare(const Path& before, const Path& after);

}  // namespace dkron::archive
