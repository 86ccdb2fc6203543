// KeptOutputs: what ended runs have written, where the cluster has recorded the end of it only.
//
// Files come from the spool, under the same name, and the directory alone remembers them: the
// oldest go when all together take too much of the disk, or when they are too old. A crash right
// behind the record of a run's end may lose its file. For one thread; whoever reads a file may find
// it gone.
#pragma once

#include <cstdint>
#include <string_view>

#include "lib/base/file.h"
#include "lib/base/time.h"

namespace dkron::node {

class KeptOutputs {
 public:
  struct Limits {
    std::uint64_t disk_bytes = 0;  // 0, here or there: nothing is kept.
    Duration age{0};
  };
  // Between two looks for what is too old.
  static constexpr Duration kCleanInterval = minutes(10);

  KeptOutputs(Path directory, Limits limits);

  // Moves the file here, with `note` as its last line. Removes it when it cannot be kept.
  void take(const Path& file, std::string_view note, Instant now);
  void clean(Instant now);

 private:
  const Path directory_;
  const Limits limits_;
  std::uint64_t disk_bytes_ = 0;  // At the last clean(), and of what came since.
  Instant cleaned_at_;
};

}  // namespace dkron::node
