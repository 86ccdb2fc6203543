#include "coordination/trust/credential_store.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <string>

#include "coordination/trust/setup.h"
#include "lib/base/test_directory.h"

namespace dkron::trust {
namespace {

class StoredCredentials : public testing::Test {
 protected:
  static Result<void> keep(Credentials*) { return {}; }
  static Result<void> replace_keys(Credentials* own) {
    for (const Key::Kind kind : kKeyKinds)
      EXPECT_TRUE(start_rotation(kind, Key::SOLE, Instant(), own->state.mutable_keys()));
    revoke("abc", own->state.mutable_keys());
    return {};
  }
  std::string read(const char* name) const {
    return read_file(directory_.path() / name, kCredentialFileLimitBytes).value();
  }
  void write(const char* name, const std::string& text) const {
    ASSERT_TRUE(write_file_durably(directory_.path() / name, text));
  }

  testing_support::TemporaryDirectory directory_;
  CredentialStore store_{directory_.path()};
  Credentials first_ = create_first_server(store_, {"server1"}).value();
};

TEST_F(StoredCredentials, AreEncryptedAndNeverOverwritten) {
  for (const Key& key : first_.state.keys().keys())
    EXPECT_EQ(read("state").find(key.secret()), std::string::npos);
  EXPECT_FALSE(create_first_server(store_, {"server1"}));
  EXPECT_EQ(format_kit(store_.load().value()).value(), format_kit(first_).value());
}

TEST_F(StoredCredentials, SurviveACrashBetweenTheKeyFileAndTheState) {
  const std::string state = read("state");
  ASSERT_TRUE(store_.update(replace_keys));
  write("state", state);
  EXPECT_EQ(format_kit(store_.update(keep).value()).value(), format_kit(first_).value());
  ASSERT_TRUE(store_.update(replace_keys));
  EXPECT_TRUE(store_.load());
}

TEST_F(StoredCredentials, RepairTheDerivedFilesAfterACrash) {
  for (const char* name : {"ca.pem", "revoked", "node.pem"}) {
    const std::string text = read(name);
    write(name, "outdated");
    ASSERT_TRUE(store_.update(keep));
    EXPECT_EQ(read(name), text);
  }
}

TEST_F(StoredCredentials, KeepTheNodeKeyOfAnInterruptedJoin) {
  std::filesystem::remove(directory_.path() / "state");
  EXPECT_EQ(store_.update(keep).value().fingerprint, first_.fingerprint);
  EXPECT_FALSE(store_.has_joined());
  ASSERT_TRUE(store_.forget());
  EXPECT_NE(store_.update(keep).value().fingerprint, first_.fingerprint);
}

TEST_F(StoredCredentials, LeaveDamagedFilesAlone) {
  for (const char* name : {"state", "secrets.key"}) {
    const std::string text = read(name);
    write(name, text.substr(0, 30));
    EXPECT_FALSE(store_.update(replace_keys));
    EXPECT_EQ(read(name), text.substr(0, 30));
    write(name, text);
  }
}

TEST_F(StoredCredentials, GiveAKitThatRestoresThemInALaterLineage) {
  std::string text = format_kit(first_).value();
  std::ranges::replace(text, '\n', ' ');  // As a password field stores it.
  const store::RecoveryKit kit = parse_kit(text).value();
  const CredentialStore other(directory_.path() / "other");
  const Credentials restored = create_first_server(other, {.name = "new", .kit = &kit}).value();
  EXPECT_EQ(kit_id(restored.state.keys()), kit_id(first_.state.keys()));
  EXPECT_GT(restored.state.keys().lineage(), first_.state.keys().lineage());
}

TEST_F(StoredCredentials, GiveAKitWhoseDamageIsDetected) {
  const std::string text = format_kit(first_).value();
  std::string altered = text;
  char& middle = altered[text.size() / 2];
  middle = middle == 'A' ? 'B' : 'A';
  for (const std::string& bad :
       {altered, text.substr(0, text.size() / 2), text + text, std::string()})
    EXPECT_FALSE(parse_kit(bad));
}

}  // namespace
}  // namespace dkron::trust
