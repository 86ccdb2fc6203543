#include "domain/config/config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

namespace dkron::config {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Pair;

class ConfigTest : public testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = testing::TempDir() + "dkron-config-XXXXXX";
    ASSERT_NE(::mkdtemp(pattern.data()), nullptr);
    directory_ = pattern;
    sources_.home = directory_ / "home";
    sources_.working_directory = directory_;
  }
  void TearDown() override { std::filesystem::remove_all(directory_); }

  Path write(const std::string& name, const std::string& content) {
    std::filesystem::create_directories((directory_ / name).parent_path());
    std::ofstream(directory_ / name) << content;
    return directory_ / name;
  }
  Result<Loaded> load_with(std::vector<std::string> arguments) {
    auto flags = parse_flags(arguments, agent_options());
    if (!flags) return fail(flags.error());
    sources_.flags = *flags;
    return load(sources_);
  }
  std::string error_of(std::vector<std::string> arguments) {
    auto loaded = load_with(std::move(arguments));
    return loaded ? "" : loaded.error().message;
  }
  Loaded load_file(const std::string& name, const std::string& content) {
    auto loaded = load_with({"--config", write(name, content)});
    EXPECT_TRUE(loaded) << loaded.error().message;
    return loaded.value_or(Loaded());
  }

  Path directory_;
  Sources sources_;
};

TEST_F(ConfigTest, refuses_what_contradicts_a_witness_or_a_priority) {
  EXPECT_TRUE(load_with({"--witness"})->config.server);
  for (const char* flag : {"--secrets-key-file=key", "--bootstrap-expect=1", "--leader-priority=1",
                           "--executors-allow=http"})
    EXPECT_THAT(error_of({"--witness", flag}), HasSubstr("a witness"));
  EXPECT_THAT(error_of({"--leader-priority=1"}), HasSubstr("only to servers"));
  EXPECT_THAT(error_of({"--server", "--leader-priority=101"}), HasSubstr("100"));
}

TEST_F(ConfigTest, has_the_defaults_of_the_reference) {
  const auto loaded = load_with({});
  ASSERT_TRUE(loaded);
  EXPECT_FALSE(loaded->file);
  EXPECT_EQ(loaded->config.http_addr, ":8080");
  EXPECT_EQ(loaded->config.bind_addr, "{{ GetPrivateIP }}:8946");
  EXPECT_EQ(loaded->config.rpc_port, 6868);
  EXPECT_EQ(loaded->config.advertise_rpc_port, 6868);
  EXPECT_EQ(loaded->config.data_dir, "dkron.data");
  EXPECT_EQ(loaded->config.raft_multiplier, 1);
  EXPECT_EQ(loaded->config.drain_timeout, seconds(30));
  EXPECT_TRUE(loaded->config.ui);
  EXPECT_FALSE(loaded->config.server);
  EXPECT_FALSE(loaded->config.node_name.empty());
}

TEST_F(ConfigTest, a_flag_beats_the_environment_which_beats_the_file) {
  write("config/dkron.yml", "region: file\ndatacenter: file\nhttp-addr: file:1\n");
  sources_.environment = {{"DKRON_REGION", "environment"},
                          {"DKRON_DATACENTER", "environment"},
                          {"DKRON_HTTP_ADDR", ""}};
  const auto loaded = load_with({"--region=flag"});
  ASSERT_TRUE(loaded) << loaded.error().message;
  EXPECT_EQ(loaded->config.region, "flag");
  EXPECT_EQ(loaded->config.datacenter, "environment");
  EXPECT_EQ(loaded->config.http_addr, "file:1");  // An empty variable counts as unset.
}

TEST_F(ConfigTest, the_older_name_of_the_webhook_works_and_is_warned_of) {
  const auto old = load_with({"--webhook-url=http://old", "--webhook-payload=x"});
  EXPECT_EQ(old->config.notifications.webhook.endpoint, "http://old");
  ASSERT_EQ(old->warnings.size(), 1U);
  EXPECT_NE(old->warnings[0].find("use webhook-endpoint"), std::string::npos);
  const auto both = load_with(
      {"--webhook-url=http://old", "--webhook-endpoint=http://new", "--webhook-payload=x"});
  EXPECT_EQ(both->config.notifications.webhook.endpoint, "http://new");
  EXPECT_EQ(both->warnings.size(), 1U);
}

