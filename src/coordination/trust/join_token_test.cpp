#include "coordination/trust/join_token.h"

#include <gmock/gmock.h>

#include <string>
#include <vector>

namespace dkron::trust {
namespace {

JoinToken sample_token(char secret = 's') {
  return {false, std::string(64, 'a'), std::string(32, secret), {"one.test:6868", "[::1]:7"}};
}

TEST(JoinTokenText, ParsesAsEditorsSaveIt) {
  const std::string text = sample_token().text();
  for (const std::string& saved : {text, " " + text + "\r\n", "\xEF\xBB\xBF" + text + "\n"})
    EXPECT_EQ(parse_join_token(saved).value().text(), text);
}

TEST(JoinTokenText, RejectsMalformedTextWithoutQuotingIt) {
  std::vector<JoinToken> tokens(8, sample_token());
  tokens[0].authority.pop_back();
  tokens[1].secret.pop_back();
  tokens[2].secret.resize(129, 's');
  tokens[3].addresses = {","};
  tokens[4].addresses.resize(17, "a:1");
  tokens[5].addresses = {"a:65536"};
  tokens[6].addresses = {"provider=aws"};
  tokens[7].addresses = {std::string(JoinToken::kLimitBytes, 'a')};
  for (const JoinToken& token : tokens) {
    const auto parsed = parse_join_token(token.text());
    ASSERT_FALSE(parsed) << token.text();
    EXPECT_THAT(parsed.error().message, testing::Not(testing::HasSubstr("sss")));
  }
}

TEST(JoinTokenText, RecognizesEveryTruncationAndTypingError) {
  JoinToken token = sample_token();
  EXPECT_FALSE(token.has_altered_addresses());
  token.add_checksums();
  const std::string text = token.text();
  EXPECT_FALSE(parse_join_token(text).value().has_altered_addresses());
  // What release 1.1.0 accepts.
  EXPECT_THAT(token.secret, testing::MatchesRegex("[[:alnum:]]{32,128}"));
  for (std::size_t i = 0; i < text.size(); ++i) {
    for (const std::string& damaged :
         {text.substr(0, i), std::string(text).erase(i, 1), std::string(text).insert(i, "1"),
          std::string(text).replace(i, 1, text[i] == '1' ? "2" : "1")}) {
      const auto parsed = parse_join_token(damaged);
      EXPECT_TRUE(parsed ? parsed->has_altered_addresses()
                         : parsed.error().message.starts_with("the join token is truncated or"))
          << damaged;
    }
  }
}

TEST(PresharedTokens, GrantTheTagsOfTheirOwnLine) {
  const std::string file = "# Teams\r\n" + sample_token('a').text() + "\tteam=a\r\n\r\n" +
                           sample_token('b').text() + " team=b";
  for (const char team : {'a', 'b'}) {
    const auto grant = find_preshared(file, sample_token(team).secret).value();
    EXPECT_EQ(grant.value_or(store::NodeIdentity()).tags().at("team"), std::string(1, team));
  }
  EXPECT_FALSE(find_preshared(file, sample_token('c').secret).value());
  EXPECT_FALSE(find_preshared(file, "").value());
}

TEST(PresharedTokens, ReportTheLineOfAnInvalidTag) {
  for (const std::string& tag : std::vector<std::string>{
           "team", "=a", "server=true", "dkron:keys=1", "a=" + std::string(180, 'x')}) {
    const auto found = find_preshared("\n" + sample_token().text() + " " + tag, "");
    ASSERT_FALSE(found) << tag;
    EXPECT_THAT(found.error().message, testing::StartsWith("line 2: "));
  }
}

}  // namespace
}  // namespace dkron::trust
