// StepLines: the triggers that wait for an earlier pipeline run to pass their step.
//
// No trigger of a line can start before its first one, so only that is read again, and the cost of
// a run does not grow with the line. Part of Triggers. Main loop's thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "store.pb.h"

namespace dkron::runner {

class StepLines {
 public:
  struct Id {
    std::string lock;  // What the job shares with its rivals.
    std::string job{};
    std::uint64_t root_uid = 0;
    bool is_backfill = false;  // Backfills keep their own order.
    auto operator<=>(const Id&) const = default;
  };

  void add(const Id& id, store::FollowUp trigger);
  bool empty() const { return lines_.empty(); }
  // The lines with this lock, or all of them.
  std::vector<Id> list(const std::optional<std::string>& lock) const;
  // Removes the first trigger for a read. Nullopt while an earlier read has not ended.
  std::optional<store::FollowUp> begin_read(const Id& id);
  // Returns whether to read again: the trigger has left the line, or another read was requested.
  bool end_read(const Id& id);
  // Removes the triggers of one pipeline run.
  std::vector<store::FollowUp> take_run(std::int64_t root_group);

 private:
  using Place = std::pair<std::int64_t, std::int64_t>;  // The groups of the root and the follow-up.
  struct Line {
    std::map<Place, store::FollowUp> waiting;
    std::optional<Place> reading;
    bool is_read_outdated = false;
  };
  std::map<Id, Line> lines_;  // Each has a trigger that is waiting or being read.
};

}  // namespace dkron::runner
