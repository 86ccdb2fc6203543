// Uploader: runs the ChainKeeper of the current tenure on two threads.
//
// One uploads segments, and the other does all that must not delay a segment. The methods belong to
// the main loop and never wait for them.
#pragma once

#include <memory>
#include <thread>
#include <vector>

#include "core/archive/continuous/chain_keeper.h"

namespace dkron::archive {

class Uploader {
 public:
  Uploader(BackupSettings settings, const store::Store& store,
           std::shared_ptr<EntryBuffer> entries);
  // Waits briefly for the last upload, and abandons threads that hang.
  ~Uploader();

  void start(const WriterId& id);
  void stop();  // One more upload follows.
  // Null unless it has been started, and not stopped since.
  std::shared_ptr<ChainKeeper> keeper() const;
  BackupStatus status() const;
  EntryBuffer& entries();

 private:
  struct Shared;
  const std::shared_ptr<Shared> shared_;
  std::vector<std::thread> threads_;
};

}  // namespace dkron::archive
