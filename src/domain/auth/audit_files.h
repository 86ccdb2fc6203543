// AuditFiles: the two files that a server writes its audit records to, on a thread of its own.
//
// The spool holds the records that are not yet replicated, so that they survive a restart. It is a
// concatenation of AuditBatch messages, each after its length as 4 bytes, least significant first.
// The JSON-lines file is for the operator. It is opened for every write, so it can be rotated
// without a signal. Neither is synced. Main loop's thread.
#pragma once

#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "lib/base/file.h"
#include "lib/net/worker_pool.h"

namespace dkron::store {
class AuditBatch;
class AuditRecord;
}  // namespace dkron::store

namespace dkron::auth {

class AuditFiles {
 public:
  // If the disk stalls, further records are left out of a file once this much waits for it.
  static constexpr std::size_t kWaitingLimitBytes = std::size_t{16} * 1024 * 1024;

  // An empty path switches that file off.
  AuditFiles(Path spool, Path json_lines)
      : spool_(std::move(spool)), json_lines_(std::move(json_lines)) {}
  ~AuditFiles();  // Writes what still waits.

  // Checks that the JSON-lines file can be written, and reads the spool up to any damage. Blocking.
  Result<void> open(store::AuditBatch* spooled);
  void append(const store::AuditRecord& record);  // Buffered until start_writing().
  void start_writing();
  void replace_spool(const store::AuditBatch& pending);
  std::size_t spool_bytes() const { return spool_bytes_; }

 private:
  struct Waiting {
    std::string spool;
    bool replaces_spool = false;
    std::string lines;
  };
  void write_waiting();
  Result<void> write_spool(const Waiting& waiting) const;

  const Path spool_;
  const Path json_lines_;
  std::size_t spool_bytes_ = 0;
  bool has_failed_ = false;  // The writing thread only.
  std::mutex mutex_;
  Waiting waiting_;
  bool is_posted_ = false;
  std::optional<net::WorkerPool> thread_;
};

}  // namespace dkron::auth
