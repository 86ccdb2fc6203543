#include <gmock/gmock.h>

#include "core/state/access/access_rows.h"
#include "core/state/access/audit_rows.h"
#include "core/state/access/job_access.h"
#include "core/state/access/revocations.h"
#include "core/state/test_support.h"
#include "lib/base/test_seed.h"
#include "storage/store/generations.h"
#include "storage/store/row_bytes.h"

namespace dkron::state {
namespace {

using testing::UnorderedElementsAre;

// A cluster's state, with generations so that it can be restored.
class AccessCluster {
 public:
  explicit AccessCluster(std::uint64_t id)
      : store_(store::with_generations(std::make_unique<store::MemoryStore>()).value()),
        machine_(Machine::open(*store_, [](const Changes&, std::uint64_t) {}).value()) {
    store::InitClusterCommand init;
    init.set_cluster_id(id);
    apply(Kind::InitCluster, init);
  }

  template <class Message>
  ErrorCode apply(Kind kind, const Message& message) {
    const raft::Command command = make_command(kind, message);
    const raft::CommandView view{command.kind, command.version, 0, command.payload};
    const auto outcomes = machine_->apply(machine_->applied_index() + 1, {&view, 1});
    machine_->publish();
    return outcomes.value().front().code;
  }
  ErrorCode add_token(const std::string& accessor, std::int64_t now = 0, std::int64_t expiry = 0,
                      std::optional<std::uint64_t> earlier_bootstraps = std::nullopt) {
    store::SetTokenCommand command;
    *command.mutable_token() =
        to_row({.accessor = accessor, .secret_hash = auth::hash_secret(accessor.substr(0, 4))});
    model::set_time(command.mutable_token()->mutable_created_at(), Instant::from_unix(now));
    if (expiry != 0) command.mutable_token()->mutable_expires_at()->set_seconds(expiry);
    if (earlier_bootstraps) command.set_earlier_bootstraps(*earlier_bootstraps);
    return apply(Kind::SetToken, command);
  }
  ErrorCode revoke(const std::string& accessor) {
    store::DeleteTokenCommand command;
    command.set_accessor(accessor);
    return apply(Kind::DeleteToken, command);
  }
  void upgrade(ClusterVersion version = 9) {
    store::SetClusterVersionCommand command;
    command.set_version(version);
    ASSERT_EQ(apply(Kind::SetClusterVersion, command), ErrorCode::Ok);
  }
  void adopt_from(const AccessCluster& fenced) {
    const auto writes = make_revocation_writes(fenced.reader()).value();
    for (const Write& write : writes) {
      store::AdoptRevocationsCommand command;
      command.ParseFromString(write.payload);
      ASSERT_EQ(apply(write.kind, command), ErrorCode::Ok);
    }
  }
  std::vector<std::string> accessors() const {
    const auth::AccessTable table = load_access_table(reader()).value();
    std::vector<std::string> all;
    auto tokens = table.tokens();
    auth::sort_oldest_first(&tokens);
    all.reserve(tokens.size());
    for (const auth::TokenPtr& token : tokens) all.push_back(token->accessor);
    store::AclState state;
    state.ParseFromString(reader().get(kAccessStateKey)->value_or(""));
    EXPECT_EQ(state.tokens(), all.size());
    return all;
  }
  std::string snapshot() const {
    std::string rows;
    EXPECT_TRUE(reader().scan("t/", "t0", [&rows](std::string_view key, std::string_view value) {
      store::append_row(&rows, key, value);
      return true;
    }));
    return rows;
  }
  void restore(const std::string& rows) {
    store::BeginRestoreCommand begin;
    store::RestoreRowsCommand page;
    store::FinishRestoreCommand finish;
    begin.set_id(++restores_), page.set_id(restores_), finish.set_id(restores_);
    page.set_page(1), page.set_rows(rows), finish.set_pages(1);
    ASSERT_EQ(apply(Kind::BeginRestore, begin), ErrorCode::Ok);
    ASSERT_EQ(apply(Kind::RestoreRows, page), ErrorCode::Ok);
    ASSERT_EQ(apply(Kind::FinishRestore, finish), ErrorCode::Ok);
  }
  const store::Reader& reader() const { return store_->reader(); }

