#include "core/runner/engine/term.h"

#include <memory>

#include "core/runner/test_support.h"
#include "core/state/commands.h"

namespace dkron::runner {
namespace {

class TermTest : public testing::Test {
 protected:
  TermTest() { term_->begin(); }
  void start_one_of_each() {
    const auto count = [this](const auto&...) { ++calls_; };
    term_->after(seconds(1), count);
    EXPECT_TRUE(term_->read([] { return 1; }, count));
    term_->propose({state::make_command(state::Kind::TrimLedger, store::TrimLedgerCommand())},
                   count);
    guarded_ = term_->guard(count);
  }
  void complete_all() {
    leader_.loop.pass(seconds(1));
    while (!leader_.workers.tasks.empty()) leader_.work();
    while (!leader_.proposals.empty()) leader_.refuse();
    guarded_();
  }

  testing_support::Leader leader_;
  std::unique_ptr<Term> term_ = std::make_unique<Term>(leader_.services());
  Task guarded_;
  int calls_ = 0;
};

TEST_F(TermTest, calls_back_while_it_is_active) {
  start_one_of_each();
  complete_all();
  EXPECT_EQ(calls_, 4);
}

TEST_F(TermTest, a_later_term_gets_no_callback_of_an_earlier_one) {
  start_one_of_each();
  term_->begin();
  complete_all();
  EXPECT_EQ(calls_, 0);
}

TEST_F(TermTest, destroying_it_cancels_everything) {
  start_one_of_each();
  term_.reset();
  complete_all();
  EXPECT_EQ(calls_, 0);
}

TEST_F(TermTest, a_callback_that_ends_its_term_starts_nothing_more) {
  term_->after(Duration(0), [this] {
    term_->end();
    start_one_of_each();
  });
  leader_.loop.run();
  EXPECT_TRUE(leader_.workers.tasks.empty() && leader_.proposals.empty());
  term_->begin();
  complete_all();
  EXPECT_EQ(calls_, 0);
}

TEST_F(TermTest, alarms_are_independent_and_end_with_the_term) {
  Term::Alarm alarm(*term_);
  term_->after(seconds(1), [this] { calls_ += 100; });
  term_->after(seconds(1), [this] { calls_ += 10; });
  alarm.after(seconds(1), [this] { ++calls_; });
  leader_.loop.pass(seconds(1));
  EXPECT_EQ(calls_, 11);
  alarm.after(seconds(1), [this] { ++calls_; });
  term_->end();
  leader_.loop.pass(seconds(1));
  EXPECT_EQ(calls_, 11);
}

TEST_F(TermTest, reports_busy_workers) {
  leader_.workers.is_busy = true;
  EXPECT_FALSE(term_->read([] { return 1; }, [](int) {}));
}

}  // namespace
}  // namespace dkron::runner
