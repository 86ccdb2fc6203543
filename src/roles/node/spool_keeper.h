// SpoolKeeper: takes the output files of runs away.
//
// remove() does so once no process has the file open for writing any more: while a background
// process that a job left behind writes on, the reaper keeps the file short (process/
// output_copier.h).
//
// What was taken away is emptied and becomes the file of a later run. To make a file and to remove
// it is more work than all else that an output needs; ext4 without a journal passes by every inode
// that was freed in the last five seconds, which took half of the time that it takes to start a
// process. Methods are thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "lib/base/file.h"
#include "lib/base/time.h"
#include "roles/node/kept_outputs.h"

namespace dkron::node {

class SpoolKeeper {
 public:
  // Between two looks at files that are still written to.
  static constexpr Duration kCheckInterval = seconds(1);
  // Files that wait for their writers to end; beyond it they are removed at once, with a warning.
  static constexpr std::size_t kHeldLimit = 10'000;
  static constexpr std::size_t kSpareLimit = 4'096;

  struct Output {
    Path file;
    Path spare{};            // What take_spare() gave for it; empty: nothing.
    bool is_closed = false;  // Nobody writes to it any more.
    // Of one that goes to the kept outputs: its last line.
    std::optional<std::string> note{};
  };

  // Empties the directory `spares`.
  SpoolKeeper(KeptOutputs kept, Path spares);
  ~SpoolKeeper();  // Takes away what it can; the rest is found again at the next start.

  void remove(Output output);
  // For use_spare(); to be given back by remove(), also when it was not used. There may be no file
  // of that name.
  Path take_spare();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace dkron::node