 private:
  const std::unique_ptr<store::Store> store_;
  const std::unique_ptr<Machine> machine_;
  std::uint64_t restores_ = 0;
};

TEST(Tokens, only_one_of_two_concurrent_bootstraps_succeeds) {
  AccessCluster cluster(1);
  EXPECT_EQ(cluster.add_token("a", 0, 0, 0), ErrorCode::Ok);
  EXPECT_EQ(cluster.add_token("b", 0, 0, 0), ErrorCode::Forbidden);
  EXPECT_EQ(cluster.revoke("a"), ErrorCode::Ok);
  EXPECT_EQ(cluster.add_token("b", 0, 0, 0), ErrorCode::Forbidden);
  EXPECT_EQ(cluster.add_token("b", 0, 0, 1), ErrorCode::Ok);
}

TEST(Tokens, two_cannot_share_a_secret) {
  AccessCluster cluster(1);
  EXPECT_EQ(cluster.add_token("same1"), ErrorCode::Ok);
  EXPECT_EQ(cluster.add_token("same1"), ErrorCode::Ok);
  EXPECT_EQ(cluster.add_token("same2"), ErrorCode::InvalidArgument);
  EXPECT_THAT(cluster.accessors(), UnorderedElementsAre("same1"));
}

TEST(Tokens, are_removed_a_day_after_they_expire) {
  AccessCluster cluster(1);
  cluster.add_token("old", 0, 10);
  cluster.add_token("new", 0, 1'000);
  cluster.add_token("next", 86'500);
  EXPECT_THAT(cluster.accessors(), UnorderedElementsAre("new", "next"));
}

TEST(Tokens, a_restore_neither_revives_nor_removes_one) {
  AccessCluster cluster(1);
  cluster.add_token("gone");
  const std::string snapshot = cluster.snapshot();
  cluster.revoke("gone");
  cluster.add_token("kept", 0, 0, 0);
  for (const std::string& rows : {snapshot, std::string()}) {
    cluster.restore(rows);
    EXPECT_THAT(cluster.accessors(), UnorderedElementsAre("kept"));
    EXPECT_EQ(load_access_table(cluster.reader())->bootstraps(), 1U);
  }
}

TEST(Tokens, a_new_cluster_takes_those_of_a_lost_one_once) {
  AccessCluster lost(1);
  lost.add_token("ci");
  AccessCluster replacement(2);
  replacement.add_token("root");
  replacement.restore(lost.snapshot());
  EXPECT_THAT(replacement.accessors(), UnorderedElementsAre("ci", "root"));
  replacement.revoke("ci");
  replacement.restore(lost.snapshot());
  EXPECT_THAT(replacement.accessors(), UnorderedElementsAre("root"));
  AccessCluster empty(3);
  empty.restore(lost.snapshot());
  EXPECT_THAT(empty.accessors(), UnorderedElementsAre("ci"));
}

TEST(Policies, keep_their_meaning_through_the_upgrade_a_restore_and_a_copy) {
  const std::string rules = R"({"job": {"a": {"capabilities": ["write"]}}})";
  store::SetPolicyCommand command;
  command.mutable_policy()->set_name("team");
  command.mutable_policy()->set_rules(rules);
  const auto expect_all_secrets = [&rules](const AccessCluster& cluster, bool is_explicit) {
    const auth::PolicyPtr policy = load_access_table(cluster.reader())->find_policy("team");
    ASSERT_NE(policy, nullptr);
    EXPECT_FALSE(policy->jobs->at(0).has_limits());
    EXPECT_EQ(policy->text != rules, is_explicit);
  };
  AccessCluster old(1);
  old.upgrade(kSafeDefaultsVersion - 1);
  ASSERT_EQ(old.apply(Kind::SetPolicy, command), ErrorCode::Ok);
  expect_all_secrets(old, false);
  const std::string snapshot = old.snapshot();
  old.upgrade(kSafeDefaultsVersion);
  expect_all_secrets(old, true);

  AccessCluster restored(2);
  restored.upgrade(kSafeDefaultsVersion);
  restored.restore(snapshot);
  expect_all_secrets(restored, true);

  AccessCluster merged(3);
  merged.upgrade(kSafeDefaultsVersion);
  command.set_is_copy(true);
  ASSERT_EQ(merged.apply(Kind::SetPolicy, command), ErrorCode::Ok);
  expect_all_secrets(merged, true);
}

store::AuditBatch audit_batch(std::uint64_t first, int count, store::AuditRecord::Outcome outcome) {
  store::AuditBatch batch;
  for (std::uint64_t number = first; batch.records_size() < count; ++number) {
    store::AuditRecord* record = batch.add_records();
    record->set_sequence(number);
    record->set_time_ns(static_cast<std::int64_t>(number));
    record->set_outcome(outcome);
  }
  return batch;
}

TEST(Audit, a_record_that_is_sent_twice_is_listed_once) {
  AccessCluster cluster(1);
  cluster.apply(Kind::AppendAudit, audit_batch(1, 2, store::AuditRecord::SUCCEEDED));
  cluster.apply(Kind::AppendAudit, audit_batch(1, 3, store::AuditRecord::SUCCEEDED));
  const auto listed =
      list_audit(cluster.reader(), audit_batch(3, 2, store::AuditRecord::DENIED), {});
  ASSERT_EQ(listed->size(), 4U);
  EXPECT_EQ(listed->front().sequence(), 4U);
  const auto older = list_audit(cluster.reader(), {}, {1, {}, Instant::from_unix_nanos(3)});
  EXPECT_EQ(older->at(0).sequence(), 2U);
}

TEST(Audit, denials_push_out_only_denials) {
  AccessCluster cluster(1);
  cluster.apply(Kind::AppendAudit, audit_batch(1, 1, store::AuditRecord::SUCCEEDED));
  for (std::uint64_t first = 2; first < 12'000; first += 400)
    cluster.apply(Kind::AppendAudit, audit_batch(first, 400, store::AuditRecord::DENIED));
  const auto listed = list_audit(cluster.reader(), {}, {.limit = 20'000});
  EXPECT_EQ(listed->size(), auth::kAuditRecordsKept.back() + 1);
  EXPECT_EQ(listed->back().outcome(), store::AuditRecord::SUCCEEDED);
}

TEST(ConfinedList, every_page_equals_that_of_filtering_all_jobs) {
  SeededRandom random(test_seed());
  const auto random_name = [&random](std::string_view alphabet) {
    std::string name(1 + random.below(4), ' ');
    for (char& c : name) c = alphabet[random.below(alphabet.size())];
    return name;
  };
  JobIndex index;
  for (std::uint64_t uid = 1; uid <= 200; ++uid) {
    JobChanged change;
    change.summary.uid = uid;
    change.summary.name = random_name("abc");
    index.apply(change);
  }
  for (int round = 0; round < 300; ++round) {
    auth::Policy policy;
    policy.jobs.emplace();
    for (std::uint64_t i = random.below(4); i < 4; ++i) {
      policy.jobs->push_back(
          {auth::Glob::parse(random_name("aabbc*")).value(), bit(auth::Capability::Read)});
    }
    const auth::Grant grant(std::make_shared<const auth::Principal>(
        auth::Principal{.policies = {std::make_shared<const auth::Policy>(policy)}}));
    IndexQuery confined;
    confined.start = random.below(8);
    confined.end = random.below(30);
    confined.descending = random.below(4) == 0;
    IndexQuery filtered = confined;
    filtered.filter = [&grant](auto& job) {
      return grant.allows(auth::Capability::Read, job.name);
    };
    confine(grant, auth::Capability::Read, &confined);
    const IndexPage page = index.list(confined);
    const IndexPage expected = index.list(filtered);
    ASSERT_EQ(page.total, expected.total) << round;
    ASSERT_TRUE(std::ranges::equal(page.jobs, expected.jobs, {}, &JobRef::uid, &JobRef::uid));
  }
}

TEST(Revocations, remove_only_the_secrets_that_the_fenced_server_revoked) {
  AccessCluster fenced(1), cluster(1);
  for (AccessCluster* side : {&fenced, &cluster}) {
    side->upgrade();
    for (const char* accessor : {"kept", "revoked", "rotated"}) side->add_token(accessor);
  }
  fenced.revoke("revoked");
  store::SetTokenCommand rotation;
  *rotation.mutable_token() = to_row({.accessor = "rotated", .secret_hash = "another"});
  fenced.apply(Kind::SetToken, rotation);
  fenced.add_token("again", 10);
  fenced.revoke("again");
  cluster.add_token("again", 20);
  cluster.add_token("newer", 20);
  cluster.adopt_from(fenced);
  EXPECT_THAT(cluster.accessors(), testing::UnorderedElementsAre("again", "kept", "newer"));
}

TEST(Revocations, need_version_9_and_are_limited_to_the_latest) {
  AccessCluster cluster(1);
  cluster.add_token("early");
  cluster.revoke("early");
  EXPECT_TRUE(make_revocation_writes(cluster.reader()).value().empty());
  cluster.upgrade();
  store::AdoptRevocationsCommand command;
  for (std::uint32_t index = kRevocationsLimit + 1; index > 0; --index) {
    store::Revocation& revocation = *command.add_revocations();
    revocation.set_secret_hash(std::to_string(index));
    revocation.set_index(index);
  }
  cluster.apply(Kind::AdoptRevocations, command);
  EXPECT_EQ(count_rows(cluster.reader(), kRevocationRows).value(), kRevocationsLimit);
  EXPECT_FALSE(find_revocation(cluster.reader(), "1").value());
  EXPECT_EQ(make_revocation_writes(cluster.reader()).value().size(), 20U);
}

}  // namespace
}  // namespace dkron::state
