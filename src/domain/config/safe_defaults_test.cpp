#include "domain/config/safe_defaults.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "lib/base/scratch.h"

namespace dkron::config {
namespace {

class SafeDefaultsTest : public testing::Test {
 protected:
  using Texts = std::vector<std::string>;

  Loaded server(const std::string& text, StoredNode stored = {}) const {
    const Path file = directory_->path() / "dkron.yml";
    EXPECT_TRUE(write_file(file, "server: true\n" + text));
    Sources sources;
    sources.flags.given["config"] = {file};
    Loaded loaded = load(sources).value();
    loaded.config.stored = std::move(stored);
    apply_safe_defaults(&loaded);
    return loaded;
  }
  static Texts settings_of(const Loaded& loaded, bool prevents_start,
                           const Surroundings& surroundings = {}) {
    Texts settings;
    for (const SettingChange& change : list_setting_changes(loaded, surroundings)) {
      if (change.prevents_start == prevents_start) settings.push_back(change.setting);
    }
    return settings;
  }
  static Texts refused(const Loaded& loaded, const Surroundings& surroundings = {}) {
    return settings_of(loaded, true, surroundings);
  }

  const std::unique_ptr<Scratch> directory_ = Scratch::make().value();
  const Texts open_{"allow-insecure-cluster"};
  const StoredNode existing_{.has_data = true};
};

TEST_F(SafeDefaultsTest, a_lone_node_without_authentication_listens_on_loopback) {
  const Loaded loaded = server("bootstrap-expect: 1");
  EXPECT_EQ(loaded.config.bind_addr, "127.0.0.1:8946");
  EXPECT_EQ(loaded.config.advertise_addr, "127.0.0.1:8946");
  EXPECT_EQ(loaded.config.http_addr, "127.0.0.1:8080");
  EXPECT_EQ(refused(loaded), Texts());
  for (const char* text : {"acl-enabled: true", "allow-insecure-cluster: true"}) {
    EXPECT_EQ(server(text).config.http_addr, ":8080");
    EXPECT_EQ(refused(server(text), {"bind-addr is 10.0.0.1"}), Texts());
  }
}

TEST_F(SafeDefaultsTest, a_node_that_needs_the_network_is_refused_and_never_moves) {
  for (const Loaded& loaded :
       {server("join: a"), server("retry-join: a"), server("bootstrap-expect: 3"),
        server("", {.has_data = true, .network_address = "10.0.0.1"})}) {
    EXPECT_EQ(loaded.config.http_addr, ":8080");
    const auto refusals = find_refusals(loaded.config, {});
    ASSERT_EQ(refusals.size(), 1U);
    EXPECT_THAT(refusals[0].step,
                testing::HasSubstr(loaded.config.stored.has_data ? "tls.md" : "dkron init"));
  }
  EXPECT_EQ(refused(server("http-addr: ':80'"), {"http-addr stands for all addresses"}), open_);
  EXPECT_EQ(refused(server("join: a\nbind-addr: 127.0.0.2\nhttp-addr: 127.0.0.2")), Texts());
}

TEST_F(SafeDefaultsTest, a_service_needs_authentication_on_loopback_too) {
  EXPECT_EQ(refused(server("require-auth: true")), open_);
  EXPECT_EQ(refused(server("require-auth: true\nacl-enabled: true")), Texts());
  EXPECT_EQ(refused(server("require-auth: true\nallow-insecure-cluster: true")), Texts());
}

TEST_F(SafeDefaultsTest, tokens_are_served_openly_only_if_acls_are_explicitly_off) {
  EXPECT_EQ(refused(server("allow-insecure-cluster: true"), {.has_tokens = true}),
            Texts{"acl-enabled"});
  for (const char* text : {"acl-enabled: false", "acl-enabled: true", "username: a\npassword: b"})
    EXPECT_EQ(refused(server(text), {.has_tokens = true}), Texts());
}

TEST_F(SafeDefaultsTest, only_the_names_of_an_open_node_are_accepted_as_hosts) {
  EXPECT_THAT(accepted_hosts(server("node-name: One\nui-url: https://cron.test:1/x").config),
              testing::IsSupersetOf({"localhost", "one", "cron.test"}));
  EXPECT_EQ(accepted_hosts(server("allow-insecure-cluster: true").config), Texts());
  EXPECT_EQ(accepted_hosts(server("acl-enabled: true").config), Texts());
  EXPECT_EQ(accepted_hosts(server("allow-insecure-cluster: true\nhttp-allowed-hosts: a").config),
            Texts{"a"});
}

TEST_F(SafeDefaultsTest, a_secured_server_runs_shell_jobs_only_by_choice) {
  const std::string secured = "acl-enabled: true\nsecrets-key-file: key\n";
  EXPECT_EQ(server(secured).config.allowed_executors, Texts{"http"});
  EXPECT_EQ(server(secured, {.has_data = true, .runs_only_http = true}).config.allowed_executors,
            Texts{"http"});
  EXPECT_EQ(refused(server(secured, existing_)), Texts{"executors-allow"});
  const Loaded chosen = server(secured + "executors-allow: all", existing_);
  EXPECT_FALSE(chosen.config.allowed_executors);
  EXPECT_EQ(refused(chosen), Texts());
  EXPECT_EQ(server("witness: true\njoin-token: x").config.allowed_executors, Texts());
}

TEST_F(SafeDefaultsTest, an_agent_with_a_certificate_is_told_to_set_acl_enabled) {
  Loaded agent = server("cert-file: a\nkey-file: b\ntrusted-ca-file: c\njoin: [10.0.0.1]");
  agent.config.server = false;
  const auto refusals = find_refusals(agent.config, {});
  ASSERT_EQ(refusals.size(), 1U);
  EXPECT_THAT(refusals.front().step, testing::StartsWith("Set acl-enabled"));
}

TEST_F(SafeDefaultsTest, lists_what_changes_for_a_node_of_the_previous_release) {
  ASSERT_TRUE(write_file(directory_->path() / "dkron-processor-email.yml",
                         "ops: {host: h, from: f, password: '${MAIL_PASSWORD}'}"));
  const Loaded plain = server("acl_enabled: true", existing_);
  EXPECT_EQ(refused(plain), Texts{"acl_enabled"});
  EXPECT_EQ(settings_of(plain, false), (Texts{"bind-addr", "cors-allowed-origins",
                                              "http-allowed-hosts", "shell-env-pass", "job-dir"}));
  EXPECT_THAT(own_variables(plain.config),
              testing::IsSupersetOf({"MAIL_PASSWORD", "AWS_SECRET_ACCESS_KEY"}));
  const Loaded initialized = server("acl-enabled: true\nexecutors-allow: http", existing_);
  EXPECT_TRUE(list_setting_changes(initialized, {"bind-addr is 10.0.0.1", true}).empty());
}

}  // namespace
}  // namespace dkron::config
