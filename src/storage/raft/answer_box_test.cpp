#include "storage/raft/answer_box.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "storage/raft/consensus/proposal_inbox.h"

namespace dkron::raft {
namespace {

// Tasks by hand, so that the test sees what fits into one turn.
struct Turns {
  std::deque<Task> tasks;
  Post post() {
    return [this](Task task) { tasks.push_back(std::move(task)); };
  }
  void run_one() {
    const Task task = std::move(tasks.front());
    tasks.pop_front();
    task();
  }
};

std::vector<Answer> answers_to(std::vector<int>* told, int from, int count) {
  std::vector<Answer> answers;
  for (int i = from; i < from + count; ++i) {
    answers.push_back({[told, i](const auto&) { told->push_back(i); }, std::vector<Outcome>()});
  }
  return answers;
}

TEST(AnswerBox, gives_a_few_answers_a_turn_in_order_and_then_lets_go_of_the_proposals) {
  Turns turns;
  std::vector<int> told;
  const auto box = std::make_shared<AnswerBox>(turns.post());
  auto proposal = std::make_shared<Proposal>();
  const std::weak_ptr<Proposal> memory = proposal;
  const int first = static_cast<int>(AnswerBox::kAnswersInTurn);
  box->put(answers_to(&told, 0, first + 1), {Slice{std::move(proposal), 0, 1}});
  EXPECT_EQ(turns.tasks.size(), 1U);
  turns.run_one();
  EXPECT_EQ(told.size(), AnswerBox::kAnswersInTurn);
  EXPECT_FALSE(memory.expired());

  box->put(answers_to(&told, first + 1, 2), {});
  EXPECT_EQ(turns.tasks.size(), 1U) << "only one turn is posted at a time";
  turns.run_one();
  turns.run_one();
  EXPECT_TRUE(turns.tasks.empty());
  EXPECT_TRUE(memory.expired());
  ASSERT_EQ(told.size(), AnswerBox::kAnswersInTurn + 3);
  EXPECT_TRUE(std::is_sorted(told.begin(), told.end()));
}

TEST(AnswerBox, a_response_does_not_overtake_a_task_that_was_posted_before_it) {
  static constexpr int kChanges = -1;
  Turns turns;
  std::vector<int> order;
  const auto box = std::make_shared<AnswerBox>(turns.post());
  box->put(answers_to(&order, 0, 1), {});
  turns.post()([&order] { order.push_back(kChanges); });
  box->put(answers_to(&order, 1, 1), {});
  while (!turns.tasks.empty()) turns.run_one();
  EXPECT_EQ(order, (std::vector<int>{0, kChanges, 1}));
}

TEST(ProposalInbox, has_the_core_told_once_and_not_while_it_comes_by_itself) {
  ProposalInbox inbox;
  EXPECT_TRUE(inbox.put(std::make_shared<Proposal>()));
  EXPECT_FALSE(inbox.put(std::make_shared<Proposal>()));
  EXPECT_EQ(inbox.take().size(), 2U);
  inbox.expect();
  EXPECT_FALSE(inbox.put(std::make_shared<Proposal>()));
  EXPECT_EQ(inbox.take().size(), 1U);
  EXPECT_TRUE(inbox.put(std::make_shared<Proposal>()));
}

}  // namespace
}  // namespace dkron::raft
