#include "coordination/cluster/regions/setting_digests.h"

#include <gmock/gmock.h>

namespace dkron::cluster {
namespace {

TEST(SettingDigests, do_not_depend_on_credentials) {
  const auto digests_with = [](const std::string& password) {
    config::Config config;
    config.notifications.mail_password = password;
    config.notifications.webhook = {
        "https://user:" + password + "@host/", "", {{"Authorization", password}}, password};
    config.snapshots.command = "upload --password " + password;
    config.processor_files["email"].entries["default"]["password"] = password;
    return digest_settings(config);
  };
  EXPECT_EQ(digests_with("one"), digests_with("two"));
  EXPECT_NE(digests_with("one"), digests_with(""));
}

TEST(SettingDigests, cover_every_notification_and_backup_setting) {
  const SettingDigests digests = digest_settings({});
  for (const config::Option& option : config::agent_options()) {
    for (const char* prefix : {"mail-", "webhook-", "pre-webhook-", "cronitor-", "notify-",
                               "heartbeat-", "snapshot-", "drill-"}) {
      if (!option.name.starts_with(prefix) || option.name == "webhook-url") continue;
      EXPECT_TRUE(digests.contains(std::string(option.name))) << option.name;
    }
  }
}

TEST(SettingDigests, are_compared_only_if_both_servers_report_them) {
  const Findings found =
      compare_settings({{"a", 1}, {"b", 1}, {"c", 1}}, "west1", {{"a", 1}, {"b", 2}, {"d", 1}});
  ASSERT_EQ(found.size(), 1U);
  EXPECT_THAT(found[0].cause, testing::EndsWith("west1 differ from the leader's: b"));
}

}  // namespace
}  // namespace dkron::cluster
