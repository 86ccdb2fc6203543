// LinkPacer: limits how many links between jobs the uncommitted writes may change together.
//
// Saving or deleting a child job reads its ancestors and rewrites the row of each parent, which can
// cost a thousand times as much as another command. Raft would put hundreds of such writes into one
// entry, and launches would wait behind it. Writes start in order. Main loop's thread.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <utility>

#include "lib/base/clock.h"
#include "lib/base/error.h"
#include "lib/base/executor.h"

namespace dkron::leader {

class LinkPacer {
 public:
  static constexpr std::size_t kLinksAtOnce = 64;  // A write with more goes alone.
  static constexpr std::size_t kWritesAtOnce = 16;
  static constexpr Duration kWaitLimit = seconds(10);

  explicit LinkPacer(const Clock& clock) : clock_(clock) {}

  // Calls `start` with a callback that stands for `done`, or refuses the write through `done`.
  template <class Start, class Value>
  void run(std::size_t links, Start start, std::function<void(Result<Value>)> done) {
    if (links == 0) return start(std::move(done));
    const auto finish = [this, links, done](Result<Value> result) {
      release(links);
      done(std::move(result));
    };
    waiting_.push_back({links, clock_.steady(),
                        [start = std::move(start), finish]() mutable { start(finish); },
                        [done](const Error& error) { done(fail(error)); }});
    advance();
  }

 private:
  struct Write {
    std::size_t links = 0;
    Duration since{0};
    Task start;
    std::function<void(const Error&)> refuse;
  };

  void release(std::size_t links);
  void advance();

  const Clock& clock_;
  std::deque<Write> waiting_;
  std::size_t links_ = 0;  // Of the writes in progress.
  std::size_t writes_ = 0;
  bool is_advancing_ = false;
};

}  // namespace dkron::leader
