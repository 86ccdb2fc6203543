// Scratch: a directory of one's own that goes with its object.
//
// Blocks on the disk. Values of one thread.
#pragma once

#include <memory>
#include <utility>

#include "lib/base/error.h"
#include "lib/base/file.h"

namespace dkron {

class Scratch {
 public:
  // In `parent`, else where the system keeps temporary files (TMPDIR).
  static Result<std::unique_ptr<Scratch>> make(Path parent = {});
  ~Scratch();
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;
  const Path& path() const { return path_; }

 private:
  explicit Scratch(Path path) : path_(std::move(path)) {}
  const Path path_;
};

}  // namespace dkron