TEST_F(ConfigTest, finds_a_file_in_the_home_and_the_config_directory) {
  const Path in_config = write("config/dkron.toml", "region = \"a\"\n");
  EXPECT_EQ(load_with({})->file, in_config);
  const Path in_home = write("home/.dkron/dkron.json", "{\"region\":\"b\"}");
  EXPECT_EQ(load_with({})->file, in_home);
}

TEST_F(ConfigTest, a_named_file_may_be_missing_in_the_usual_place) {
  const auto loaded = load_with({"--config=/etc/dkron/nobody-has-this.yaml"});
  ASSERT_TRUE(loaded) << loaded.error().message;
  EXPECT_FALSE(loaded->file);
  EXPECT_EQ(loaded->warnings.size(), 1U);
}

TEST_F(ConfigTest, a_named_file_that_is_missing_or_broken_is_an_error) {
  EXPECT_NE(error_of({"--config", "nope.yml"}), "");
  write("broken.yml", "a:\n\t- b\n");
  EXPECT_NE(error_of({"--config", "broken.yml"}), "");
  EXPECT_NE(error_of({"--config", "."}), "");
}

TEST_F(ConfigTest, warns_of_unrelated_keys) {
  const Loaded loaded = load_file("c.yml", "kubernetes: true\nlog-level: loud\n");
  EXPECT_EQ(loaded.config.log_level, log::Level::Info);
  EXPECT_THAT(loaded.warnings, ElementsAre("unknown configuration key 'kubernetes' (" +
                                           loaded.file->string() + ": line 1, column 1)"));
  for (const std::string key :
       {"backend", "keyspace", "interface", "version", "service", "api-addr", "rpc-addr", "token",
        "log-file", "api-enabled", "ca-file", "user", "id", "reconcile-interval"})
    EXPECT_TRUE(load_file("c.yml", key + ": x\n").key_changes.empty()) << key;
}

TEST_F(ConfigTest, a_near_miss_of_a_setting_prevents_the_start) {
  for (const auto& [line, setting] : {std::pair("acl_enabled: true", "acl-enabled"),
                                      {"aclEnabled: true", "acl-enabled"},
                                      {"acl: {enable: true}", "acl-enabled"},
                                      {"servr: true", "server"},
                                      {"encrpyt: x", "encrypt"},
                                      {"executor-alow: http", "executors-allow"}}) {
    const Loaded loaded = load_file("c.yml", line);
    ASSERT_EQ(loaded.key_changes.size(), 1U) << line;
    EXPECT_TRUE(loaded.key_changes[0].prevents_start);
    EXPECT_THAT(loaded.key_changes[0].step, HasSubstr(setting));
  }
}

TEST_F(ConfigTest, so_does_a_near_miss_of_a_variable) {
  for (const char* name : {"ACL_ENABLED", "TAGS", "TAR", "TOKEN", "API_ADDR", "RPC_ADDR", "JOB_NAME",
                           "CONTEXT", "SERVER_PORT", "RELOAD_RESULT_FILE"})
    sources_.environment[std::string("DKRON_") + name] = name == std::string("TAGS") ? "{}" : "1";
  EXPECT_TRUE(load_with({})->key_changes.empty());
  sources_.environment = {{"DKRON_ACL_ENABLE", "true"}};
  const auto loaded = load_with({});
  ASSERT_EQ(loaded->key_changes.size(), 1U);
  EXPECT_THAT(loaded->key_changes[0].step, HasSubstr("DKRON_ACL_ENABLED"));
}

TEST_F(ConfigTest, a_key_with_a_dot_works_as_in_dkron_4) {
  EXPECT_TRUE(load_file("c.yml", "acl.enabled: true\n").config.security.acl_enabled);
}

TEST_F(ConfigTest, tags_come_from_flags_else_the_environment_else_the_file) {
  write("c.yml", "tags:\n  Role: web\n");
  EXPECT_EQ(load_with({"--config", "c.yml"})->config.tags,
            (std::map<std::string, std::string>{{"Role", "web"}}));
  sources_.environment = {{"DKRON_TAG", "a=b c=d,e"}};
  EXPECT_EQ(load_with({"--config", "c.yml"})->config.tags,
            (std::map<std::string, std::string>{{"a", "b"}, {"c", "d,e"}}));
  EXPECT_EQ(load_with({"--tag", "x=y=z"})->config.tags,
            (std::map<std::string, std::string>{{"x", "y=z"}}));
  sources_.environment = {{"DKRON_TAGS", "{\"q\":\"r\"}"}};
  EXPECT_EQ(load_with({})->config.tags, (std::map<std::string, std::string>{{"q", "r"}}));
}

