#include <gtest/gtest.h>

#include "core/state/secrets/secret_rows.h"
#include "core/state/test_support.h"
#include "domain/secrets/test_support.h"

namespace dkron::state {
namespace {

class SecretRules : public testing::Test {
 protected:
  SecretRules() { vault_.set_keys(secrets::testing_support::keys_of("a")); }

  template <class Message>
  raft::Outcome apply(Kind kind, const Message& command) {
    raft::Outcome outcome = bench_.apply(kind, command);
    for (const SecretChanged& change : bench_.changes_of<SecretChanged>())
      update_secret_table(change, &vault_.table());
    return outcome;
  }
  ErrorCode set(const std::string& name, const std::string& value) {
    return apply(Kind::SetSecret, vault_.seal(name, value).value()).code;
  }
  ErrorCode erase(const std::string& name) {
    store::DeleteSecretCommand command;
    command.set_name(name);
    return apply(Kind::DeleteSecret, command).code;
  }

  testing_support::Bench bench_;
  secrets::Vault vault_{"server1"};
};

TEST_F(SecretRules, a_rotation_does_not_undo_a_concurrent_set_or_delete) {
  for (const char* name : {"kept", "set", "deleted"}) set(name, "old value");
  vault_.set_keys(secrets::testing_support::keys_of("ba"));
  std::string last;
  std::vector<std::string> undecryptable;
  const store::ReencryptSecretsCommand rotation = vault_.reencrypt_next(&last, &undecryptable);
  set("set", "new value");
  erase("deleted");

  store::ReencryptSecretsAnswer answer;
  ASSERT_TRUE(answer.ParseFromString(apply(Kind::ReencryptSecrets, rotation).payload));
  EXPECT_EQ(answer.replaced(), 1U);
  vault_.set_keys(secrets::testing_support::keys_of("b"));
  vault_.table() = load_secret_table(bench_.store.reader()).value();
  EXPECT_EQ(vault_.table().size(), 2U);
  EXPECT_EQ(vault_.open({{{"A", "kept"}, {"B", "set"}}, {}}).values,
            (model::StringMap{{"kept", "old value"}, {"set", "new value"}}));
  for (const auto& [key, value] : bench_.store.rows())
    EXPECT_TRUE(!key.starts_with(kSecretRows) || is_readable_secret_row(key, value)) << key;
}

TEST_F(SecretRules, the_number_and_the_size_of_all_secrets_are_limited) {
  const auto pretend = [this](std::uint32_t count, std::uint64_t bytes) {
    store::SecretUsage usage;
    usage.set_secrets(count);
    usage.set_value_bytes(bytes);
    bench_.store.batch().put(kSecretUsageKey, usage.SerializeAsString());
    ASSERT_TRUE(bench_.store.commit());
  };
  pretend(9'999, 0);
  EXPECT_EQ(set("one", "value"), ErrorCode::Ok);
  EXPECT_EQ(set("two", "value"), ErrorCode::Conflict);
  EXPECT_EQ(set("one", "other"), ErrorCode::Ok);
  pretend(2, std::uint64_t{32} * 1024 * 1024);
  EXPECT_EQ(set("one", "longer"), ErrorCode::Conflict);
  EXPECT_EQ(erase("one"), ErrorCode::Ok);
  EXPECT_EQ(erase("one"), ErrorCode::NotFound);
  EXPECT_EQ(set("two", "value"), ErrorCode::Ok);
}

}  // namespace
}  // namespace dkron::state
