#include "domain/secrets/keyring.h"

#include <gtest/gtest.h>

#include "domain/secrets/test_support.h"

namespace dkron::secrets {
namespace {

using testing_support::key_line;
using testing_support::keys_of;

TEST(Keyring, encrypts_with_the_first_key_and_decrypts_with_any) {
  const store::SealedValue sealed = keys_of("ab").seal("db/password", "hunter2");
  EXPECT_EQ(sealed.SerializeAsString().find("hunter2"), std::string::npos);
  EXPECT_NE(sealed.ciphertext(), keys_of("a").seal("db/password", "hunter2").ciphertext());
  EXPECT_EQ(keys_of("ca").open("db/password", sealed).value(), "hunter2");
  EXPECT_EQ(keys_of("b").open("db/password", sealed).error().code, ErrorCode::NotFound);
}

TEST(Keyring, refuses_a_value_that_was_altered_or_moved_to_another_name) {
  store::SealedValue sealed = keys_of("a").seal("one", "hunter2");
  EXPECT_EQ(keys_of("a").open("two", sealed).error().code, ErrorCode::Corrupt);
  sealed.mutable_ciphertext()->front() ^= 1;
  EXPECT_EQ(keys_of("a").open("one", sealed).error().code, ErrorCode::Corrupt);
  sealed.mutable_nonce()->pop_back();
  EXPECT_EQ(keys_of("a").open("one", sealed).error().code, ErrorCode::Corrupt);
}

TEST(Keyring, reads_a_file_as_editors_save_it) {
  const auto keys = Keyring::parse("\xEF\xBB\xBF# new\r\n " + encode_base64(std::string(32, 'a')) +
                                   " \r\n\r\n" + encode_base64(std::string(32, 'b')));
  ASSERT_TRUE(keys) << keys.error().message;
  EXPECT_EQ(keys->first_id(), keys_of("a").first_id());
  EXPECT_TRUE(keys->has_key(std::string(32, 'b')));
}

TEST(Keyring, says_what_is_wrong_with_a_file) {
  const auto error_of = [](const std::string& file) {
    const std::string message = Keyring::parse(file).error().message;
    return message.substr(0, message.find(';'));
  };
  EXPECT_EQ(error_of("\n"), "it has no key");
  EXPECT_EQ(error_of(key_line('a') + "my password"), "line 2 is not valid Base64");
  EXPECT_EQ(error_of(encode_base64(std::string(16, 'a'))), "line 1 has a key of 16 bytes");
  std::string many;
  for (char letter = 'a'; letter <= 'q'; ++letter) many += key_line(letter);
  EXPECT_EQ(error_of(many), "it has more than 16 keys");
}

}  // namespace
}  // namespace dkron::secrets