TEST_F(ConfigTest, refuses_malformed_and_reserved_tags) {
  EXPECT_EQ(error_of({"--tag", "novalue"}),
            "config: Error unmarshalling cli tags: invalid tag: 'novalue'");
  EXPECT_EQ(error_of({"--tag", "server=x"}),
            "config: tag 'server' is reserved by dkron: use another name");
  const auto loaded = load_with({"--tag", "dc=east"});  // As in published examples.
  EXPECT_TRUE(loaded->config.tags.empty());
  EXPECT_EQ(loaded->warnings.size(), 1U);
}

TEST_F(ConfigTest, tells_all_wrong_values_at_once_without_showing_them) {
  sources_.environment = {{"DKRON_RPC_PORT", "abc"}};
  const std::string file = write("c.yml", "server: perhaps\nagent-run-retry-max-interval: soon\n");
  EXPECT_EQ(
      error_of({"--config", "c.yml"}),
      "config: Error unmarshalling config: decoding failed due to the following error(s):\n\n"
      "'agent-run-retry-max-interval' time: invalid duration (hint: use a number with a "
      "unit, such as 500ms, 30s or 1h30m) (" +
          file +
          ": line 2, column 1)\n"
          "'rpc-port' cannot parse value as 'int': strconv.ParseInt: invalid syntax (hint: use a "
          "whole number)\n"
          "'server' cannot parse value as 'bool': strconv.ParseBool: invalid syntax (hint: use "
          "true or false) (" +
          file + ": line 1, column 1)");
}

TEST_F(ConfigTest, reads_a_boolean_in_the_same_way_from_every_source) {
  const auto expect = [](const Result<Loaded>& loaded, bool is_on) {
    ASSERT_TRUE(loaded) << loaded.error().message;
    EXPECT_EQ(loaded->config.server, is_on);
    EXPECT_EQ(loaded->config.notifications.findings,
              is_on ? std::vector<std::string>{"true"} : std::vector<std::string>());
  };
  const std::vector<std::string> words{"true",  "True",  "tRUE",  "Yes", "y", "ON",  "t", "1",
                                       "false", "False", "fALSE", "No",  "n", "OFF", "f", "0"};
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    const bool is_on = i < words.size() / 2;
    SCOPED_TRACE(word);
    sources_.environment = {{"DKRON_WEBHOOK_ENDPOINT", "https://hooks.example.com/ops"},
                            {"DKRON_WEBHOOK_PAYLOAD", "text"}};
    expect(load_with({"--server=" + word, "--notify-findings=" + word}), is_on);
    write("c.yml", "server: " + word + "\nnotify-findings: " + word + "\n");
    expect(load_with({"--config", "c.yml"}), is_on);
    sources_.environment.insert({{"DKRON_SERVER", word}, {"DKRON_NOTIFY_FINDINGS", word}});
    expect(load_with({}), is_on);
  }
}

TEST_F(ConfigTest, drops_quotes_that_templates_left) {
  sources_.environment = {{"DKRON_REGION", "\"eu\""},
                          {"DKRON_RETRY_JOIN", "provider=k8s label_selector=\"a=b\", \"host\""}};
  write("c.yml", "datacenter: \"'x'\"\njoin: \"a,b\"\nmail-subject-prefix: [Dkron]\n");
  const auto loaded = load_with({"--config", "c.yml"});
  ASSERT_TRUE(loaded) << loaded.error().message;
  EXPECT_EQ(loaded->config.region, "eu");
  EXPECT_EQ(loaded->config.datacenter, "x");
  EXPECT_EQ(loaded->config.join, (std::vector<std::string>{"a", "b"}));
  EXPECT_EQ(loaded->config.retry_join,
            (std::vector<std::string>{"provider=k8s label_selector=\"a=b\"", "host"}));
}

