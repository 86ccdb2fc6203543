#include "domain/auth/glob.h"

#include <gtest/gtest.h>

#include "lib/base/random.h"
#include "lib/base/test_seed.h"

namespace dkron::auth {
namespace {

bool glob_matches(std::string_view pattern, std::string_view text) {
  return Glob::parse(pattern).value().matches(text);
}

// The definition, by backtracking.
bool matches_by_definition(std::string_view pattern, std::string_view text) {
  if (pattern.empty()) return text.empty();
  const bool crosses = pattern.starts_with("**");
  const bool takes_next =
      !text.empty() &&
      (pattern[0] == '*' || pattern[0] == '?' ? crosses || text[0] != '/' : pattern[0] == text[0]);
  if (pattern[0] != '*')
    return takes_next && matches_by_definition(pattern.substr(1), text.substr(1));
  return matches_by_definition(pattern.substr(crosses ? 2 : 1), text) ||
         (takes_next && matches_by_definition(pattern, text.substr(1)));
}

std::string random_text(Random& random, std::string_view alphabet, std::uint64_t longest) {
  std::string text(random.below(longest + 1), ' ');
  for (char& c : text) c = alphabet[random.below(alphabet.size())];
  return text;
}

TEST(Glob, one_star_stays_within_a_segment_and_two_cross_segments) {
  EXPECT_TRUE(glob_matches("/v1/jobs/*", "/v1/jobs/a"));
  EXPECT_FALSE(glob_matches("/v1/jobs/*", "/v1/jobs/a/run"));
  EXPECT_FALSE(glob_matches("/v1/jobs/*", "/v1/jobs"));
  EXPECT_TRUE(glob_matches("/v1/jobs/*/executions*", "/v1/jobs/a/executions"));
  EXPECT_TRUE(glob_matches("/v1/**", "/v1/jobs/a/run"));
  EXPECT_FALSE(glob_matches("billing-*", "my-billing-a"));
}

TEST(Glob, braces_are_alternatives) {
  EXPECT_TRUE(glob_matches("{a,b}-{x,}*", "b-1"));
  EXPECT_FALSE(glob_matches("{a,b}-{x,}*", "c-1"));
}

TEST(Glob, refuses_what_it_would_not_match_as_meant) {
  for (const char* pattern : {"", "a[bc]", "a\\*", "{a", "a}", "{a,{b}}", "/v1/jobs/{{.Token}}-*",
                              "{a,b,c}{a,b,c}{a,b,c}{a,b,c}"})
    EXPECT_FALSE(Glob::parse(pattern)) << pattern;
  EXPECT_FALSE(Glob::parse(std::string(Glob::kLimitBytes + 1, 'a')));
}

TEST(Glob, many_stars_do_not_backtrack) {
  std::string pattern;
  while (pattern.size() < Glob::kLimitBytes) pattern += "*a";
  pattern.back() = 'b';
  EXPECT_FALSE(glob_matches(pattern, std::string(1'000, 'a')));
}

TEST(Glob, agrees_with_its_definition_on_random_patterns) {
  SeededRandom random(test_seed());
  int matches = 0;
  for (int i = 0; i < 20'000; ++i) {
    const std::string first = random_text(random, "ab/**?", 6);
    const std::string second = random_text(random, "ab/*", 3);
    const std::string text = random_text(random, "aab/", 6);
    const bool expected = matches_by_definition(first, text) || matches_by_definition(second, text);
    std::string pattern = "{";
    pattern.append(first).append(",").append(second).append("}");
    ASSERT_EQ(glob_matches(pattern, text), expected) << pattern << " " << text;
    matches += expected ? 1 : 0;
  }
  EXPECT_GT(matches, 1'000);
}

TEST(Glob, agrees_with_its_definition_on_literals_between_stars) {
  SeededRandom random(test_seed());
  int matches = 0;
  for (int i = 0; i < 20'000; ++i) {
    const std::string pattern = random_text(random, "aab/****?", 8) + random_text(random, "a*", 1);
    const std::string text = random_text(random, "aaabb/", 9);
    if (pattern.empty()) continue;
    const bool expected = matches_by_definition(pattern, text);
    ASSERT_EQ(glob_matches(pattern, text), expected) << pattern << " " << text;
    matches += expected ? 1 : 0;
  }
  EXPECT_GT(matches, 1'000);
}

// Long texts need several words for their positions, and stars can meet across braces.
TEST(Glob, agrees_with_its_alternatives_on_long_texts) {
  SeededRandom random(test_seed());
  int matches = 0;
  for (int i = 0; i < 5'000; ++i) {
    std::string pattern = random_text(random, "a/**?", 2);
    pattern.append("{").append(random_text(random, "b*", 2)).append(",");
    pattern.append(random_text(random, "a/*", 2)).append("}").append(random_text(random, "ab*", 2));
    const std::string head = random_text(random, "ab/", 3);
    const std::string tail = random_text(random, "ab/", 3);
    const std::size_t filler = 4 + random.below(Glob::kTextLimitBytes - 9);
    const std::string text = std::string(head).append(filler, 'c').append(tail);
    // The pattern cannot tell four bytes from more.
    const std::string shortened = std::string(head).append(4, 'c').append(tail);
    const Glob glob = Glob::parse(pattern).value();
    const bool expected = std::ranges::any_of(glob.expand(), [&](const Glob::Alternative& one) {
      return matches_by_definition(one.pattern, shortened);
    });
    ASSERT_EQ(glob.matches(text), expected) << pattern << " " << text;
    matches += expected ? 1 : 0;
  }
  EXPECT_GT(matches, 100);
}

TEST(Glob, only_a_prefix_matches_a_text_beyond_the_limit) {
  const std::string text(Glob::kTextLimitBytes + 1, 'a');
  EXPECT_TRUE(glob_matches("a*", text));
  EXPECT_FALSE(glob_matches("*a", text));
  EXPECT_TRUE(glob_matches("*a", text.substr(1)));
}

TEST(Glob, knows_whether_it_matches_every_name) {
  for (const char* pattern : {"*", "**", "{a,*}", "{a,}*"})
    EXPECT_TRUE(Glob::parse(pattern)->matches_every_name()) << pattern;
  for (const char* pattern : {"a*", "*?", "{,a*}", "{a,b}*", "{*,a}b"})
    EXPECT_FALSE(Glob::parse(pattern)->matches_every_name()) << pattern;
}

}  // namespace
}  // namespace dkron::auth
