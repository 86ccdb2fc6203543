#include "lib/codec/json.h"

#include <gtest/gtest.h>

namespace dkron::codec {
namespace {

JsonValue first_json_value(std::string_view text) {
  std::size_t offset = 0;
  return read_json_value(text, &offset).value().value();
}

TEST(Json, lists_entries_as_they_were_written) {
  const JsonValue map =
      first_json_value(R"( { "a" : 1.10 , "b\"":["]\\",{ }, -0e1],"a":null,"c":true} )");
  std::string seen;
  for (const auto& [key, value] : map) seen += key.text() + "=" + value.text() + "|";
  EXPECT_EQ(seen, R"(a=1.10|b"=["]\\",{ }, -0e1]|a=|c=true|)");
  EXPECT_EQ(map.count_leaves(), 6U);
  EXPECT_TRUE(first_json_value("[ ]").begin() == JsonValue::End());
}

TEST(Json, replaces_only_unpaired_surrogates) {
  EXPECT_EQ(first_json_value(R"("\ud800\ud83d\ude00\uDC00")").text(), "\uFFFD\U0001F600\uFFFD");
  EXPECT_EQ(first_json_value(R"("\\ud800")").text(), R"(\ud800)");
  for (const char* text : {R"("\ud80")", R"("\ud8)", "\\", ""})
    EXPECT_EQ(find_lone_surrogate(text), std::string::npos) << text;
}

TEST(Json, errors_give_line_column_and_cause) {
  const std::pair<std::string, std::string> cases[] = {
      {"[1,\r\n 2,\r\n]", "line 3, column 1: unexpected ']'; remove the comma before it"},
      {"{\"\u00e9\":1 \"b\":2}", "line 1, column 8: unexpected '\"'; expected ',' or '}'"},
      {"{\u201ca\u201d:1}", "line 1, column 2: unexpected '\u201c'; use straight double quotes"},
      {"[\u00a01]", "line 1, column 2: unexpected '\\u00a0'; expected a JSON value"},
      {"// a\n[]", "line 1, column 1: unexpected '/'; JSON has no comments"},
      {R"("C:\dir")", R"(line 1, column 5: unexpected 'd'; write a backslash as \\)"},
      {"{\"a\":", "line 1, column 6: unexpected end of JSON input"},
      {std::string(1'000'000, '['),
       "line 1, column 1001: values are nested more than 1000 levels deep"}};
  for (const auto& [text, error] : cases) {
    std::size_t offset = 0;
    const auto value = read_json_value(text, &offset);
    ASSERT_FALSE(value) << error;
    EXPECT_EQ(value.error().message, error);
  }
}

}  // namespace
}  // namespace dkron::codec