TEST_F(ConfigTest, reads_settings_of_client_commands) {
  const Option options[] = {{"rpc-addr", Type::String, "x:1", ""},
                            {"cert-file", Type::String, "", ""}};
  write("c.yml", "cert-file: c.pem\n");
  sources_.environment = {{"DKRON_RPC_ADDR", "y:1"}};
  EXPECT_EQ(load_values(sources_, options)->at("cert-file"), "");
  sources_.flags.given["config"] = {"c.yml"};
  const auto values = load_values(sources_, options);
  EXPECT_EQ(values->at("rpc-addr"), "y:1");
  EXPECT_EQ(values->at("cert-file"), "c.pem");
  sources_.flags.given.clear();
  sources_.environment["DKRON_CONFIG"] = "c.yml";
  EXPECT_EQ(load_values(sources_, options)->at("cert-file"), "c.pem");
}

TEST_F(ConfigTest, checks_numbers_and_times) {
  EXPECT_EQ(error_of({"--raft-multiplier=11"}),
            "raft-multiplier cannot be 11. Must be between 1 and 10");
  EXPECT_EQ(load_with({"--raft-multiplier=0"})->config.raft_multiplier, 1);
  EXPECT_NE(error_of({"--retry-interval=soon"}), "");
  EXPECT_NE(error_of({"--agent-run-max-retries=-1"}), "");
  EXPECT_EQ(load_with({"--advertise-rpc-port=-1"})->config.advertise_rpc_port, 6868);
  write("c.yml", "rpc-port: abc\n");
  EXPECT_NE(error_of({"--config", "c.yml"}), "");
}

TEST_F(ConfigTest, how_often_a_run_is_offered_is_the_time_limit_s_business_unless_it_is_said) {
  EXPECT_FALSE(load_with({})->config.run_offers.retries);
  const RunOffers offers =
      load_with({"--agent-run-max-retries=0", "--agent-run-retry-initial-interval=2s"})
          ->config.run_offers;
  EXPECT_EQ(offers.retries, 0);
  EXPECT_EQ(offers.first_pause, seconds(2));
  write("c.yml", "agent-run-max-retries: 5\nagent-run-retry-max-interval: 1m\n");
  EXPECT_EQ(load_with({"--config", "c.yml"})->config.run_offers.retries, 5);
  EXPECT_EQ(load_with({"--config", "c.yml"})->config.run_offers.longest_pause, minutes(1));
}

TEST_F(ConfigTest, tells_which_settings_have_no_effect) {
  const auto loaded = load_with({"--fast", "--raft-duration=0"});
  ASSERT_EQ(loaded->warnings.size(), 2U);
  EXPECT_EQ(loaded->warnings[0], "'fast' has no effect: the log is synced on every change");
  EXPECT_TRUE(load_with({"--fast=false", "--raft-duration=1"})->warnings.empty());
  write("c.yml", "reconcileinterval: 5s\n");
  EXPECT_EQ(load_with({"--config", "c.yml"})->warnings.size(), 1U);
}

TEST_F(ConfigTest, takes_certificates_together_or_not_at_all) {
  EXPECT_FALSE(load_with({"--auto-tls=false"})->config.tls.is_on());
  const auto loaded = load_with({"--cert-file=c", "--key-file=k", "--trusted-ca-file=t",
                                 "--client-cert-auth", "--client-crl-file=r"});
  ASSERT_TRUE(loaded) << loaded.error().message;
  const Tls& tls = loaded->config.tls;
  EXPECT_TRUE(tls.is_on() && tls.verify_clients && tls.for_http);
  EXPECT_EQ(tls.certificate, "c");
  EXPECT_EQ(tls.key, "k");
  EXPECT_EQ(tls.trusted, "t");
  EXPECT_EQ(tls.revoked, "r");
  const std::string together =
      "config: cert-file, key-file and trusted-ca-file must be set together";
  EXPECT_EQ(error_of({"--cert-file=c", "--key-file=k"}), together);
  EXPECT_EQ(error_of({"--trusted-ca-file=t"}), together);
  EXPECT_EQ(error_of({"--client-cert-auth"}),
            "config: client-cert-auth requires cert-file, key-file and trusted-ca-file");
  EXPECT_NE(error_of({"--auto-tls"}), "");
}

TEST_F(ConfigTest, a_snapshot_url_that_would_not_be_used_is_reported) {
  for (const std::string url : {"s3:/backups", "S3://backups", "gs://backups"})
    EXPECT_EQ(load_with({"--snapshot-dir=" + url, "--snapshot-interval=1h"})->warnings.size(), 1U);
  EXPECT_EQ(load_with({"--snapshot-dir=s3://backups"})->warnings.size(), 1U);
  EXPECT_TRUE(load_with({"--snapshot-dir=s3://abc", "--snapshot-interval=1h"})->warnings.empty());
  EXPECT_NE(error_of({"--snapshot-dir=s3://"}), "");
}

