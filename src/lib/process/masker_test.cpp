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

TEST(MaskPatterns, cover_shell_traces_and_json_escapes) {
  const std::vector<std::pair<std::string, std::string>> printed{
      {"it's a $ecret", R"(it'\''s a $ecret)"},
      {"it's a $ecret", R"(it'"'"'s a $ecret)"},
      {"it's a $ecret", R"(it's a \$ecret)"},
      {"it's a $ecret", R"(it\'s\ a\ \$ecret)"},
      {"it's a $ecret", R"('it'\''s' a '$ecret')"},
      {"Tr0ub4", R"(\T\r\0\u\b\4)"},
      {"pä ss", R"(\p\ä\ \s\s)"},
      {"it's\ta $ecret", "it's a $ecret"},
      {"it's\t\t'a\tb", R"(it'\''s'$'\t\t'\''a'$'\t''b)"},
      {"a'b\x01ü", R"(a\'b\001ü)"},
      {"a'b\x01ü", R"(a\'b\001\303\274)"},
      {"a'b\x01ü", R"(a'b\u0001ü)"},
      {"<a&b>/ü😀", R"(\u003ca\u0026b\u003e/ü😀)"},
      {"<a&b>/ü😀", R"(<a&b>/\u00fc\ud83d\ude00)"},
      {"<a&b>/ü😀", R"(<a&b>\/\u00fc\ud83d\ude00)"},
      {"ab+cd/e=", R"(ab\u002Bcd/e=)"},
      {"ab+cd/e=", R"(ab+cd/e\u003d)"},
      {"a\"b\\c", R"(a\\\"b\\\\c)"}};
  for (const auto& [value, form] : printed)
    EXPECT_EQ(mask_text(mask_patterns({value}), "x " + form + " y"), "x *** y") << form;
}

TEST(MaskPatterns, have_a_bounded_size) {
  std::string value;
  while (value.size() < 60'000) value += "'<ü/\x01\"";
  std::size_t size_bytes = 0;
  for (const std::string& pattern : mask_patterns({value, "it's"})) size_bytes += pattern.size();
  EXPECT_LT(size_bytes, 3 * kEscapedFormsLimitBytes);
  EXPECT_EQ(mask_text(mask_patterns({value, "it's"}), R"(it'\''s)"), "***");
}

}  // namespace
}  // namespace dkron::process
