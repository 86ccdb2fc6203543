#include "core/state/nodes/registry.h"

#include <gmock/gmock.h>

#include <string>

#include "core/state/command_table.h"
#include "core/state/test_support.h"

namespace dkron::state {
namespace {

using testing::HasSubstr;

class RegistryRules : public testing::Test {
 protected:
  RegistryRules() {
    bench_.raise_version(9);
    token_.set_secret_hash(std::string(64, 'a'));
    token_.set_uses(2);
    token_.set_expires_at(100);
    (*token_.mutable_grant()->mutable_tags())["team"] = "a";
    EXPECT_EQ(bench_.apply(Kind::CreateJoinToken, token_).message, "");
    join_.set_secret_hash(token_.secret_hash());
  }
  store::NodeIdentity& claimed() { return *join_.mutable_node()->mutable_identity(); }
  // The error, or empty.
  std::string join(const std::string& name, const std::string& key) {
    store::RegisterNodeCommand command = join_;
    command.mutable_node()->mutable_identity()->set_name(name);
    command.mutable_node()->add_keys(key);
    return bench_.apply(Kind::RegisterNode, command).message;
  }
  Registry registry() const {
    Registry loaded;
    for (const auto& [key, row] : bench_.store.rows()) loaded.apply({key, row});
    return loaded;
  }

  testing_support::Bench bench_;
  store::JoinToken token_;
  store::RegisterNodeCommand join_;
};

TEST_F(RegistryRules, CountNeitherARepeatedNorARefusedJoin) {
  EXPECT_EQ(join("one", "key1"), "");
  EXPECT_EQ(join("one", "key1"), "");
  EXPECT_THAT(join("one", "key2"), HasSubstr("already taken"));
  EXPECT_EQ(join("two", "key2"), "");
  EXPECT_EQ(join("two", "key2"), "");
  EXPECT_THAT(join("three", "key2"), HasSubstr("already been used"));
}

TEST_F(RegistryRules, KeepAWitnessFromBecomingAServer) {
  claimed().set_is_server(true);
  claimed().set_is_witness(true);
  EXPECT_THAT(join("one", "key1"), HasSubstr("for the role agent"));
  token_.mutable_grant()->set_is_server(true);
  ASSERT_EQ(bench_.apply(Kind::CreateJoinToken, token_).message, "");
  EXPECT_EQ(join("one", "key1"), "");
  claimed().set_is_witness(false);
  EXPECT_THAT(join("one", "key1"), HasSubstr("already taken"));
}

TEST_F(RegistryRules, BindTheTagsOfTheToken) {
  (*claimed().mutable_tags())["extra"] = "1";
  ASSERT_EQ(join("one", "key1"), "");
  EXPECT_THAT(registry().nodes.at("one").identity().tags(),
              testing::ElementsAre(testing::Pair("team", "a")));
}

TEST_F(RegistryRules, CheckTheRoleExpiryEpochAndWholeHash) {
  claimed().set_is_server(true);
  EXPECT_THAT(join("one", "key1"), HasSubstr("for the role agent"));
  join_.mutable_node()->set_joined_at(100);
  EXPECT_THAT(join("one", "key1"), HasSubstr("expired"));
  join_.set_recovery_epoch(1);
  EXPECT_THAT(join("one", "key1"), HasSubstr("before a recovery"));
  join_.mutable_secret_hash()->back() = 'b';
  EXPECT_THAT(join("one", "key1"), HasSubstr("invalid"));
  EXPECT_TRUE(registry().nodes.empty());
}

TEST_F(RegistryRules, FreeTheNameOfARemovedNodeButNotItsKey) {
  ASSERT_EQ(join("one", "key1"), "");
  store::RemoveNodeCommand removal;
  removal.set_name("one");
  removal.add_keys("key1");
  bench_.apply(Kind::RemoveNode, removal);
  EXPECT_TRUE(registry().is_removed("one"));
  EXPECT_THAT(join("two", "key1"), HasSubstr("removed"));
  EXPECT_EQ(join("one", "key2"), "");
  bench_.apply(Kind::RemoveNode, removal);
  EXPECT_TRUE(registry().has("one", "key2"));
}

TEST_F(RegistryRules, LetAPresharedTokenReplaceOnlyAServer) {
  join_.set_proof(store::RegisterNodeCommand::PRESHARED_TOKEN);
  EXPECT_EQ(join("agent", "key1"), "");
  EXPECT_THAT(join("agent", "key2"), HasSubstr("already taken"));
  claimed().set_is_server(true);
  EXPECT_THAT(join("agent", "key1"), HasSubstr("already taken"));
  EXPECT_EQ(join("server", "key3"), "");
  EXPECT_EQ(join("server", "key4"), "");
}

TEST_F(RegistryRules, LimitTheNumberOfValidTokens) {
  for (int count = 2; count <= 1'001; ++count) {
    token_.set_secret_hash(std::to_string(count));
    ASSERT_EQ(bench_.apply(Kind::CreateJoinToken, token_).code,
              count <= 1'000 ? ErrorCode::Ok : ErrorCode::Conflict);
  }
  token_.set_created_at(100);
  EXPECT_EQ(bench_.apply(Kind::CreateJoinToken, token_).message, "");
}

}  // namespace
}  // namespace dkron::state
