// ChainKeeper: the continuous backup during one tenure.
//
// upload() appends segments and watches for other writers. maintain() lists and checks the backup,
// adds bases and deletes expired chains. Both block, and each may have its own thread. The other
// methods are thread-safe and never wait for them. It starts no thread, so the simulator runs it.
#pragma once

#include <cstdint>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/archive/continuous/catalog.h"
#include "core/archive/continuous/retention.h"
#include "core/archive/continuous/segment_writer.h"
#include "core/archive/ownership.h"

namespace dkron::archive {

struct BackupSettings {
  std::string location;
  Path staging;  // A local directory.
  Duration retention;
  Duration interval = seconds(5);
};

class ChainKeeper {
 public:
  ChainKeeper(BackupSettings settings, const BackupSource& source, const WriterId& id);

  // To be called at each interval.
  void upload(Repository& repository);
  bool needs_maintenance() const;
  void maintain(Repository& repository);

  SegmentWriter& segments() { return segments_; }
  BackupStatus status() const;
  LocationFacts location_facts() const;
  // When this leader last found that the backup had disappeared from its location.
  std::optional<Instant> lost_at() const;
  // Whether the leader should commit an entry, because another writer has appeared. The files of an
  // idle leader would otherwise look like the past of its own copy. True once for each time.
  bool take_need_for_entry();

 private:
  Result<void> watch_writers(Repository& repository);
  Result<void> maintain_chains(Repository& repository);
  Result<BackupSurvey> survey(Repository& repository);
  void record(const BackupSurvey& survey, std::uint64_t uploaded);
  Result<void> prune(Repository& repository, const BackupSurvey& found);
  bool needs_base(const Timeline& timeline) const;
  Result<void> add_base(Repository& repository);
  Duration base_interval() const;

  const BackupSettings settings_;
  const BackupSource source_;
  const WriterId id_;
  const Instant began_at_;
  SegmentWriter segments_;
  std::optional<std::set<WriterId>> seen_writers_;  // Only for upload().
  DamagedFiles damaged_;                            // Only for maintain(), like the next one.
  Duration backoff_{0};

  mutable std::mutex mutex_;  // Guards the rest. Never held during I/O.
  std::optional<std::vector<RestorableRange>> listed_;
  std::uint64_t listed_until_ = 0;  // What was uploaded before the listing.
  std::uint64_t handled_breaks_ = 0;
  Duration maintain_at_{0};  // Steady time.
  std::string timeline_;
  std::vector<OtherWriter> other_writers_;
  std::optional<OtherWriter> new_writer_;  // It may have no files yet.
  bool needs_entry_ = false;
  std::string error_;
  std::string damage_;  // Why expired files are kept.
  int failed_deletions_ = 0;
  std::string deletion_error_;
  std::optional<Instant> lost_at_;
};

}  // namespace dkron::archive