TEST_F(ConfigTest, a_small_bare_duration_means_seconds_in_every_source) {
  sources_.environment = {{"DKRON_DRAIN_TIMEOUT", "1.5\r"}};
  write("c.yml",
        "lost-run-timeout: 999999\nsnapshot-interval: 1000000\noutput-keep: 1w1d\n"
        "dead-server-timeout: 0\n");
  const auto loaded = load_with({"--config=c.yml", "--agent-run-retry-max-interval=20"});
  ASSERT_TRUE(loaded) << loaded.error().message;
  EXPECT_EQ(loaded->config.drain_timeout, milliseconds(1500));
  EXPECT_EQ(loaded->config.lost_run_limit, seconds(999'999));
  EXPECT_EQ(loaded->config.snapshots.interval, milliseconds(1));
  EXPECT_EQ(loaded->config.kept_outputs.age, hours(192));
  EXPECT_EQ(loaded->config.run_offers.longest_pause, seconds(20));
  EXPECT_THAT(
      loaded->warnings,
      ElementsAre("'drain-timeout' has no unit, so 1.5 is read as seconds; add a unit, as in 1.5s",
                  HasSubstr("seconds"), HasSubstr("seconds"),
                  HasSubstr("or 1000000s if you mean seconds")));
}

TEST_F(ConfigTest, warns_of_values_that_are_used_as_written) {
  EXPECT_THAT(
      load_file("c.yml", "node-name: ${HOSTNAME}\ndata-dir: ~/d\nhttp-addr: 8080\n").warnings,
      ElementsAre(HasSubstr("'node-name' is used as written"), HasSubstr("'data-dir'"),
                  HasSubstr("write :8080")));
}

TEST_F(ConfigTest, reads_all_documents_and_starts_despite_a_broken_later_one) {
  const Loaded all = load_file("c.yml", "region: a\nserver: yes\n---\nRegion: b\n");
  EXPECT_TRUE(all.config.server);
  EXPECT_EQ(all.config.region, "b");
  EXPECT_THAT(all.warnings, ElementsAre(AllOf(HasSubstr("c.yml: line 4"), HasSubstr("line 1"))));
  for (const std::string later : {"a: [", "text"}) {
    const Loaded first = load_file("c.yml", "region: a\n---\n" + later);
    EXPECT_EQ(first.config.region, "a");
    EXPECT_EQ(first.warnings.size(), 1U) << later;
    EXPECT_EQ(load_file("c.yml", "---\n# empty\n---\n" + later).warnings.size(), 1U) << later;
  }
}

TEST_F(ConfigTest, an_invalid_setting_is_an_error_wherever_it_is_written) {
  const std::pair<std::string, std::string> files[] = {
      {"c.env", "region=a\nDKRON_RPC_PORT=x"},
      {"c.env", "region=a\nrpc-port = x"},
      {"c.env", "rpc-port=x\nDKRON_REGION=a"},
      {"c.yml", "region: a\n---\nrpc-port: x"},
      {"c.yml", "x-a: &a {rpc-port: x}\n<<: *a\nregion: a"}};
  for (const auto& [name, content] : files) {
    write(name, content);
    EXPECT_THAT(error_of({"--config=" + name}), HasSubstr("rpc-port")) << content;
  }
}

TEST_F(ConfigTest, keeps_secrets_and_payloads_of_a_dotenv_file_whole) {
  const auto secret = [this](const std::string& line, std::size_t warnings) {
    const Loaded loaded = load_file("c.env", line);
    EXPECT_EQ(loaded.warnings.size(), warnings) << line;
    return loaded.config.notifications.webhook.secret;
  };
  EXPECT_EQ(secret("webhook-secret=a #b", 1), "a #b");
  EXPECT_EQ(secret("DKRON_WEBHOOK_SECRET = a #b", 1), "a #b");
  EXPECT_EQ(secret(R"(webhook-secret="a\"b")", 1), R"(a\"b)");
  EXPECT_EQ(secret("webhook-secret='a' # note", 1), "a");
  EXPECT_EQ(secret("webhook-secret='a #b'", 0), "a #b");
  EXPECT_EQ(secret("webhook-secret = a$b", 0), "a$b");
  EXPECT_EQ(load_file("c.env", "mail-payload=Run #1").config.notifications.mail_payload, "Run #1");
}

TEST_F(ConfigTest, warns_that_a_dotenv_file_does_not_expand_variables) {
  const Loaded loaded =
      load_file("c.env", "node-name=${HOSTNAME}\nDKRON_DATA_DIR=$HOME/x\nregion='$a'");
  EXPECT_EQ(loaded.config.node_name, "${HOSTNAME}");
  EXPECT_EQ(loaded.config.data_dir, "dkron.data");
  EXPECT_THAT(loaded.warnings, ElementsAre(HasSubstr("'node-name' is taken literally"),
                                           HasSubstr("'data-dir' is ignored")));
}

TEST_F(ConfigTest, unknown_nested_keys_only_warn) {
  const Loaded loaded =
      load_file("c.yml", "x-a: {b: {c: d}}\nvault: {a: [[b]]}\nacl: {enabled: false, z: {a: b}}\n");
  EXPECT_THAT(loaded.warnings, ElementsAre(HasSubstr("key 'acl.z'"), HasSubstr("key 'vault'")));
  write("c.yml", "tags: {a: {b: c}}\n");
  EXPECT_THAT(error_of({"--config=c.yml"}), HasSubstr("c.yml: line 1"));
}

TEST_F(ConfigTest, reads_variables_in_a_dotenv_file) {
  const Loaded loaded = load_file(".env", "DKRON_NODE_NAME=n # note\nDKRON_TAG='a=b c=d,e'\n");
  EXPECT_EQ(loaded.config.node_name, "n");
  EXPECT_THAT(loaded.config.tags, ElementsAre(Pair("a", "b"), Pair("c", "d,e")));
  EXPECT_EQ(load_file(".env", "DKRON_TAGS={\"v\":1.10}").config.tags.at("v"), "1.10");
}

TEST_F(ConfigTest, reads_headers_as_a_mapping_and_says_to_quote_a_template) {
  for (const std::string headers : {"\n  - A: b\n  - C:d", "\n  A: b\n  C: d"}) {
    EXPECT_THAT(
        load_file("c.yml", "webhook-headers:" + headers).config.notifications.webhook.headers,
        testing::UnorderedElementsAre(Pair("A", "b"), Pair("C", "d")));
  }
  for (const std::string value : {"{\"a\": {\"b\": 1}}", "{{.Report}}", "{{.A}} b", "a: b"}) {
    write("c.yml", "webhook-payload: " + value);
    EXPECT_THAT(error_of({"--config=c.yml"}), AllOf(HasSubstr("quote"), HasSubstr("line 1")));
  }
}

TEST_F(ConfigTest, names_the_setting_that_a_notification_lacks) {
  const std::pair<std::string, std::string> files[] = {
      {"pre-webhook-endpoint: http://a", "'pre-webhook-payload' is not"},
      {"webhook-payload: x", "'webhook-endpoint' is not"},
      {"mail-from: a@b", "'mail-host' is not"},
      {"mail-host: a\nmail-from: a@b", "'mail-port' is not"},
      {"mail-host: a:smtp\nmail-port: 25\nmail-from: a@b", "numeric port"},
      {"mail-host: a:25", "'mail-from' is not"}};
  for (const auto& [content, warning] : files)
    EXPECT_THAT(load_file("c.yml", content).warnings, ElementsAre(HasSubstr(warning)));
  const Loaded loaded = load_file("c.yml", "mail-host: '[::1]:587'\nmail-from: a@b");
  EXPECT_EQ(loaded.config.notifications.mail_host, "::1");
  EXPECT_EQ(loaded.config.notifications.mail_port, 587);
  EXPECT_TRUE(loaded.warnings.empty());
}

TEST_F(ConfigTest, refuses_security_settings_that_would_not_protect) {
  EXPECT_EQ(error_of({"--username=x"}), "config: username and password must be set together");
  EXPECT_THAT(error_of({"--username=a:b", "--password=c"}), testing::HasSubstr("colon"));
  EXPECT_THAT(error_of({"--cors-allowed-origins=app.example.com"}),
              testing::HasSubstr("not an origin"));
  EXPECT_THAT(error_of({"--http-allowed-hosts=https://a"}), testing::HasSubstr("not a host name"));
}

}  // namespace
}  // namespace dkron::config
