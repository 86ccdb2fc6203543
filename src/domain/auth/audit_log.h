// AuditLog: collects the audit records of this server and replicates them in batches.
//
// A record is written to the spool at once and stays pending until the cluster has committed it, so
// what happens without a leader, such as a recovery, is recorded later. Denials, failures and
// logins can be caused by anybody, so their rate is limited and the excess is only counted. Main
// loop's thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "domain/auth/audit_files.h"
#include "domain/auth/audit_record.h"
#include "domain/auth/rate_limit.h"
#include "lib/base/clock.h"
#include "lib/base/task_loop.h"

namespace dkron::auth {

class AuditLog {
 public:
  static constexpr Duration kBatchInterval = milliseconds(100);
  static constexpr Duration kRetryInterval = seconds(1);
  static constexpr int kBatchLimit = 400;
  // Of each series. Further records are only counted.
  static constexpr std::size_t kPendingLimit = 10'000;
  static constexpr int kFloodBurst = 500;
  static constexpr Duration kFloodInterval = milliseconds(100);

  struct Options {
    bool is_enabled = true;
    std::string server{};
    Path spool{};
    Path json_lines{};
  };
  AuditLog(TaskLoop& loop, const Clock& clock, const Options& options);
  ~AuditLog();

  Result<void> open();  // Blocking.
  // Commits the payload of an AppendAudit command. Until it is set, records stay pending.
  using Submit = std::function<void(std::string payload, std::function<void(bool is_committed)>)>;
  void replicate_with(Submit submit);

  bool is_enabled() const { return is_enabled_; }
  void record(const AuditEvent& event);
  // Oldest first. The cluster may already have some of them.
  const store::AuditBatch& pending() const { return *pending_; }

 private:
  struct Series {
    RateLimit flood{kFloodBurst, kFloodInterval};
    std::size_t pending = 0;
    std::uint64_t dropped = 0;
  };
  Series& series(const store::AuditRecord& record);
  void admit(store::AuditRecord record);  // Adds it, or only counts it if a limit is reached.
  void add(store::AuditRecord record);
  void summarize_dropped();
  void flush();
  void on_flushed(int count);

  const Post post_;
  const Clock& clock_;
  const bool is_enabled_;
  const std::string server_;
  const std::uint64_t source_;
  std::uint64_t sequence_ = 0;
  const std::unique_ptr<store::AuditBatch> pending_;
  std::array<Series, kAuditRecordsKept.size()> series_;
  AuditFiles files_;
  Submit submit_;
  bool is_flushing_ = false;  // A batch is being committed, or the next one must wait.
  bool is_write_posted_ = false;
  bool is_summary_due_ = false;
  const std::unique_ptr<Timer> flush_timer_;
  const std::unique_ptr<Timer> summary_timer_;
  const std::shared_ptr<char> alive_ = std::make_shared<char>();
};

}  // namespace dkron::auth
