#include "lib/process/masker.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <random>

namespace dkron::process {
namespace {

std::string masked_by_definition(const std::vector<std::string>& patterns,
                                 const std::string& text) {
  std::vector<bool> is_hidden(text.size());
  for (const std::string& pattern : patterns) {
    for (std::size_t at = text.find(pattern); at != text.npos; at = text.find(pattern, at + 1))
      std::fill_n(is_hidden.begin() + static_cast<std::ptrdiff_t>(at), pattern.size(), true);
  }
  std::string masked;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (!is_hidden[i]) masked += text[i];
    if (is_hidden[i] && (i == 0 || !is_hidden[i - 1])) masked += "***";
  }
  return masked;
}

TEST(Masker, agrees_with_the_definition_wherever_the_chunks_end) {
  const char* given = std::getenv("SEED");
  const std::uint64_t seed = given != nullptr ? std::strtoull(given, nullptr, 10) : 1;
  std::mt19937_64 random(seed);
  const auto draw = [&random](std::size_t size) {
    std::string text(size, 'a');
    for (char& c : text) c = "aab\xff"[random() % 4];
    return text;
  };
  for (int round = 0; round < 20'000; ++round) {
    std::vector<std::string> patterns(random() % 5);
    for (std::string& pattern : patterns) pattern = draw(1 + random() % 7);
    const std::string text = draw(random() % 60);
    Masker masker(patterns);
    std::string streamed;
    for (std::size_t at = 0; at < text.size();) {
      const std::size_t size = random() % 9;
      streamed += masker.feed(text.substr(at, size));
      at += size;
    }
    streamed += masker.finish();
    const std::string expected = masked_by_definition(patterns, text);
    ASSERT_EQ(streamed, expected) << "round " << round << " of SEED=" << seed;
    ASSERT_EQ(mask_text(patterns, text), expected) << "round " << round << " of SEED=" << seed;
  }
}

TEST(Masker, holds_back_only_what_may_begin_a_secret) {
  Masker masker({"hunter2"});
  EXPECT_EQ(masker.feed("password: hun"), "password: ");
  EXPECT_EQ(masker.feed("ter2"), "***");
  EXPECT_EQ(masker.feed(" hunt"), " ");
  EXPECT_EQ(masker.feed("ing hu"), "hunting ");
  EXPECT_EQ(masker.finish(), "hu");
}

TEST(MaskPatterns, cover_the_forms_in_which_programs_print_a_value) {
  const auto patterns =
      mask_patterns({"{\n  first-line\n  second-line\n}\n", "say \"hi\"\n", "no"});
  EXPECT_EQ(mask_text(patterns, "{\n  first-line\n  second-line\n}"), "***");
  EXPECT_EQ(mask_text(patterns, "> {\r\n> first-line\r\n> second-line"), "> {\r\n> ***\r\n> ***");
  EXPECT_EQ(mask_text(patterns, R"(say "hi" or "say \"hi\"")"), R"(*** or "***")");
  EXPECT_EQ(mask_text(patterns, "nothing"), "nothing");
}

}  // namespace
}  // namespace dkron::process
