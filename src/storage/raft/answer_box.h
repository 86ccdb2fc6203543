// AnswerBox: carries the answers to proposals from a Core to the loop of those who asked.
//
// In order, and a few in each turn of that loop: a client who has its answer asks again, and the
// next entry can form while the other answers of this one are still given.
//
// A response never overtakes a task that was posted before it was put here. The state machine posts
// an entry's changes first, so the proposer's callback can rely on them.
#pragma once

#include <deque>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "lib/base/executor.h"
#include "storage/raft/consensus/proposal_queue.h"

namespace dkron::raft {

// Held by a shared_ptr, since its turns may outlive the Core.
class AnswerBox : public std::enable_shared_from_this<AnswerBox> {
 public:
  static constexpr std::size_t kAnswersInTurn = 8;

  explicit AnswerBox(Post post) : post_(std::move(post)) {}

  // Core's thread. `done` is destroyed where its proposals were made, behind the answers: memory
  // that goes back on another thread has that one wait for the allocator.
  void put(std::vector<Answer> answers, std::vector<Slice> done);

 private:
  // `ready`: the number of responses that were here before the turn was posted.
  void post_turn(std::size_t ready);
  void turn(std::size_t ready);

  const Post post_;
  std::mutex mutex_;
  std::deque<Answer> answers_;
  std::vector<Slice> done_;
  bool is_posted_ = false;
};

}  // namespace dkron::raft
