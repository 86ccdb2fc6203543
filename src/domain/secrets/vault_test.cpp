#include "domain/secrets/vault.h"

#include <gtest/gtest.h>

#include "domain/secrets/test_support.h"

namespace dkron::secrets {
namespace {

class VaultTest : public testing::Test {
 protected:
  void use_keys(std::string_view letters) { vault_.set_keys(testing_support::keys_of(letters)); }
  void set(const std::string& name, const std::string& value) {
    *vault_.table()[name].mutable_value() = vault_.seal(name, value).value().value();
  }
  std::string failure_of(const model::StringMap& env) const {
    const model::RunSecrets secrets = vault_.open({env, {}});
    EXPECT_TRUE(secrets.values.empty());
    return secrets.error.substr(0, secrets.error.find(';'));
  }

  Vault vault_{"server1"};
};

TEST_F(VaultTest, refuses_bad_input_and_needs_a_key) {
  EXPECT_EQ(vault_.seal("a", "value").error().code, ErrorCode::Conflict);
  use_keys("a");
  for (const char* name : {"", "/a", "a/", "a//b", "a/../b", "a b", "!usage"})
    EXPECT_FALSE(vault_.seal(name, "value")) << name;
  EXPECT_FALSE(vault_.seal(std::string(129, 'a'), "value"));
  EXPECT_FALSE(vault_.seal("a", ""));
  EXPECT_EQ(vault_.seal("a", std::string(65'537, 'x')).error().code, ErrorCode::TooLarge);
  EXPECT_TRUE(vault_.seal("team-1/db_2/pass.word", std::string(65'536, 'x')));
}

TEST_F(VaultTest, gives_a_run_only_its_own_secrets) {
  use_keys("a");
  for (const char* name : {"one", "two", "three"}) set(name, std::string("value ") + name);
  EXPECT_EQ(vault_.open({{{"A", "one"}}, {{"url", "two"}}}).values,
            (model::StringMap{{"one", "value one"}, {"two", "value two"}}));
}

TEST_F(VaultTest, says_why_a_run_cannot_have_its_secrets) {
  use_keys("a");
  const std::string key_id = vault_.keys().first_id();
  set("binary", std::string("a\0b", 3));
  model::StringMap large;
  for (const char* name : {"a", "b", "c", "d", "e"}) {
    set(name, std::string(60'000, 'x'));
    large[name] = name;
  }
  EXPECT_EQ(failure_of({{"A", "a"}, {"B", "none"}}), "secret \"none\" does not exist");
  EXPECT_EQ(failure_of({{"A", "binary"}}),
            "secret \"binary\" contains a NUL byte, so it cannot be a variable");
  EXPECT_EQ(failure_of(large), "the job's secrets are larger than 256 KiB together");
  use_keys("b");
  EXPECT_EQ(failure_of({{"A", "a"}}),
            "secret \"a\" cannot be decrypted: server server1 does not have key " + key_id);
}

TEST_F(VaultTest, reencrypts_in_batches_and_names_what_it_cannot_decrypt) {
  use_keys("x");
  set("lost", "value");
  use_keys("a");
  for (int i = 0; i < 7; ++i) set("old" + std::to_string(i), std::string(60'000, 'x'));
  use_keys("ba");
  set("new", "value");
  std::string last;
  std::vector<std::string> undecryptable;
  const auto first = vault_.reencrypt_next(&last, &undecryptable);
  ASSERT_EQ(first.entries_size(), 5);
  EXPECT_EQ(testing_support::keys_of("b").open("old0", first.entries(0).value()).value(),
            std::string(60'000, 'x'));
  EXPECT_EQ(vault_.reencrypt_next(&last, &undecryptable).entries_size(), 2);
  EXPECT_EQ(vault_.reencrypt_next(&last, &undecryptable).entries_size(), 0);
  EXPECT_EQ(undecryptable, std::vector<std::string>{"lost"});
}

}  // namespace
}  // namespace dkron::secrets
