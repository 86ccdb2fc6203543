#include "extensions/executor/config_warnings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "extensions/executor/builtin.h"
#include "extensions/executor/http/http_config.h"
#include "lib/process/test_support.h"

namespace dkron::executor {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

class ConfigWarnings : public ::testing::Test {
 protected:
  ConfigWarnings() {
    registry_.add(shell_descriptor(loop_, spawner_));
    registry_.add(http_descriptor(loop_));
  }
  std::vector<std::string> of(const std::string& executor, const Config& config) const {
    return config_warnings(registry_, executor, config);
  }
  std::vector<std::string> of_shell(Config config) const {
    config.emplace("command", "true");
    return of("shell", config);
  }
  std::vector<std::string> of_http(Config config) const {
    config.insert({{"method", "GET"}, {"url", "http://example.test/"}});
    return of("http", config);
  }
  Config simplified(const std::string& executor, Config config) const {
    registry_.find(executor)->simplify(&config);
    return config;
  }

 private:
  net::Loop loop_;
  process::Spawner spawner_{loop_, testing_support::the_reaper.connect().value()};
  Registry registry_;
};

TEST_F(ConfigWarnings, NewerFormsAreSimplifiedForOlderNodes) {
  EXPECT_EQ(simplified("shell", {{"timeout", "1d"}, {"success_codes", "0|3"}}),
            (Config{{"timeout", "24h0m0s"}, {"success_codes", "0,3"}}));
  EXPECT_EQ(
      simplified("http",
                 {{"timeout", "1500ms"}, {"headers", R"({"A": 1})"}, {"expectCode", "200 201"}}),
      (Config{{"timeout", "2"}, {"headers", R"(["A: 1"])"}, {"expectCode", "200,201"}}));
  EXPECT_EQ(simplified("http", {{"timeout", "soon"}}), (Config{{"timeout", "soon"}}));
}

TEST_F(ConfigWarnings, FollowFromTheDescriptors) {
  EXPECT_THAT(of("Shell", {}), ElementsAre(HasSubstr(R"(did you mean "shell"?)")));
  EXPECT_THAT(of_shell({{"timout", "1s"}}), ElementsAre(HasSubstr(R"(did you mean "timeout"?)")));
  EXPECT_THAT(of_shell({{"workdir", "/"}}), ElementsAre(HasSubstr(R"(did you mean "cwd"?)")));
  EXPECT_THAT(of_shell({{"colour", "red"}}), ElementsAre(HasSubstr("settings are command, shell")));
  EXPECT_THAT(of_shell({{"shell", "yes"}}), ElementsAre(HasSubstr("counts as false")));
  EXPECT_THAT(of_http({{"expectcode", "200"}}), ElementsAre(HasSubstr(R"(mean "expectCode"?)")));
}

TEST_F(ConfigWarnings, NameShellSyntaxInACommandWithoutAShell) {
  const std::pair<const char*, const char*> cases[] = {{"dump && upload", R"(ends at "&&")"},
                                                       {"dump 2>log", R"(ends at ">")"},
                                                       {"echo \"$HOME\"", "even in double quotes"},
                                                       {"echo $HOME", "$ is passed"},
                                                       {"rm /tmp/[ab].log", "matches no files"},
                                                       {"cp a{1,2} /tmp", "matches no files"},
                                                       {"echo `date`", "backquotes"},
                                                       {"rm /tmp/*.log", "matches no files"},
                                                       {"ls ~/in", "home directory"},
                                                       {"dump # nightly", "no comment"},
                                                       {"dump\nupload", "later lines"},
                                                       {R"(grep "\d" file)", "backslash"},
                                                       {"A=1 dump", "shell syntax"},
                                                       {"cd /srv", "shell syntax"}};
  for (const auto& [command, warning] : cases) {
    EXPECT_THAT(of_shell({{"command", command}}), ElementsAre(HasSubstr(warning))) << command;
    EXPECT_THAT(of_shell({{"command", command}, {"shell", "true"}}), ElementsAre()) << command;
  }
  for (const char* command : {"sh -c 'a && $B *'", "dump;", R"(/bin/bash -c "echo $HOME")",
                              "find / -exec ls {} +", "rsync --exclude=*.tmp a b", "dump\n",
                              R"(ls a\ b \* "x\"y" a#b a~)", "curl http://example.test/?a=1"})
    EXPECT_THAT(of_shell({{"command", command}}), ElementsAre()) << command;
}

TEST_F(ConfigWarnings, NameWhatWasPastedFromElsewhere) {
  EXPECT_THAT(of_shell({{"command", "touch \u201ca b\u201d"}}),
              ElementsAre(HasSubstr("straight quotes")));
  EXPECT_THAT(of_shell({{"command", "#!/bin/bash\ntrue"}, {"shell", "true"}}),
              ElementsAre(HasSubstr("#! line")));
  EXPECT_THAT(of_shell({{"command", "#!/bin/sh\ntrue"}, {"shell", "true"}}), ElementsAre());
}

TEST_F(ConfigWarnings, NameVariablesButNeverTheirValues) {
  const std::pair<const char*, const char*> cases[] = {{"HOSTS=x,secret,z", "first comma"},
                                                       {"A=1, B=secret", "includes blanks"},
                                                       {"A=1 B=secret", "another variable"},
                                                       {"A=\"secret\"", "keeps its quotes"},
                                                       {"PATH=$PATH:/secret", "not expanded"},
                                                       {"DN=cn=secret,dc=a,dc=b", "set twice"},
                                                       {"secret", "without ="}};
  for (const auto& [env, warning] : cases) {
    EXPECT_THAT(of_shell({{"env", env}}),
                ElementsAre(AllOf(HasSubstr(warning), Not(HasSubstr("secret")))));
  }
  EXPECT_THAT(of_shell({{"env", R"({"HOSTS": "a,b c=d"})"}}), ElementsAre());
  EXPECT_THAT(of_shell({{"env", "A=1,OPTIONS=-x a=b,DSN=host=db user=app,"}, {"mem_limit", "1MB"}}),
              ElementsAre());
  EXPECT_THAT(of_shell({{"mem_limit", "512"}}), ElementsAre(HasSubstr("512 bytes")));
}

TEST_F(ConfigWarnings, NameWhatARequestWouldLeaveOut) {
  const std::pair<Config, const char*> cases[] = {
      {{{"headers", "Accept: x"}}, "none are sent"}, {{{"headers", R"(["Accept"])"}}, "colon"},
      {{{"timeout", "ten"}}, "30 seconds"},          {{{"method", "get"}}, "upper case"},
      {{{"url", "example.test"}}, "http://"},        {{{"password", "x"}}, "set username"},
      {{{"expectCode", "20"}}, "status codes"},      {{{"debug", "false"}}, "turns it on"}};
  for (const auto& [config, warning] : cases)
    EXPECT_THAT(of_http(config), ElementsAre(HasSubstr(warning)));
}

TEST_F(ConfigWarnings, AreNotNeededForWhatIsUnambiguous) {
  const Config config{{"method", "GET"},
                      {"url", "http://example.test/"},
                      {"timeout", "10m"},
                      {"headers", R"({"X-A": ["1", 2], "Authorization": "hidden"})"},
                      {"expectCode", "200|201; 300 - 302 404"}};
  EXPECT_THAT(of_http(config), ElementsAre());
  ASSERT_TRUE(validate_http(config));
  const HttpPlan plan = *plan_http(config);
  EXPECT_EQ(plan.request.timeout, minutes(10));
  EXPECT_THAT(plan.request.headers,
              ::testing::IsSupersetOf(net::Headers{{"X-A", "1"}, {"X-A", "2"}}));
  for (const int status : {200, 201, 301, 404}) EXPECT_EQ(check_answer(plan, status, ""), "");
  EXPECT_NE(check_answer(plan, 202, ""), "");
  EXPECT_THAT(dump_config(config), Not(HasSubstr("hidden")));
}

}  // namespace
}  // namespace dkron::executor
