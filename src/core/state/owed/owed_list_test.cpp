// Ranges, limits and restores. What runs do to the list is tested with a leader, in runner/owed.
#include "core/state/owed/owed_list.h"

#include <set>

#include "core/state/runs/late_fixture.h"
#include "core/state/subject.h"
#include "lib/base/test_seed.h"

namespace dkron::state {
namespace {

class OwedEntries : public testing_support::LateFixture {
 protected:
  OwedEntries() {
    store::JobDefinition job = testing_support::job_named("a");
    job.set_must_succeed("each");
    bench_.set_job(job);
  }

  static OwedEntry times(std::int64_t first, std::int64_t count = 1, std::int64_t interval = 0) {
    OwedEntry entry;
    entry.set_first(first);
    entry.set_last(first + (count - 1) * interval);
    entry.set_count(static_cast<std::uint64_t>(count));
    entry.set_interval_ns(interval);
    return entry;
  }
  void edit(const std::function<void(OwedList&)>& change) {
    Changes changes;
    Txn txn(bench_.store.batch(), bench_.machine->applied_index(), changes);
    OwedList list = OwedList::open(txn, uid()).value().value();
    change(list);
    ASSERT_TRUE(list.save());
    txn.finish();
    ASSERT_TRUE(bench_.store.commit());
  }
  std::vector<OwedEntry> entries() {
    return list_messages<OwedEntry>(reader(), owed_rows_of(uid())).value();
  }
  // Returns how many times it has changed.
  std::uint64_t change(store::ChangeOwedCommand::Action action, bool has_consent = false,
                       OwedEntry::Kind kind = OwedEntry::TIMES) {
    store::ChangeOwedCommand command;
    command.set_uid(uid());
    command.set_action(action);
    command.set_include_may_have_run(has_consent);
    command.add_ranges()->set_kind(kind);
    command.mutable_ranges(0)->set_last(INT64_MAX);
    store::OwedAnswer answer;
    EXPECT_TRUE(answer.ParseFromString(bench_.apply(Kind::ChangeOwed, command).payload));
    return answer.times();
  }
  void request_failed_time() {
    launch(1);
    end(End::Failure);
    ASSERT_EQ(change(store::ChangeOwedCommand::FINISH), 1U);
  }
  void expect_need_for_consent() {
    EXPECT_EQ(change(store::ChangeOwedCommand::FINISH), 0U);
    EXPECT_EQ(change(store::ChangeOwedCommand::FINISH, true), 1U);
  }
};

TEST_F(OwedEntries, ranges_behave_like_a_set_of_times) {
  SeededRandom random(test_seed());
  const auto up_to = [&](std::uint64_t most) { return 1 + std::int64_t(random.below(most)); };
  const auto insert = [](const OwedEntry& entry, auto* all) {
    for (std::int64_t index = 0; index < std::int64_t(entry.count()); ++index)
      all->insert(entry.first() + index * entry.interval_ns());
  };
  std::set<std::int64_t> expected;
  for (int round = 0; round < 400; ++round) {
    const OwedEntry range = times(up_to(80), up_to(8), up_to(7));
    edit([&](OwedList& list) {
      if (round % 2 == 0) {
        insert(range, &expected);
        ASSERT_TRUE(list.add_times(range, range.first() - range.interval_ns()));
      } else {
        expected.erase(expected.lower_bound(range.first()), expected.upper_bound(range.last()));
        ASSERT_TRUE(list.take(OwedEntry::TIMES, range.first(), range.last()));
      }
    });
    std::multiset<std::int64_t> listed;
    for (const OwedEntry& entry : entries()) insert(entry, &listed);
    ASSERT_THAT(listed, testing::ElementsAreArray(expected)) << round;
    ASSERT_THAT(check_invariants(reader()).value(), testing::IsEmpty());
  }
}

TEST_F(OwedEntries, beyond_the_limit_the_oldest_are_counted_until_they_are_dismissed) {
  edit([](OwedList& list) {
    for (std::int64_t time = 1; time <= kOwedEntriesLimit + 2; ++time)
      ASSERT_TRUE(list.put(times(time)));
  });
  EXPECT_EQ(entries().size(), kOwedEntriesLimit);
  EXPECT_EQ(entries().front().first(), 4);
  EXPECT_EQ(bench_.state("a").owed().failed_times(), kOwedEntriesLimit + 2);
  EXPECT_EQ(change(store::ChangeOwedCommand::FINISH, true, OwedEntry::MERGED), 0U);
  EXPECT_EQ(change(store::ChangeOwedCommand::DISMISS, false, OwedEntry::MERGED), 3U);
}

class ScanCounter final : public store::Reader {
 public:
  explicit ScanCounter(const store::Reader& base) : base_(base) {}
  Result<std::optional<std::string>> get(std::string_view key) const override {
    return base_.get(key);
  }
  Result<void> scan(std::string_view from, std::string_view to,
                    const Visitor& visit) const override {
    return base_.scan(from, to, [&](std::string_view key, std::string_view value) {
      ++rows_;
      return visit(key, value);
    });
  }
  std::uint64_t rows() const { return rows_; }

