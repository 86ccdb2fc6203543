#include "lib/base/text/go_json.h"

#include <gtest/gtest.h>

namespace dkron::go {
namespace {

std::string error_of(std::string_view text) {
  std::size_t end = 0;
  return json_error(text, &end).value_or("");
}

TEST(GoJson, accepts_the_first_value_and_says_where_it_ends) {
  std::size_t end = 0;
  EXPECT_FALSE(json_error(" [1, -0.5e+7, {\"a\": [null, true, false]}, \"\\u00e4\\n\"] x", &end));
  EXPECT_EQ(end, 53U);
  EXPECT_FALSE(json_error("{} {", &end));
  EXPECT_EQ(end, 2U);
}

// Texts as encoding/json of Go 1.23 gives them.
TEST(GoJson, refuses_in_the_words_of_go) {
  EXPECT_EQ(error_of(""), "EOF");
  EXPECT_EQ(error_of(" \n\t"), "EOF");
  for (const char* cut : {"[", "[1", "[1,", "{", "{\"a", "{\"a\"", "{\"a\":", "{\"a\":1", "\"\\",
                          "\"\\u12", "tru", "-", "1.", "1e"}) {
    EXPECT_EQ(error_of(cut), "unexpected EOF") << cut;
  }
  EXPECT_EQ(error_of("hello"), "invalid character 'h' looking for beginning of value");
  EXPECT_EQ(error_of("[1,]"), "invalid character ']' looking for beginning of value");
  EXPECT_EQ(error_of("\xef\xbb\xbf[]"), "invalid character 'ï' looking for beginning of value");
  EXPECT_EQ(error_of("\xff"), "invalid character 'ÿ' looking for beginning of value");
  EXPECT_EQ(error_of("'a'"), "invalid character '\\'' looking for beginning of value");
  EXPECT_EQ(error_of("{1"), "invalid character '1' looking for beginning of object key string");
  EXPECT_EQ(error_of("{\"a\":1,}"),
            "invalid character '}' looking for beginning of object key string");
  EXPECT_EQ(error_of("{\"a\" 1}"), "invalid character '1' after object key");
  EXPECT_EQ(error_of("{\"a\":1 2}"), "invalid character '2' after object key:value pair");
  EXPECT_EQ(error_of("[1 2]"), "invalid character '2' after array element");
  EXPECT_EQ(error_of("[01]"), "invalid character '1' after array element");
  EXPECT_EQ(error_of("\"a\nb\""), "invalid character '\\n' in string literal");
  EXPECT_EQ(error_of("\"\\x\""), "invalid character 'x' in string escape code");
  EXPECT_EQ(error_of("\"\\u00g0\""), "invalid character 'g' in \\u hexadecimal character escape");
  EXPECT_EQ(error_of("trux"), "invalid character 'x' in literal true (expecting 'e')");
  EXPECT_EQ(error_of("-x"), "invalid character 'x' in numeric literal");
  EXPECT_EQ(error_of("1.x"), "invalid character 'x' after decimal point in numeric literal");
  EXPECT_EQ(error_of("1e+x"), "invalid character 'x' in exponent of numeric literal");
  EXPECT_EQ(error_of(std::string(10'001, '[')), "exceeded max depth");
}

}  // namespace
}  // namespace dkron::go
