#include <gtest/gtest.h>

#include <map>

#include "core/archive/continuous/catalog.h"
#include "core/archive/continuous/continuation.h"
#include "core/archive/continuous/retention.h"
#include "core/archive/continuous/timeline_choice.h"
#include "core/state/author.h"
#include "core/state/test_commands.h"
#include "domain/model/rows.h"
#include "storage/store/generations.h"
#include "storage/store/memory_store.h"

namespace dkron::archive {
namespace {

class ContinuousBackup : public testing::Test {
 protected:
  using Rows = store::MemoryStore::Rows;

  ContinuousBackup() { restart(); }
  void restart() { machine_->set_tap(std::bind_front(&EntryBuffer::add, &buffer_)); }

  static Rows rows_of(const store::Reader& reader) {
    Rows rows;
    EXPECT_TRUE(reader.scan("", "\xff",
                            [&](auto key, auto value) { return rows.emplace(key, value).second; }));
    return rows;
  }
  // Indexes are even, and entry N is applied N seconds after the start.
  void apply(int count) {
    for (int i = 0; i < count; ++i) {
      auto commands = random_.next_entry();
      std::vector<raft::CommandView> views;
      for (raft::Command& command : commands) {
        command = state::with_author(command, "ann");
        views.push_back({command.kind, command.version, command.request_id, command.payload});
      }
      clock_.advance(seconds(2));
      ASSERT_TRUE(machine_->apply(machine_->applied_index() + 2, views));
      machine_->publish();
    }
  }
  void upload() {
    const auto slice = buffer_.after(head_.index);
    ASSERT_TRUE(append_slice(repository_, writer(), head_, slice));
    head_ = slice.end;
    ASSERT_TRUE(write_mark(repository_, writer(), head_));
  }
  void add_base() {
    const Path file = directory_->path() / "base";
    const auto base = write_base(store_->reader(), clock_.wall(), writer(), file, false).value();
    ASSERT_TRUE(repository_.put_file(id_.name_of(base), file));
  }
  // Four segments of 10 indexes each, with a base after the first.
  void add_chain() {
    for (int i = 0; i < 4; ++i) {
      apply(5);
      upload();
      if (i == 0) add_base();
    }
  }
  WriterId writer() const { return {id_, state::Lineage(tenures_).current().id()}; }
  // From then on, the files have format 2.
  void elect(std::uint64_t tenure, bool is_copy = false) {
    tenures_ = state::Lineage(tenures_).tenures();
    tenures_.mutable_list()->rbegin()->set_last_index(head_.index);
    store::Tenure& added = *tenures_.add_list();
    added.set_id(tenure);
    added.set_first_index(head_.index + 1);
    added.set_is_copy(is_copy);
    for (const std::string& name : {writer().lineage_file(), writer().announcement()})
      ASSERT_TRUE(write_lineage(repository_, name, state::Lineage(tenures_)));
  }
  Timeline timeline() { return read_timelines(repository_, {id_}).value().back(); }
  Path segment(std::size_t number) {
    return repository_.path_of(id_.name_of(timeline().segments.at(number)));
  }
  Moment at(int second) const { return {.time = start_ + seconds(second)}; }
  // The index that was built, or the error.
  std::string build(const Moment& moment, const std::string& name = "") {
    const auto chosen = select_timelines(repository_, name).and_then([&](const auto& all) {
      return choose_timeline(all, moment);
    });
    if (!chosen) return chosen.error().message;
    const auto past = build_state(repository_, *chosen, moment);
    return past ? std::to_string((*past)->index()) : past.error().message;
  }
  void expect_refusal(const Moment& moment, const std::string& text) {
    EXPECT_PRED_FORMAT2(testing::IsSubstring, text, build(moment));
  }
  ReplayReport replay_all() { return replay_chains(repository_, timeline(), {.index = 0}, {}); }