 private:
  const store::Reader& base_;
  mutable std::uint64_t rows_ = 0;
};

// After the clock has stepped back, the times of an @every job can fall between those it owes.
TEST_F(OwedEntries, many_are_merged_without_reading_the_merged_ones_again) {
  constexpr std::int64_t kAdded = 500;
  edit([](OwedList& list) {
    for (std::int64_t time = 1; time <= kOwedEntriesLimit; ++time)
      ASSERT_TRUE(list.put(times(time)));
  });
  const ScanCounter counter(reader());
  store::Overlay batch(counter);
  Changes changes;
  Txn txn(batch, bench_.machine->applied_index(), changes);
  OwedList list = OwedList::open(txn, uid()).value().value();
  for (std::int64_t time = 1; time <= kAdded; ++time)
    ASSERT_TRUE(list.put(times(kOwedEntriesLimit + time)));
  ASSERT_TRUE(list.save());
  EXPECT_EQ(list.job().state.owed().entries(), kOwedEntriesLimit);
  EXPECT_LT(counter.rows(), 3 * kAdded);
}

TEST_F(OwedEntries, their_steps_are_limited) {
  edit([](OwedList& list) {
    for (OwedEntry entry : {times(1), times(2), times(3)}) {
      entry.set_steps(kOwedStepsLimit / 2);
      ASSERT_TRUE(list.put(entry));
    }
  });
  EXPECT_EQ(entries().front().first(), 2);
  EXPECT_EQ(entries().back().kind(), OwedEntry::MERGED);
}

TEST_F(OwedEntries, a_partial_success_is_repeated_only_with_consent) {
  launch(1, {"n1", "n2"});
  end(End::Success);
  end(End::Failure, "n2");
  // As version 11 has listed it, which did not keep the nodes that are done.
  OwedEntry entry = entries().at(0);
  entry.clear_done_nodes();
  bench_.store.batch().put(owed_key(uid(), entry), entry.SerializeAsString());
  ASSERT_TRUE(bench_.store.commit());
  expect_need_for_consent();
}

TEST_F(OwedEntries, the_other_nodes_of_a_partial_success_need_no_consent) {
  launch(1, {"n1", "n2"});
  end(End::Success);
  end(End::Failure, "n2");
  EXPECT_EQ(entries().at(0).done_nodes_size(), 1);
  EXPECT_EQ(change(store::ChangeOwedCommand::FINISH), 1U);
}

TEST_F(OwedEntries, may_have_run_after_a_restore) {
  request_failed_time();
  for (const std::string& key : {store::keys::state(uid()), owed_key(uid(), entries().at(0))}) {
    RestoredRow row{key, bench_.store.rows().at(key), 1, kOwedVersion};
    ASSERT_TRUE(find_row_kind(key)->adapt(&row));
    bench_.store.batch().put(key, row.value);
  }
  ASSERT_TRUE(bench_.store.commit());
  expect_need_for_consent();
}

TEST_F(OwedEntries, may_have_run_after_a_recovery) {
  request_failed_time();
  store::RecordRecoveryCommand command;
  command.mutable_recovery()->set_epoch(1);
  ASSERT_EQ(bench_.apply(Kind::RecordRecovery, command).code, ErrorCode::Ok);
  expect_need_for_consent();
}

TEST_F(OwedEntries, a_repeated_command_launches_nothing) {
  request_failed_time();
  store::FinishOwedCommand command;
  command.set_uid(uid());
  command.set_time(group_at(1));
  command.set_group(group_ = group_at(5));
  command.add_targets("n1");
  ASSERT_EQ(bench_.apply(Kind::FinishOwed, command).code, ErrorCode::Ok);
  command.set_group(group_at(6));
  refused(bench_, Kind::FinishOwed, command);
  end(End::Success);
  refused(bench_, Kind::FinishOwed, command);
  EXPECT_FALSE(bench_.state("a").has_owed());
}

TEST_F(OwedEntries, a_deleted_job_reports_what_it_owed) {
  request_failed_time();
  store::DeleteJobCommand command;
  command.set_name("a");
  bench_.apply(Kind::DeleteJob, command);
  EXPECT_EQ(bench_.changes_of<JobDeleted>().at(0).owed_times, 1U);
  EXPECT_EQ(bench_.count(kOwedRows), 0U);
}

}  // namespace
}  // namespace dkron::state
