// A test fixture for runs whose attempts are lost, never start, or report late.
#pragma once

#include <gmock/gmock.h>

#include <cstdint>
#include <string>
#include <vector>

#include "core/state/invariants.h"
#include "core/state/test_support.h"
#include "core/state/typed_rows.h"

namespace dkron::state::testing_support {

// The job is called "a". Seconds count from kStart, and a run's group is the time of its launch.
class LateFixture : public testing::Test {
 protected:
  enum class End : std::uint8_t { Success, Failure, Lost, NeverStarted };

  LateFixture() { bench_.raise_version(kMaxClusterVersion); }
  void TearDown() override { EXPECT_THAT(check_invariants(reader()).value(), testing::IsEmpty()); }

  const store::Reader& reader() { return bench_.store.reader(); }
  std::uint64_t uid() const { return bench_.definition("a").uid(); }
  static std::int64_t group_at(std::int64_t second) { return at(kStart + second).unix_nanos(); }

  // The job's next time is far ahead, and later commands apply to this run.
  void launch(std::int64_t second, const std::vector<std::string>& nodes = {"n1"}) {
    bench_.aim_at("a", second);
    store::LaunchCommand command = bench_.launch_of("a", second, nodes);
    model::set_time(command.mutable_next(), at(kStart + 100'000));
    command.set_group(group_ = group_at(now_ = second));
    for (std::size_t count = nodes.size(); count > 0; --count) command.add_journals(7);
    ASSERT_EQ(bench_.apply(Kind::Launch, command).code, ErrorCode::Ok);
  }
  void end(End how, const std::string& node = "n1", std::uint32_t attempt = 1) {
    store::DoneCommand done = bench_.done_of("a", now_, how == End::Success, node, attempt);
    done.set_group(group_);
    done.set_lost(how == End::Lost);
    done.set_never_started(how == End::NeverStarted);
    if (how == End::Lost || how == End::NeverStarted) done.clear_started_at();
    ASSERT_EQ(bench_.apply(Kind::Done, done).code, ErrorCode::Ok);
  }
  void retry(std::uint32_t attempt = 2, const std::string& node = "n1") {
    store::RetryCommand command;
    command.set_uid(uid());
    command.set_group(group_);
    command.set_node(node);
    command.set_attempt(attempt);
    command.set_journal(7);
    model::set_time(command.mutable_now(), at(kStart + now_));
    ASSERT_EQ(bench_.apply(Kind::Retry, command).code, ErrorCode::Ok);
  }
  // Drops the attempt, which waits for a slot.
  void drop(std::uint32_t attempt = 1) {
    store::EndWaitCommand command = end_wait(attempt);
    command.set_reason(store::LedgerRow::POOL_FULL);
    command.set_failure("no slot");
    ASSERT_EQ(bench_.apply(Kind::EndWait, command).code, ErrorCode::Ok);
  }
  void give_slot() {
    store::EndWaitCommand command = end_wait(1);
    command.set_chosen_node("n1");
    command.set_journal(7);
    ASSERT_EQ(bench_.apply(Kind::EndWait, command).code, ErrorCode::Ok);
  }
  void cancel(const std::string& node = "") {
    store::CancelRunsCommand command;
    command.set_uid(uid());
    command.set_node(node);
    command.set_by("ann");
    ASSERT_EQ(bench_.apply(Kind::CancelRuns, command).code, ErrorCode::Ok);
  }

  Bench bench_;
  std::int64_t now_ = 0;
  std::int64_t group_ = 0;

 private:
  store::EndWaitCommand end_wait(std::uint32_t attempt) const {
    store::EndWaitCommand command;
    command.set_uid(uid());
    command.set_group(group_);
    command.set_node("n1");
    command.set_attempt(attempt);
    command.set_job_revision(bench_.definition("a").revision());
    model::set_time(command.mutable_now(), at(kStart + now_));
    return command;
  }
};

}  // namespace dkron::state::testing_support
