// DemoDirectory: a temporary directory that is removed however this process ends.
//
// A helper process removes it once every copy of the lease is closed, which is after the last
// ProcessTree has ended. If that helper is killed too, or the power fails, the next demo removes
// the directory. Blocks; only for a process with one thread.
#pragma once

#include <sys/types.h>

#include <memory>

#include "lib/base/file.h"

namespace dkron::cli {

class DemoDirectory {
 public:
  // From now on, a signal that ends this process first waits for the removal.
  static Result<std::unique_ptr<DemoDirectory>> make();
  ~DemoDirectory();
  DemoDirectory(const DemoDirectory&) = delete;
  DemoDirectory& operator=(const DemoDirectory&) = delete;

  const Path& path() const { return path_; }
  int lease() const { return lease_.get(); }

 private:
  DemoDirectory() = default;

  Path path_;
  UniqueFd lock_;
  UniqueFd lease_;
  pid_t remover_ = 0;
};

}  // namespace dkron::cli
