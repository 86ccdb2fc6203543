#include "domain/secrets/quota.h"

#include <gtest/gtest.h>

#include "domain/secrets/test_support.h"

namespace dkron::secrets {
namespace {

class QuotaTest : public testing::Test {
 protected:
  QuotaTest() { vault_.set_keys(testing_support::keys_of("a")); }
  void store(std::size_t count, std::size_t size_bytes) {
    for (std::size_t i = 0; i < count; ++i) {
      const std::string name = std::to_string(i);
      *vault_.table()[name].mutable_value() =
          vault_.seal(name, std::string(size_bytes, 'x'))->value();
      vault_.table()[name].set_changed_by("token ci from 10.0.0.1");
    }
  }
  auto reserve(const std::string& name, std::size_t size_bytes, const char* caller = "token ci") {
    return quota_.reserve(vault_.table(), caller, name, size_bytes);
  }

  Vault vault_{"server1"};
  Quota quota_;
};

TEST_F(QuotaTest, limits_the_number_of_secrets_of_each_caller) {
  store(Quota::kSecretsLimit, 4);
  EXPECT_EQ(reserve("new", 4).error().code, ErrorCode::Conflict);
  EXPECT_TRUE(reserve("7", 100));
  EXPECT_TRUE(reserve("new", 4, "token c"));
}

TEST_F(QuotaTest, a_caller_above_the_limit_can_still_replace_its_values) {
  store(70, 65'536);
  EXPECT_FALSE(reserve("new", 1));
  EXPECT_TRUE(reserve("7", 65'536));
}

TEST_F(QuotaTest, counts_writes_until_they_have_finished) {
  store(63, 65'536);
  auto last = reserve("last", 65'536).value();
  EXPECT_FALSE(reserve("another", 1));
  last = nullptr;
  EXPECT_TRUE(reserve("another", 1));
}

}  // namespace
}  // namespace dkron::secrets
