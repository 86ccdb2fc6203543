// What a restore would change: the jobs of two archives side by side. Blocks; memory does not grow
// with the archives.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/archive/archive.h"

namespace dkron::archive {

struct Difference {
  static constexpr std::size_t kNamesLimit = 10;
  // Jobs of one kind: how many, and the first ones by name.
  struct Jobs {
    std::uint64_t count = 0;
    std::vector<std::string> names;
  };
  Jobs added;
  Jobs changed;  // In what a user writes.
  Jobs removed;
  std::uint64_t same = 0;
};

Result<Difference> compare(const Path& before, const Path& after);

}  // namespace dkron::archive