  const Instant start_ = Instant::from_unix(1'780'000'000);
  ManualClock clock_{start_};
  std::unique_ptr<Scratch> directory_ = Scratch::make().value();
  Repository repository_{directory_->path()};
  TimelineId id_{7, 0};
  LogPosition head_;
  store::Tenures tenures_;
  EntryBuffer buffer_{clock_};
  std::unique_ptr<store::Store> store_ =
      store::with_generations(std::make_unique<store::MemoryStore>()).value();
  std::unique_ptr<state::Machine> machine_ =
      state::Machine::open(*store_, [](const auto&, auto) {}).value();
  state::testing_support::RandomCommands random_{store_->reader(), 1, state::kMaxClusterVersion,
                                                 state::kMaxClusterVersion};
};

TEST_F(ContinuousBackup, rebuilds_every_row_even_from_bases_in_the_middle_of_restores) {
  add_chain();
  std::map<std::uint64_t, Rows> expected;
  const auto has_restored = [this] { return store::read_generation(store_->reader()).value() > 0; };
  for (std::uint32_t generation = 0; expected.size() < 4 || !has_restored();) {
    ASSERT_LT(machine_->applied_index(), 100'000U);
    apply(1);
    store::RestoreState restore;
    restore.ParseFromString(store_->reader().get("m/restore")->value_or(""));
    if (restore.pages() > 0 &&
        std::exchange(generation, restore.generation()) != restore.generation()) {
      add_base();
      apply(20);
      expected[machine_->applied_index()] = rows_of(store_->reader());
      upload();
    }
  }
  const Timeline all = timeline();
  for (const auto& [index, rows] : expected)
    EXPECT_TRUE(rows_of(build_state(repository_, all, {.index = index}).value()->rows()) == rows)
        << index;
  EXPECT_EQ(replay_all().problems, std::vector<std::string>());
}

TEST_F(ContinuousBackup, never_includes_a_later_change) {
  add_chain();
  EXPECT_EQ(build({}), "40");
  EXPECT_EQ(build(at(24)), "24");
  EXPECT_EQ(build(at(23)), "22");
  EXPECT_EQ(build({.index = 31}), "30");
  expect_refusal(at(9), "starts later");
  expect_refusal(at(41), "ends earlier");
  expect_refusal({.index = 41}, "ends earlier");
}

TEST_F(ContinuousBackup, refuses_a_damaged_or_missing_segment_by_name) {
  add_chain();
  for (const std::size_t number : {2U, 3U}) {
    const Path file = segment(number);
    const std::string good = read_file(file, 1 << 20).value();
    std::string altered = good;
    altered[good.size() / 2] ^= 1;
    for (const std::string& bad : {altered, good.substr(0, good.size() - 1), good.substr(0, 40),
                                   read_file(segment(1), 1 << 20).value(), std::string()}) {
      ASSERT_TRUE(write_file(file, bad));
      if (bad.empty()) std::filesystem::remove(file);
      expect_refusal({}, file.filename().string().substr(0, 13));
      EXPECT_EQ(build({.index = 10 * number}), std::to_string(10 * number));
      EXPECT_EQ(replay_all().problems.size(), 1U);
    }
    ASSERT_TRUE(write_file(file, good));
  }
  ASSERT_TRUE(repository_.remove("7-0/head"));
  expect_refusal({}, "7-0/head");
  EXPECT_EQ(build({.index = 40}), "40");
}

TEST_F(ContinuousBackup, tolerates_overlaps_and_a_damaged_later_base) {
  add_chain();
  head_ = buffer_.after(24).start;
  add_chain();
  ASSERT_TRUE(write_mark(repository_, writer(), buffer_.after(30).start));
  EXPECT_EQ(timeline().ranges().size(), 1U);
  ASSERT_TRUE(write_file(repository_.path_of(id_.name_of(timeline().bases[1])), "x"));
  EXPECT_EQ(build({}), "80");
  EXPECT_EQ(replay_all().problems.size(), 1U);
}

TEST_F(ContinuousBackup, does_not_round_across_a_gap) {
  add_chain();
  apply(2);
  restart();
  add_chain();
  expect_refusal(at(43), "could not upload");
  expect_refusal({.index = 50}, "--until 40");
  EXPECT_EQ(build({}), "84");
  const ReplayReport report = replay_all();
  EXPECT_EQ(report.warnings.size(), 1U);
  EXPECT_TRUE(report.problems.empty());
}

TEST_F(ContinuousBackup, refuses_another_history) {
  add_chain();
  EXPECT_FALSE(append_slice(repository_, writer(), {40, 1}, buffer_.after(40)));
  EXPECT_FALSE(append_slice(repository_, writer(), {50, 1}, buffer_.after(50)));
  buffer_.add(40, 42, 1, {});
  upload();
  expect_refusal({}, "history checksum");
}

TEST_F(ContinuousBackup, replays_a_state_without_a_history_checksum) {
  store_->batch().put("m/applied", pack_numbers({2}));
  ASSERT_TRUE(store_->commit());
  machine_ = state::Machine::open(*store_, [](const auto&, auto) {}).value();
  restart();
  add_chain();
  EXPECT_EQ(build({}), "42");
}

TEST_F(ContinuousBackup, keeps_the_retention_period_whole_at_each_step_of_deleting) {
  for (int i = 0; i < 3; ++i) add_chain();
  for (const BackupFile& file : timeline().expired_files(start_ + seconds(89))) {
    ASSERT_TRUE(repository_.remove(id_.name_of(file)));
    EXPECT_EQ(timeline().ranges().size(), 1U);
  }
  EXPECT_EQ(timeline().ranges()[0].first_index, 50U);
  EXPECT_EQ(build(at(89)), "88");
}

TEST_F(ContinuousBackup, prefers_the_later_epoch_and_refuses_ambiguity) {
  add_chain();
  const LogPosition fork = head_;
  id_.epoch = 1;
  add_chain();
  EXPECT_EQ(build({}), "80");
  expect_refusal(at(100), "ends earlier");
  id_.epoch = 0;  // The fenced side continues.
  head_ = fork;
  add_chain();
  expect_refusal({}, "overlap in time");
  expect_refusal(at(100), "overlap in time");
  EXPECT_EQ(build(at(30)), "30");
  EXPECT_EQ(build({}, "7-0"), "120");
  EXPECT_EQ(build({}, "7-1"), "80");
  expect_refusal({.index = 60}, "--timeline");
  id_.cluster_id = 8;
  upload();
  expect_refusal({}, "several clusters");
}

TEST_F(ContinuousBackup, calls_no_range_restorable_whose_links_do_not_fit) {
  add_chain();
  buffer_.add(40, 42, 1, {});
  upload();
  Timeline old = timeline();
  EXPECT_FALSE(old.ranges().at(0).is_checked);
  EXPECT_EQ(check_links(repository_, &old, 100).value().size(), 1U);
  EXPECT_TRUE(old.ranges().at(0).is_checked);
  EXPECT_EQ(old.ranges().at(0).last_index, 40U);

  restart();
  id_.epoch = 1;
  head_ = {};
  elect(1);
  add_chain();
  Timeline named = timeline();
  EXPECT_TRUE(named.ranges().at(0).is_checked);
  ++named.segments.back().before;
  EXPECT_EQ(named.ranges().at(0).last_index, 70U);
}

TEST_F(ContinuousBackup, separates_the_histories_of_a_folder) {
  elect(1);
  add_chain();
  const auto fork = std::pair(head_, tenures_);
  elect(2);
  add_chain();
  EXPECT_EQ(build({}, "7-0-0000000000000001"), "80");
  std::tie(head_, tenures_) = fork;
  add_chain();
  expect_refusal({}, "7-0-0000000000000002");
  EXPECT_EQ(build(at(30)), "30");
  EXPECT_EQ(build({}, "7-0-0000000000000001"), "120");
  EXPECT_EQ(read_continuation(repository_, id_, fork.first).error().code, ErrorCode::Conflict);

  const WriterId copy{id_, 2};
  ASSERT_TRUE(repository_.remove(copy.lineage_file()));
  EXPECT_EQ(build({}, copy.name()), "80");
  ASSERT_TRUE(repository_.remove(copy.announcement()));
  EXPECT_PRED_FORMAT2(testing::IsSubstring, ".writer", build({}, copy.name()));
  EXPECT_EQ(build({.index = 80}, copy.name()), "80");
}

TEST_F(ContinuousBackup, continues_only_a_state_of_its_own_history) {
  elect(1);
  add_chain();
  const LogPosition survivor = buffer_.after(14).start;
  EXPECT_EQ(read_continuation(repository_, id_, survivor).value().entries.size(), 13U);
  EXPECT_TRUE(read_continuation(repository_, id_, head_).value().entries.empty());
  EXPECT_TRUE(read_continuation(repository_, id_, {14, 1}).value().entries.empty());
  elect(2, true);
  add_chain();
  EXPECT_EQ(read_continuation(repository_, id_, survivor).value().entries.size(), 13U);
  std::filesystem::remove(segment(2));
  const Continuation part = read_continuation(repository_, id_, survivor).value();
  EXPECT_EQ(part.entries.size(), 3U);
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "after index 20", part.omitted);
}

TEST_F(ContinuousBackup, deletes_the_timeline_before_a_recovery_after_a_day_unless_it_continued) {
  add_chain();
  Timeline earlier = timeline();
  store::Recoveries recoveries;
  model::set_time(recoveries.add_list()->mutable_at(), clock_.wall());
  store::MemoryStore recovered;
  recovered.batch().put("m/recoveries", recoveries.SerializeAsString());
  id_.epoch = 1;
  add_chain();
  Timeline own = timeline();
  own.lineage = state::Lineage::read(recovered.batch()).value();
  const auto count_expired = [&](Duration later) {
    const auto expired =
        find_expired(repository_, {own, {earlier}}, start_ + later, hours(1), false);
    return std::ranges::count_if(expired.value().names,
                                 [](auto& name) { return name.starts_with("7-0"); });
  };
  EXPECT_EQ(count_expired(hours(23)), 0);
  EXPECT_EQ(count_expired(hours(25)), std::ssize(earlier.files()));
  earlier.marks.back().time = clock_.wall();
  EXPECT_EQ(count_expired(hours(25)), 0);
}

TEST_F(ContinuousBackup, bounds_its_buffer) {
  EntryBuffer small(clock_, 3'000);
  const std::string payload(1'000, 'x');
  const raft::CommandView command{1, 1, 0, payload};
  for (std::uint64_t index = 1; index <= 5; ++index) small.add(index - 1, index, 0, {&command, 1});
  small.release(4);
  EXPECT_EQ(small.after(0).start.index, 3U);
  clock_.advance(minutes(3));
  small.release(4);
  EXPECT_EQ(small.after(0).start.index, 4U);
}

TEST(TimelineChoice, a_rehearsal_that_has_deleted_its_first_files_still_overlaps_production) {
  bool is_image = false;
  const auto make = [&](std::uint64_t epoch, std::int64_t began_at, std::int64_t base_at) {
    store::Tenures tenures;
    if (is_image) tenures.add_list()->set_address("10.0.0.1:6868");
    store::Tenure& tenure = *tenures.add_list();
    tenure.set_id(epoch + 1);
    tenure.set_address(epoch > 0 ? "10.9.0.7:6868" : "10.0.0.1:6868");
    tenure.set_is_copy(epoch > 0 && !is_image);
    tenure.set_began_at_ns(Instant::from_unix(began_at).unix_nanos());
    Timeline timeline;
    timeline.id = {7, epoch};
    timeline.lineage = state::Lineage(tenures);
    timeline.bases = {{.time = Instant::from_unix(base_at)}};
    return timeline;
  };
  EXPECT_FALSE(choose_timeline({make(0, 10, 100), make(1, 90, 200)}, {}));
  EXPECT_TRUE(choose_timeline({make(0, 10, 100), make(1, 110, 200)}, {}));
  is_image = true;
  EXPECT_FALSE(choose_timeline({make(0, 10, 100), make(1, 90, 200)}, {}));
  EXPECT_TRUE(choose_timeline({make(0, 10, 100), make(1, 110, 200)}, {}));
}

}  // namespace
}  // namespace dkron::archive
