// NodeWaitLog: the jobs that wait for a node by `on_no_node`, and since when.
//
// Whatever holds a run back for lack of a node checks it again at least once a second, and notes it
// here each time. A wait has ended when the notes stop, so no path can forget to end one. Times are
// steady. Main loop's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "lib/base/time.h"

namespace dkron::runner {

class NodeWaitLog {
 public:
  static constexpr Duration kEndedAfter = seconds(4);

  struct Wait {
    Duration since{0};
    Duration noted_at{0};
  };

  void note(std::uint64_t uid, Duration now) {
    const bool was_empty = waits_.empty();
    Wait& wait = waits_.try_emplace(uid, Wait{now, now}).first->second;
    wait.noted_at = now;
    if (was_empty && on_first_) on_first_();
  }
  // By the job's uid.
  const std::map<std::uint64_t, Wait>& list(Duration now) {
    std::erase_if(waits_,
                  [now](const auto& one) { return now - one.second.noted_at > kEndedAfter; });
    return waits_;
  }
  // Nullopt if the job is not waiting.
  std::optional<Duration> length_of(std::uint64_t uid, Duration now) const {
    const auto wait = waits_.find(uid);
    if (wait == waits_.end() || now - wait->second.noted_at > kEndedAfter) return std::nullopt;
    return now - wait->second.since;
  }
  // Forgets all waits. `on_first` is called whenever the log stops being empty.
  void reset(std::function<void()> on_first) {
    waits_.clear();
    on_first_ = std::move(on_first);
  }

 private:
  std::map<std::uint64_t, Wait> waits_;
  std::function<void()> on_first_;
};

}  // namespace dkron::runner
