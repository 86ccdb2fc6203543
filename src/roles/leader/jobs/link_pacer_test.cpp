#include "roles/leader/jobs/link_pacer.h"

#include <gtest/gtest.h>

#include <vector>

namespace dkron::leader {
namespace {

class LinkPacing : public testing::Test {
 protected:
  using Done = std::function<void(Result<void>)>;

  void write(std::size_t links) {
    const Done done = [this](const Result<void>& result) {
      results.push_back(result ? ErrorCode::Ok : result.error().code);
    };
    pacer.run(links, [this](Done then) { started.push_back(std::move(then)); }, done);
  }

  ManualClock clock{Instant::from_unix(1)};
  LinkPacer pacer{clock};
  std::deque<Done> started;
  std::vector<ErrorCode> results;
};

TEST_F(LinkPacing, a_large_write_goes_alone_and_only_jobs_without_parents_overtake_it) {
  for (const std::size_t links : {1U, 500U, 1U, 0U}) write(links);
  ASSERT_EQ(started.size(), 2U);
  started[0]({});
  ASSERT_EQ(started.size(), 3U);
  started[2]({});
  EXPECT_EQ(started.size(), 4U);
}

TEST_F(LinkPacing, a_write_that_has_waited_too_long_is_refused) {
  for (std::size_t i = 0; i <= LinkPacer::kWritesAtOnce; ++i) write(1);
  clock.advance(LinkPacer::kWaitLimit);
  started[0]({});
  EXPECT_EQ(started.size(), LinkPacer::kWritesAtOnce);
  EXPECT_EQ(results, (std::vector{ErrorCode::Overloaded, ErrorCode::Ok}));
}

}  // namespace
}  // namespace dkron::leader
