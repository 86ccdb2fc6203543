// Rebuilds past states from a continuous backup, in a temporary store in TMPDIR. All calls block.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/archive/continuous/chain_files.h"
#include "core/archive/continuous/timeline.h"
#include "core/state/machine.h"
#include "lib/base/scratch.h"

namespace dkron::archive {

// A moment in a backup. Without an index or a time, it is the latest one.
struct Moment {
  std::optional<std::uint64_t> index{};
  std::optional<Instant> time{};

  bool is_latest() const { return !index && !time; }
  bool is_before(std::uint64_t at_index, Instant at) const {
    return (index && *index < at_index) || (time && *time < at);
  }
  bool is_after(std::uint64_t at_index, Instant at) const {
    return (!index || *index > at_index) && (!time || *time > at);
  }
};

// A command of a user that took effect.
struct UserChange {
  LogPosition position;
  std::uint64_t request_id = 0;
  std::string who;
  std::string what;
};
using OnUserChange = std::function<void(UserChange)>;

class PastState {
 public:
  // The repository and the timeline must outlive the result.
  static Result<std::unique_ptr<PastState>> load(Repository& repository, const Timeline& timeline,
                                                 const BackupFile& base);
  // Applies entries up to the moment or the end of the range, whichever comes first.
  Result<void> advance(const Moment& until, const OnUserChange& on_change = {});

  const store::Reader& rows() const { return store_->reader(); }
  std::uint64_t index() const { return machine_->applied_index(); }
  Instant time() const { return time_; }

 private:
  PastState(Repository& repository, const Timeline& timeline)
      : repository_(repository), timeline_(timeline) {}
  Result<void> apply(const BackupEntry& entry, const OnUserChange& on_change);

  Repository& repository_;
  const Timeline& timeline_;
  std::unique_ptr<Scratch> scratch_;
  std::unique_ptr<store::Store> store_;
  std::unique_ptr<state::Machine> machine_;
  Instant time_;
};

// The range that has the moment. The error says what can be restored instead.
Result<RestorableRange> find_range(const Timeline& timeline, const Moment& moment);
// Fails rather than return the state of another moment.
Result<std::unique_ptr<PastState>> build_state(Repository& repository, const Timeline& timeline,
                                               const Moment& moment);

struct ReplayReport {
  std::vector<std::string> problems;
  std::vector<std::string> warnings;  // Gaps that the leader recorded.
};
// Replays each chain between two moments, and compares its end with the next base.
ReplayReport replay_chains(Repository& repository, const Timeline& timeline, const Moment& since,
                           const Moment& until, const OnUserChange& on_change = {});
// The same for the chain of one base, given by its position.
ReplayReport replay_chain(Repository& repository, const Timeline& timeline, std::size_t base);

}  // namespace dkron::archive
