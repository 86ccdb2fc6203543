#include "coordination/recover/plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordination/recover/apart.h"
#include "coordination/recover/recovery.h"
#include "coordination/recover/report.h"

namespace dkron::recover {
namespace {

constexpr Instant kNow = Instant::from_unix(1'780'000'000);

raft::Server server(const std::string& name) {
  return {raft::server_id(name), name, name + ":6868", true};
}

// Of a group of a, b and c, whose log has one term for each pair (term, last index of it).
Inspection report(const std::string& name,
                  const std::vector<std::pair<std::uint64_t, std::uint64_t>>& terms,
                  std::uint64_t certain) {
  Inspection found;
  found.node_name = name;
  found.cluster_id = 1234567890123456789;
  std::uint64_t next = 1;
  for (const auto& [term, last] : terms) {
    found.terms.push_back({term, next});
    next = last + 1;
    found.last_term = term;
    found.last_index = last;
  }
  found.term = found.last_term + 3;
  found.certain_index = certain;
  found.configuration = {server("a"), server("b"), server("c")};
  found.digest = "of " + name;
  for (std::uint64_t i = certain + 1; i <= found.last_index; ++i) {
    found.uncertain.push_back({i, found.last_term, {"entry " + std::to_string(i)}});
  }
  return found;
}

PlanOptions despite_quorum() {
  PlanOptions options;
  options.despite_quorum = true;
  return options;
}

std::vector<std::uint64_t> indexes(const std::vector<ToldEntry>& entries) {
  std::vector<std::uint64_t> indexes;
  for (const ToldEntry& entry : entries) indexes.push_back(entry.index);
  return indexes;
}

TEST(Plan, chooses_a_witness_only_if_it_has_more_and_a_successor_in_its_region) {
  for (const std::uint64_t last : {100U, 101U}) {
    std::vector reports{report("a", {{1, last}}, 98), report("b", {{1, 100}}, 98)};
    reports[0].is_witness = true;
    reports[0] = parse_report(to_json(reports[0])).value();
    EXPECT_EQ(make_plan(reports, despite_quorum(), kNow)->chosen.node, last == 100 ? "b" : "a");
    reports[1].outlook.takeover = Outlook::Takeover{"east", "west", kNow};
    EXPECT_EQ(make_plan(reports, despite_quorum(), kNow).has_value(), last == 100);
  }
}

Inspection with_backup(Inspection found, std::uint64_t first, std::uint64_t last) {
  found.continuous_backup = {.location = "/backup",
                             .entries = last - first + 1,
                             .first_index = first,
                             .last_index = last,
                             .history = 77,
                             .until = kNow,
                             .changes = {"token t revoked"},
                             .changes_total = 1};
  return parse_report(to_json(found)).value();
}

TEST(PlanWithBackup, prefers_a_survivor_that_reads_it_and_says_what_it_adds) {
  const std::vector reports{report("a", {{1, 10}}, 8),
                            with_backup(report("b", {{1, 10}}, 8), 11, 20)};
  const Plan plan = parse_plan(to_json(make_plan(reports, despite_quorum(), kNow).value())).value();
  EXPECT_EQ(plan.chosen.node, "b");
  EXPECT_EQ(plan.chosen.kept_index, 20U);
  EXPECT_TRUE(plan.forced.empty());
  EXPECT_NE(describe_effects(plan, true).find("adds:\n  token t revoked"), std::string::npos);
}

TEST(PlanWithBackup, fills_in_committed_entries_that_a_damaged_log_lacks) {
  Inspection damaged = report("a", {{1, 10}}, 10);
  damaged.missing_up_to = 15;
  EXPECT_TRUE(make_plan({with_backup(damaged, 11, 15)}, {}, kNow));
  EXPECT_FALSE(make_plan({with_backup(damaged, 11, 14)}, {}, kNow));
}

TEST(PlanWithBackup, warns_whenever_it_leaves_newer_changes_out) {
  const auto expect_unused = [](const std::vector<Inspection>& reports, const PlanOptions& options,
                                const char* reason) {
    const Plan plan = make_plan(reports, options, kNow).value();
    EXPECT_EQ(plan.chosen.kept_index, 10U);
    EXPECT_NE(plan.warnings.at(0).find(reason), std::string::npos) << plan.warnings.at(0);
  };
  const Inspection own = report("a", {{1, 10}}, 8);
  expect_unused({with_backup(own, 11, 20)}, {.up_to = 10}, "as requested");
  expect_unused({with_backup(own, 8, 20)}, {}, "contradicts");
  Inspection standby = with_backup(report("b", {{1, 9}}, 8), 10, 20);
  standby.outlook.takeover = Outlook::Takeover{"east", "west", kNow};
  expect_unused({own, standby}, despite_quorum(), "b found");
}

TEST(PlanWithBackup, prefers_a_shorter_log_whose_backup_reaches_further) {
  const std::vector reports{report("a", {{1, 10}}, 10),
                            with_backup(report("b", {{1, 9}}, 8), 10, 20)};
  const Plan plan = make_plan(reports, despite_quorum(), kNow).value();
  EXPECT_EQ(plan.chosen.node, "b");
  EXPECT_EQ(plan.chosen.kept_index, 20U);
  EXPECT_EQ(plan.others.at(0).alone, 0U);
}

TEST(Plan, chooses_a_standby_only_if_it_has_more_than_the_active_region) {
  for (const std::uint64_t last : {100U, 101U}) {
    std::vector reports{report("a", {{1, last}}, 98), report("b", {{1, 100}}, 98)};
    reports[0].outlook.takeover = Outlook::Takeover{"east", "west", kNow};
    for (Inspection& found : reports) found.configuration[0].is_voter = false;
    const auto plan = make_plan(reports, {}, kNow);
    ASSERT_TRUE(plan) << plan.error().message;
    EXPECT_EQ(plan->chosen.node, last == 100 ? "b" : "a");
  }
}

TEST(Plan, refuses_while_a_majority_is_left) {
  const auto plan = make_plan({report("a", {{1, 100}}, 98), report("b", {{1, 100}}, 98)}, {}, kNow);
  ASSERT_FALSE(plan);
  EXPECT_EQ(plan.error().code, ErrorCode::Conflict);
  EXPECT_NE(plan.error().message.find("voters (a, b) form a quorum, 2 of 3"), std::string::npos)
      << plan.error().message;
}

TEST(Plan, a_survivor_alone_goes_on_with_all_that_it_has) {
  const auto plan = make_plan({report("b", {{1, 100}, {2, 110}}, 108)}, {}, kNow);
  ASSERT_TRUE(plan) << plan.error().message;
  EXPECT_EQ(plan->chosen.node, "b");
  EXPECT_EQ(plan->chosen.address, "b:6868");
  EXPECT_EQ(plan->chosen.kept_index, 110U);
  EXPECT_EQ(plan->lost, (std::vector<raft::Server>{server("a"), server("c")}));
  EXPECT_EQ(indexes(plan->forced), (std::vector<std::uint64_t>{109, 110}));
  EXPECT_TRUE(plan->dropped.empty());
}

TEST(Plan, the_later_term_wins_over_the_longer_log) {
  const auto plan =
      make_plan({report("a", {{1, 120}}, 100), report("b", {{1, 100}, {2, 105}}, 104)},
                despite_quorum(), kNow);
  ASSERT_TRUE(plan) << plan.error().message;
  EXPECT_EQ(plan->chosen.node, "b");
  ASSERT_EQ(plan->others.size(), 1U);
  EXPECT_EQ(plan->others[0].node, "a");
  EXPECT_EQ(plan->others[0].lacks, 5U);
  EXPECT_EQ(plan->others[0].alone, 20U);
}

TEST(Plan, believes_whoever_knows_more_to_be_committed) {
  const auto plan =
      make_plan({report("a", {{1, 100}}, 90), report("b", {{1, 99}}, 97)}, despite_quorum(), kNow);
  ASSERT_TRUE(plan) << plan.error().message;
  EXPECT_EQ(plan->chosen.certain_index, 97U);
  EXPECT_EQ(indexes(plan->forced), (std::vector<std::uint64_t>{98, 99, 100}));
}

TEST(Plan, refuses_a_best_one_that_lacks_what_was_committed) {
  const auto plan =
      make_plan({report("a", {{1, 100}, {2, 101}}, 100), report("b", {{1, 104}}, 103)},
                despite_quorum(), kNow);
  ASSERT_FALSE(plan);
  EXPECT_NE(plan.error().message.find("up to 103 are known to be committed"), std::string::npos);
}

TEST(Plan, drops_what_it_is_told_to_and_nothing_that_was_applied) {
  PlanOptions options;
  options.drop_uncertain = true;
  auto left = report("a", {{1, 100}}, 97);
  left.applied_index = 95;
  auto plan = make_plan({left}, options, kNow);
  ASSERT_TRUE(plan) << plan.error().message;
  EXPECT_EQ(plan->chosen.kept_index, 97U);
  EXPECT_TRUE(plan->forced.empty());
  EXPECT_EQ(indexes(plan->dropped), (std::vector<std::uint64_t>{98, 99, 100}));
  EXPECT_THAT(plan->warnings, testing::Contains(testing::HasSubstr("the discarded entries")));
  options.up_to = 95;
  EXPECT_EQ(make_plan({left}, options, kNow)->chosen.kept_index, 95U);
  options.up_to = 94;
  EXPECT_EQ(make_plan({left}, options, kNow).error().code, ErrorCode::InvalidArgument);
}

TEST(Plan, does_not_go_on_with_servers_from_before_the_last_recovery) {
  auto old = report("a", {{1, 500}}, 499);
  auto survivor = report("b", {{1 << 20, 90}}, 90);
  survivor.recovery_epoch = 7;
  survivor.configuration = {server("b"), server("c"), server("d")};
  const auto plan = make_plan({old, survivor}, {}, kNow);
  ASSERT_TRUE(plan) << plan.error().message;
  EXPECT_EQ(plan->chosen.node, "b");
  ASSERT_EQ(plan->others.size(), 1U);
  EXPECT_EQ(plan->others[0].node, "a");
  EXPECT_EQ(plan->others[0].recovery_epoch, old.recovery_epoch);
  EXPECT_NE(describe(*plan, "plan.json").find("is from a different recovery epoch"),
            std::string::npos);
  EXPECT_EQ(plan->lost, (std::vector<raft::Server>{server("c"), server("d")}));
}

// Recovered at `kept`, with `after` entries since.
Inspection recovered(const std::string& name, std::uint64_t chance, std::uint64_t kept,
                     std::uint64_t after) {
  auto found = report(name, {}, 0);
  found.recovery_epoch = (std::uint64_t{1} << raft::kRecoveryCountShift) | chance;
  found.recovery_index = kept + kIndexStep;
  found.last_term = 2 * kTermStep;
  found.last_index = found.certain_index = found.recovery_index + after;
  found.terms = {{found.last_term, found.recovery_index}};
  found.since_recovery = {{found.last_index, found.last_term, {"work of " + name}}};
  return found;
}

TEST(Plan, tells_histories_apart_that_began_in_the_same_term) {
  const auto a = recovered("a", 5, 100, 7);
  const auto b = recovered("b", 6, 98, 3);
  const auto plan = make_plan({a, b}, {}, kNow);
  ASSERT_TRUE(plan) << plan.error().message;
  ASSERT_EQ(plan->others.size(), 1U);
  EXPECT_EQ(plan->others[0].lacks, 9U);
  EXPECT_EQ(plan->others[0].alone, 3U);
  const std::string text = describe_histories({a, b});
  for (const char* part :
       {"index 98 of the old cluster", "work of a", "work of b", "from index 99 onward"}) {
    EXPECT_NE(text.find(part), std::string::npos) << part << " in " << text;
  }
  EXPECT_EQ(describe_histories({report("c", {{1, 100}}, 98), report("d", {{1, 97}}, 97)}), "");
}

TEST(Plan, tells_what_a_server_holds_that_missed_a_recovery) {
  const auto newer = recovered("b", 6, 35, 3);
  const auto older = report("a", {{1, 71}}, 70);
  const std::string text = describe_histories({older, newer});
  EXPECT_NE(text.find("a has data from before the recovery of b"), std::string::npos) << text;
  EXPECT_NE(text.find("recover inspect --entries 36..71"), std::string::npos) << text;
  EXPECT_NE(describe_histories({report("a", {{1, 30}}, 30), newer}).find("no entries that b lacks"),
            std::string::npos);
  const auto plan = make_plan({older, newer}, {}, kNow);
  ASSERT_TRUE(plan) << plan.error().message;
  ASSERT_EQ(plan->others.size(), 1U);
  EXPECT_EQ(plan->others[0].alone, 36U);
}

TEST(Plan, nobody_is_told_to_empty_servers_at_work) {
  Inspection mistaken = report("b", {{1, 40}, {9, 60}}, 60);
  mistaken.recovery_epoch = std::uint64_t{1} << raft::kRecoveryCountShift;
  Inspection at_work = report("a", {{1, 50}}, 50);
  at_work.has_leader = true;
  const std::string text = describe_histories({mistaken, at_work});
  EXPECT_NE(text.find("a is in a cluster that has a leader"), std::string::npos) << text;
  EXPECT_NE(text.find("of b aside and start that server. It rejoins"), std::string::npos) << text;
  const auto plan = make_plan({mistaken, at_work}, {}, kNow);
  ASSERT_FALSE(plan);
  EXPECT_NE(plan.error().message.find("nothing to recover"), std::string::npos);
}

TEST(Plan, a_damaged_survivor_is_not_chosen_however_much_it_holds) {
  auto damaged = report("a", {{1, 100}}, 98);
  damaged.state_problem = "a block of it";
  const auto plan = make_plan({damaged, report("b", {{1, 98}}, 97)}, {}, kNow);
  ASSERT_TRUE(plan) << plan.error().message;
  EXPECT_EQ(plan->chosen.node, "b");
  ASSERT_EQ(plan->others.size(), 1U);
  EXPECT_EQ(plan->others[0].damage, "a block of it");
  EXPECT_EQ(plan->lost, (std::vector<raft::Server>{server("c")}));
  const std::string text = describe(*plan, "plan.json");
  EXPECT_NE(text.find("a, which is damaged: a block of it"), std::string::npos) << text;
  EXPECT_NE(text.find("2 entries that only a has (its data is damaged)"), std::string::npos);
  // What only the damaged one still has was committed.
  const auto refused = make_plan({damaged, report("b", {{1, 97}}, 97)}, {}, kNow);
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().message.find("--up-to 97"), std::string::npos);
}

TEST(Plan, a_server_that_only_cannot_start_is_made_good) {
  auto found = report("a", {{1, 100}}, 100);
  found.start_problem = "the newest snapshot is damaged";
  found.configuration = {server("a")};
  const auto plan = make_plan({found}, {}, kNow);
  ASSERT_TRUE(plan) << plan.error().message;
  EXPECT_EQ(plan->chosen.mends, found.start_problem);
  EXPECT_EQ(make_plan({found, report("b", {{1, 100}}, 100)}, {}, kNow)->chosen.node, "b");
  // In a group whose majority is well it takes everything from the others.
  found.configuration = report("b", {}, 0).configuration;
  const auto enough =
      make_plan({found, report("b", {{1, 100}}, 100), report("c", {{1, 99}}, 99)}, {}, kNow);
  ASSERT_FALSE(enough);
  EXPECT_NE(enough.error().message.find("The data on a is damaged: empty"), std::string::npos);
}

TEST(Plan, refuses_reports_that_do_not_belong_together) {
  auto foreign = report("b", {{1, 10}}, 10);
  foreign.cluster_id = 5;
  auto damaged = report("a", {}, 0);
  damaged.damage = "a hole";
  const auto a = report("a", {{1, 10}}, 10);
  EXPECT_FALSE(make_plan({a, foreign}, {}, kNow));
  EXPECT_FALSE(make_plan({a, a}, {}, kNow));
  EXPECT_FALSE(make_plan({}, {}, kNow));
  EXPECT_NE(make_plan({damaged}, {}, kNow).error().message.find("a hole"), std::string::npos);
}

TEST(Plan, comes_back_from_its_file_and_notices_hands) {
  const auto plan = make_plan({report("a", {{1, 100}}, 97)}, {}, kNow);
  ASSERT_TRUE(plan);
  std::string text = to_json(*plan);
  const auto again = parse_plan(text);
  ASSERT_TRUE(again) << again.error().message;
  EXPECT_EQ(to_json(*again), text);
  text.replace(text.find("\"kept_index\":100"), 16, "\"kept_index\":101");
  EXPECT_NE(parse_plan(text).error().message.find("modified after it was created"),
            std::string::npos);
  EXPECT_FALSE(parse_plan("{}"));
  EXPECT_FALSE(parse_plan("[1,"));
}

TEST(Plan, doubts_the_jobs_of_lost_servers_until_the_time_at_which_they_stopped) {
  Inspection survivor = report("a", {{1, 100}}, 100);
  survivor.news_at = kNow - seconds(60);
  Outlook& outlook = survivor.outlook;
  outlook.is_known = outlook.derives_doubt = true;
  outlook.due_jobs = {{"early", kNow - seconds(50), 1, false, 1},
                      {"late", kNow - seconds(20), 1, false, 1},
                      {"pinned", kNow - seconds(50), 1, false, 1}};
  outlook.hosts = {{"early", {"a", "b"}}, {"late", {"c"}}, {"pinned", {"a"}}};
  const auto starting = [&survivor](Instant stopped_at) -> Result<std::string> {
    PlanOptions options;
    options.stopped_at = stopped_at;
    const auto plan = make_plan({survivor}, options, kNow);
    if (!plan) return fail(plan.error());
    EXPECT_EQ(parse_plan(to_json(*plan)).value().stopped_at, plan->stopped_at);
    std::string names;
    for (const runner::DueJob& job : plan->outlook.due_jobs) {
      EXPECT_EQ(job.may_have_run, job.runs == 0) << job.name;
      if (job.runs > 0) names += job.name + ";";
    }
    return names;
  };
  EXPECT_EQ(starting({}).value(), "pinned;");
  EXPECT_EQ(starting(kNow - seconds(30)).value(), "late;pinned;");
  EXPECT_THAT(starting(kNow - seconds(61)).error().message, testing::HasSubstr("still working"));
  EXPECT_THAT(starting(kNow + seconds(1)).error().message, testing::HasSubstr("in the future"));
}

TEST(Report, comes_back_from_its_file) {
  auto found = report("a", {{1, 100}, {5, 101}}, 97);
  found.snapshots = {{50, 1, kNow, ""}, {20, 1, kNow, "the file 000012.sst is damaged"}};
  found.has_peers_file = true;
  const auto again = parse_report(to_json(found));
  ASSERT_TRUE(again) << again.error().message;
  EXPECT_EQ(to_json(*again), to_json(found));
  EXPECT_EQ(again->configuration, found.configuration);
  EXPECT_EQ(again->uncertain, found.uncertain);
  EXPECT_FALSE(parse_report("{\"format\":1}"));
  EXPECT_FALSE(parse_report("null"));
}

TEST(Plan, prefers_an_equal_survivor_that_can_decrypt_the_secrets) {
  std::vector reports{report("a", {{1, 100}}, 98), report("b", {{1, 100}}, 98)};
  for (Inspection& one : reports) {
    one.outlook = {.is_known = true, .secrets = {{"key-of-b", 2}}};
    one.secret_keys = std::vector{"key-of-" + one.node_name};
    one = parse_report(to_json(one)).value();
  }
  Plan plan = make_plan(reports, despite_quorum(), kNow).value();
  EXPECT_EQ(plan.chosen.node, "b");
  EXPECT_TRUE(plan.warnings.empty());
  ++reports[0].last_index;
  plan = make_plan(reports, despite_quorum(), kNow).value();
  EXPECT_NE(describe(plan, "").find("WARNING: a cannot decrypt 2 secrets (key key-of-b)"),
            std::string::npos);
}

}  // namespace
}  // namespace dkron::recover
