#include "storage/raft/answer_box.h"

#include <algorithm>
#include <iterator>

namespace dkron::raft {

void AnswerBox::put(std::vector<Answer> answers, std::vector<Slice> done) {
  if (answers.empty() && done.empty()) return;
  std::size_t ready = 0;
  {
    const std::lock_guard lock(mutex_);
    std::move(answers.begin(), answers.end(), std::back_inserter(answers_));
    std::move(done.begin(), done.end(), std::back_inserter(done_));
    if (std::exchange(is_posted_, true)) return;
    ready = answers_.size();
  }
  post_turn(ready);
}

void AnswerBox::post_turn(std::size_t ready) {
  post_([self = shared_from_this(), ready] { self->turn(ready); });
}

void AnswerBox::turn(std::size_t ready) {
  std::vector<Answer> now;
  std::vector<Slice> done;
  std::size_t left = 0;
  {
    const std::lock_guard lock(mutex_);
    const auto end =
        answers_.begin() + static_cast<std::ptrdiff_t>(std::min(ready, kAnswersInTurn));
    now.assign(std::make_move_iterator(answers_.begin()), std::make_move_iterator(end));
    answers_.erase(answers_.begin(), end);
    left = answers_.size();
    if (left == 0) {
      done.swap(done_);
      is_posted_ = false;
    }
  }
  if (left > 0) post_turn(left);
  for (Answer& answer : now) answer.callback(std::move(answer.result));
}

}  // namespace dkron::raft
