// The copies that starts and results share must not change what is stored.
#include <gtest/gtest.h>

#include <random>
#include <string>
#include <vector>

#include "core/state/definitions/definition_cache.h"
#include "core/state/test_support.h"
#include "core/state/txn.h"
#include "lib/base/test_seed.h"

namespace dkron::state {
namespace {

raft::Command random_run_command(const testing_support::Bench& bench, std::mt19937_64& random) {
  const auto group = static_cast<std::int64_t>(1 + random() % 2);
  const std::string node = "n" + std::to_string(random() % 4);
  const auto attempt = static_cast<std::uint32_t>(1 + random() % 2);
  store::DoneCommand done = bench.done_of("a", group, random() % 2 == 0, node, attempt);
  const auto address = [&](auto command) {
    command.set_uid(done.uid());
    command.set_group(group);
    command.set_node(node);
    return command;
  };
  switch (random() % 12) {
    case 0: return make_command(Kind::CancelRuns, address(store::CancelRunsCommand()));
    case 1:
    case 2: {
      auto retry = address(store::RetryCommand());
      retry.set_attempt(2);
      return make_command(Kind::Retry, retry);
    }
    case 3:
    case 4: {
      auto started = address(store::StartedCommand());
      started.set_attempt(attempt);
      *started.mutable_started_at() = done.started_at();
      return make_command(Kind::Started, started);
    }
    default: done.set_lost(!done.success() && random() % 2 == 0);
  }
  return make_command(Kind::Done, done);
}

TEST(SharedGroups, an_entry_stores_the_same_rows_as_commands_that_share_nothing) {
  std::mt19937_64 random(test_seed());
  for (int round = 0; round < 40; ++round) {
    testing_support::Bench together;
    testing_support::Bench apart;
    store::JobDefinition job = testing_support::job_named("a");
    job.set_retries(1);
    for (auto* bench : {&together, &apart}) {
      bench->set_job(job);
      for (const int second : {1, 2}) bench->launch("a", second, {"n0", "n1", "n2"});
    }
    std::vector<raft::Command> commands(random() % 40 + 1);
    for (raft::Command& command : commands) command = random_run_command(together, random);
    const auto outcomes = together.try_apply(commands).value();
    for (std::size_t i = 0; i < commands.size(); ++i) {
      Changes changes;
      Txn txn(apart.store.batch(), together.machine->applied_index(), changes);
      const auto outcome =
          apply_command(txn, {commands[i].kind, commands[i].version, 0, commands[i].payload});
      txn.finish();
      ASSERT_EQ(outcome.value().code, outcomes[i].code) << round << " " << i;
    }
    ASSERT_TRUE(apart.store.commit());
    ASSERT_EQ(together.dump(), apart.dump()) << round;
  }
}

TEST(DefinitionCache, keeps_an_infrequent_job_only_while_it_is_small) {
  DefinitionCache cache;
  store::JobDefinition job;
  job.set_description(std::string(DefinitionCache::kInfrequentJobsBytes / 100, 'x'));
  const std::weak_ptr first = cache.parse(1, job.SerializeAsString());
  cache.release(1);
  for (std::uint64_t uid = 2; uid < 20; ++uid) cache.parse(uid, job.SerializeAsString());
  EXPECT_FALSE(first.expired());
  cache.release(1);
  EXPECT_TRUE(first.expired());
}

TEST(DefinitionCache, follows_the_stored_bytes_and_evicts) {
  DefinitionCache cache(20'000);
  store::JobDefinition job = testing_support::job_named("a");
  const auto first = cache.parse(1, job.SerializeAsString());
  EXPECT_EQ(cache.parse(1, job.SerializeAsString()), first);
  job.set_executor("http");
  const auto edited = cache.parse(1, job.SerializeAsString());
  EXPECT_EQ(edited->job.executor, "http");
  EXPECT_EQ(first->job.executor, "");
  std::vector<std::weak_ptr<const DefinitionCache::Entry>> entries;
  for (std::uint64_t uid = 2; uid < 500; ++uid)
    entries.push_back(cache.parse(uid, job.SerializeAsString()));
  std::erase_if(entries, [](const auto& entry) { return entry.expired(); });
  EXPECT_LE(entries.size() * sizeof(DefinitionCache::Entry), 20'000U);
  EXPECT_EQ(cache.parse(1, "\xff"), nullptr);
}

TEST(LedgerTrimming, version_8_waits_until_the_limit_is_exceeded_by_a_quarter) {
  for (const std::uint64_t version : {7U, 8U}) {
    testing_support::Bench bench;
    bench.raise_version(version);
    bench.set_job(testing_support::job_named("a"));
    std::int64_t second = 0;
    while (second < 1'024) bench.launch("a", ++second);
    EXPECT_EQ(bench.ledger("a").size(), version == 7 ? kLedgerRowsLimit : 1'024U);
    while (second < 1'251) bench.launch("a", ++second);
    EXPECT_LE(bench.ledger("a").size(), kLedgerRowsLimit + 24);
  }
}

}  // namespace
}  // namespace dkron::state
