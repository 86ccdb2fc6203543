// Uploader: the leader's duty to keep the continuous backup current.
//
// One thread uploads segments. Another lists the backup, adds bases and deletes expired chains, so
// that none of this delays a segment. The methods belong to the main loop and never wait for them.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "core/archive/continuous/entry_buffer.h"

namespace dkron::archive {

class Uploader {
 public:
  struct Settings {
    std::string location;
    Path staging;  // A local directory.
    Duration retention;
    Duration interval = seconds(5);
  };
  Uploader(Settings settings, const store::Store& store, std::shared_ptr<EntryBuffer> entries);
  // Waits briefly for the last upload, and abandons threads that hang.
  ~Uploader();

  void start(const TimelineId& id);
  void stop();  // One more upload follows.
  BackupStatus status() const;
  // When this leader last found that the backup had disappeared from its location.
  std::optional<Instant> lost_at() const;
  EntryBuffer& entries();

 private:
  struct Shared;
  const std::shared_ptr<Shared> shared_;
  std::vector<std::thread> threads_;
};

}  // namespace dkron::archive
