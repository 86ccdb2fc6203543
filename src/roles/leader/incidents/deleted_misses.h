// DeletedMisses: the recently missed deadlines of ephemeral jobs that their success has deleted.
// The store has no trace of them, so only this leader can report them. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "roles/leader/incidents/problem.h"

namespace dkron::leader {

class DeletedMisses {
 public:
  // Longer than any missed deadline counts.
  static constexpr Duration kKeptFor = minutes(2);
  // Further missed deadlines within that time are ignored.
  static constexpr std::size_t kLimit = 10'000;

  // The alert comes before the deletion, or directly after it. `now` is steady time.
  void add_miss(const state::Alert& alert, Duration now);
  void add_deletion(std::uint64_t uid, std::shared_ptr<const model::Job> job);
  // Also forgets those that are older than kKeptFor.
  std::vector<DeletedMiss> list(Duration now);

 private:
  struct Entry {
    DeletedMiss miss;  // Without its job, as long as that exists.
    Duration added_at{0};
  };

  std::map<std::uint64_t, Entry> by_job_;
  std::uint64_t last_deleted_uid_ = 0;
  std::shared_ptr<const model::Job> last_deleted_;
};

}  // namespace dkron::leader
