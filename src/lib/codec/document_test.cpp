#include "lib/codec/document.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace dkron::codec {
namespace {

using testing::HasSubstr;

std::string node_text(const Node& node) {
  std::string text = node.key.empty() ? "" : node.key + "=";
  if (node.is_scalar()) return text + node.text;
  text += '(';
  for (const Node& child : node.children) text += node_text(child) + ";";
  return text + ')';
}

// The documents, then the warnings and errors.
std::string shown(Format format, std::string_view bytes) {
  const auto documents = read_documents(format, bytes);
  if (!documents) return "error: " + documents.error().message;
  std::string text;
  for (const Node& root : documents->roots) text += node_text(root);
  for (const std::string& warning : documents->warnings.all()) text += " warning: " + warning;
  return documents->late_error ? text + " late: " + documents->late_error->message : text;
}

std::string repeated(std::string_view text, std::size_t count) {
  std::string out;
  while (count-- > 0) out += text;
  return out;
}

TEST(Document, reads_every_format_in_every_encoding_and_keeps_numbers) {
  const std::pair<Format, std::string> files[] = {{Format::Yaml, "a: 1.10\nb: x\n"},
                                                  {Format::Json, "{\"a\": 1.10,\n\"b\": \"x\"}\n"},
                                                  {Format::Toml, "a = 1.10\nb = 'x'\n"},
                                                  {Format::Dotenv, "a=1.10\nb=x\n"}};
  for (const auto& [format, text] : files) {
    std::string crlf;
    std::string cr;
    std::string little = "\xff\xfe";
    std::string big;
    for (const char c : text) {
      crlf += c == '\n' ? " \r\n" : std::string(1, c);
      cr += c == '\n' ? '\r' : c;
      little.append({c, '\0'});
      big.append({'\0', c});
    }
    for (const std::string& bytes : {text, "\xef\xbb\xbf" + text, crlf, cr, little, big})
      EXPECT_EQ(shown(format, bytes), "(a=1.10;b=x;)") << text;
  }
}

TEST(Document, reads_or_reports_what_follows_the_first_document) {
  EXPECT_EQ(shown(Format::Yaml, "---\na: 1\n---\n---\nb: 2\n...\n"), "(a=1;)(b=2;)");
  EXPECT_EQ(shown(Format::Json, "{\"a\":1}\xef\xbb\xbf{\"b\":2}"), "(a=1;)(b=2;)");
  EXPECT_THAT(shown(Format::Json, "{}\nx"), HasSubstr("() late: line 2, column 1: "));
  EXPECT_THAT(shown(Format::Yaml, "{a: 1}\n, b"), HasSubstr("late: line 2, column 1: "));
  EXPECT_THAT(shown(Format::Yaml, "a: \"x\nb: 2\n"),
              HasSubstr("line 1, column 4: the closing quote"));
}

TEST(Document, merges_yaml_maps_under_the_own_keys) {
  EXPECT_EQ(shown(Format::Yaml, "- &a {x: 1, y: 1}\n- &b {y: 2, z: 2}\n- {<<: [*a, *b], x: 3}"),
            "((x=1;y=1;);(y=2;z=2;);(x=3;y=1;z=2;);)");
}

TEST(Document, warns_with_the_line) {
  EXPECT_EQ(shown(Format::Yaml, "a: 1\nb: 2\na: 3\n"),
            "(a=3;b=2;) warning: line 3, column 1: duplicate key \"a\"; the value on line 1 is "
            "ignored");
  EXPECT_THAT(shown(Format::Json, "{\"a\":{\"b\":1,\n\"b\":2}}"),
              HasSubstr("line 2, column 1: dup"));
  EXPECT_THAT(shown(Format::Dotenv, "a=1\nb=\xe9\n"),
              HasSubstr("line 2, column 3: the file is not"));
  EXPECT_THAT(shown(Format::Yaml, "a: &secret\nb: 1\n"), HasSubstr("line 1, column 4: this is a"));
  EXPECT_THAT(shown(Format::Yaml, "a: !secret\n"), HasSubstr("put the value in quotes"));
  EXPECT_THAT(shown(Format::Yaml, "a: ! grep x\n"), HasSubstr("if the '!' is part of the value"));
  EXPECT_THAT(shown(Format::Yaml, "a: echo issue #12\n"), HasSubstr("a YAML comment starts at"));
  EXPECT_EQ(shown(Format::Yaml, "a: echo '!' # Why.\nb: 1 #port\n"), "(a=echo '!';b=1;)");
}

TEST(Document, errors_give_line_and_column) {
  EXPECT_THAT(shown(Format::Yaml, "a: 1\nb: @daily\n"), HasSubstr("error: line 2, column 4: "));
  EXPECT_THAT(shown(Format::Toml, "a = 1\nb = '\u00e9' x\n"), HasSubstr("line 2, column 9: "));
  EXPECT_EQ(shown(Format::Dotenv, "a=1\n  b\n"), "error: line 2, column 3: expected NAME=value");
}

TEST(Document, reads_dotenv_comments_and_quotes) {
  const std::pair<std::string, std::string> lines[] = {
      {"a=x # note", "x"},
      {"a=x#y", "x#y"},
      {R"(a={"t":"\" #1"} # note)", R"({"t":"\" #1"})"},
      {"a=echo 'x #1' # note", "echo 'x #1'"},
      {"a=it's # note", "it's"},
      {"export\ta = x ", "x"},
      {"a='x # y' # 'note'", "x # y"},
      {R"(a="{"b":1}")", "{\"b\":1}"},
      {R"(a="{\"b\":1}")", "{\"b\":1}"},
      {"a=\"x\ny\"", "x\ny"},
      {R"(a="C:\dir\")", R"(C:\dir\)"},
      {"a=\"x", "\"x"},
      {"a= # note", ""}};
  for (const auto& [line, value] : lines)
    EXPECT_EQ(shown(Format::Dotenv, line + "\nz=\"1\"\n"), "(a=" + value + ";z=1;)");
}

TEST(Document, limits_nesting) {
  const std::pair<Format, std::string> files[] = {
      {Format::Yaml, repeated("[", 1'000'000)},
      {Format::Yaml, repeated("[[],", 250'000)},
      {Format::Yaml, repeated("- ", 100'000)},
      {Format::Yaml, "a: &a " + repeated("[", 40) + repeated("]", 40) +
                         "\nb: " + repeated("[", 40) + "*a" + repeated("]", 40)},
      {Format::Json, repeated("{\"a\":", 100'000)},
      {Format::Toml, "a = " + repeated("[", 100) + repeated("]", 100)},
      {Format::Toml, "[" + repeated("a.", 400'000) + "a]"},
      {Format::Toml, "s = '''x''''\n" + repeated("'a'.", 200'000) + "a = 1"}};
  for (const auto& [format, text] : files)
    EXPECT_THAT(shown(format, text), HasSubstr("more than 64 levels")) << text.substr(0, 20);
  EXPECT_THAT(shown(Format::Toml, "# " + repeated(".", 99) + "\na = '" + repeated(".", 99) + "'"),
              HasSubstr("(a=..."));
}

TEST(Document, limits_what_one_pair_of_yaml_brackets_holds) {
  for (const char* entry : {"a,", "']',", "? ", "a,\n "}) {
    EXPECT_THAT(shown(Format::Yaml, "- [" + repeated(entry, 60'000) + "]"),
                HasSubstr("line 1, column 3: a YAML value in brackets"));
  }
  EXPECT_TRUE(read_documents(Format::Yaml, repeated("- echo [a, b\n", 30'000)));
}

TEST(Document, limits_the_number_of_yaml_values) {
  for (const std::string& text :
       {"a: [" + repeated("a,", 50'000) + "]", repeated("- [a,a,a,a,a,a,a,a]\n", 10'000)})
    EXPECT_THAT(shown(Format::Yaml, text), HasSubstr("values, the limit for a YAML file"));
}

TEST(Document, limits_aliases) {
  EXPECT_THAT(shown(Format::Yaml, "a: &a [*a]"), HasSubstr("line 1, column 8: this alias refers"));
  EXPECT_THAT(shown(Format::Yaml, "a: &a {<<: *a}"), HasSubstr("this alias refers"));
  std::string doubling = "- &n0 x\n";
  for (int i = 0; i < 40; ++i) {
    const std::string alias = "*n" + std::to_string(i);
    doubling += "- &n" + std::to_string(i + 1);
    doubling.append(" [").append(alias).append(", ").append(alias).append("]\n");
  }
  EXPECT_THAT(shown(Format::Yaml, doubling), HasSubstr("aliases expand to more than"));
  EXPECT_THAT(shown(Format::Yaml, "- &a " + repeated("x", 100'000) + repeated("\n- *a", 10'000)),
              HasSubstr("aliases expand to more than"));
}

}  // namespace
}  // namespace dkron::codec
