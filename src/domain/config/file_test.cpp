#include "domain/config/file.h"

#include <gtest/gtest.h>

namespace dkron::config {
namespace {

Result<FileValues> values_in(const std::string& extension, const std::string& content) {
  const auto file = parse_config("dkron." + extension, content);
  if (!file) return fail(file.error());
  return file->values;
}

std::string text(const Result<FileValues>& values, const std::string& key) {
  const auto found = values->find(key);
  return found == values->end() ? "(none)" : found->second.text;
}

TEST(ConfigFile, reads_the_same_settings_from_every_format) {
  const std::vector<std::pair<std::string, std::string>> files = {
      {"yaml",
       "Log-Level: debug\nrpc-port: 7000\nserver: true\nretry-join: [a, b]\ntags:\n  Role: web\n"},
      {"toml",
       "Log-Level = \"debug\"\nrpc-port = 7000\nserver = true\nretry-join = [\"a\", "
       "\"b\"]\n[tags]\nRole = \"web\"\n"},
      {"json",
       "{\"Log-Level\":\"debug\",\"rpc-port\":7000,\"server\":true,\"retry-join\":[\"a\",\"b\"],"
       "\"tags\":{\"Role\":\"web\"}}"},
  };
  for (const auto& [extension, content] : files) {
    const auto values = values_in(extension, content);
    ASSERT_TRUE(values) << extension << ": " << values.error().message;
    EXPECT_EQ(text(values, "log-level"), "debug") << extension;
    EXPECT_EQ(text(values, "rpc-port"), "7000") << extension;
    EXPECT_EQ(text(values, "server"), "true") << extension;
    EXPECT_EQ(values->at("retry-join").list, (List{"a", "b"})) << extension;
    EXPECT_EQ(values->at("tags").map, (Map{{"Role", "web"}})) << extension;
  }
}

TEST(ConfigFile, reads_dotenv_lines) {
  const auto values = values_in("env", "# comment\n\nexport log-level='debug'\nrpc-port=7\n");
  ASSERT_TRUE(values);
  EXPECT_EQ(text(values, "log-level"), "debug");
  EXPECT_EQ(text(values, "rpc-port"), "7");
  EXPECT_FALSE(values_in("env", "no equals sign"));
}

TEST(ConfigFile, merges_a_list_of_mappings) {
  const auto values = values_in("yaml", "tags:\n  - a: b\n  - c: d\n");
  ASSERT_TRUE(values);
  EXPECT_EQ(values->at("tags").map, (Map{{"a", "b"}, {"c", "d"}}));
}

TEST(ConfigFile, drops_a_stray_quote_behind_a_key) {
  const auto values = values_in("yaml", "mail-username\": joe\n");
  ASSERT_TRUE(values);
  EXPECT_EQ(text(values, "mail-username"), "joe");
}

TEST(ConfigFile, refuses_what_it_cannot_read) {
  EXPECT_FALSE(values_in("yaml", "a:\n\t- b\n"));
  EXPECT_FALSE(values_in("toml", "log-level = \n"));
  EXPECT_FALSE(values_in("json", "[1]"));
  EXPECT_FALSE(values_in("json", "{"));
  EXPECT_FALSE(values_in("ini", "[x]"));
}

TEST(ConfigFile, survives_deep_nesting) {
  EXPECT_FALSE(values_in("yaml", std::string(100'000, '[')));
  EXPECT_FALSE(values_in("json", std::string(100'000, '[')));
  EXPECT_FALSE(values_in("toml", "a = " + std::string(100'000, '[')));
}

TEST(ConfigFile, an_empty_file_sets_nothing) {
  EXPECT_TRUE(values_in("yaml", "")->empty());
  EXPECT_TRUE(values_in("toml", "")->empty());
}

TEST(ConfigFile, toml_has_foreign_characters_in_strings_comments_and_keys_only) {
  const auto values = values_in(
      "toml",
      "# \xC3\xA4\na = \"\xC3\xA4 \\\"\"\nb = '\xC3\xA4\\'\nc = \"\"\"\n\xC3\xA4\"\n\"\"\"\n");
  ASSERT_TRUE(values) << values.error().message;
  EXPECT_EQ(values->at("a").text, "\xC3\xA4 \"");
  EXPECT_EQ(values->at("c").text, "\xC3\xA4\"\n");
  EXPECT_EQ(values_in("toml", "\xC3\xA4 = 'Zq7x Zq7x41'")->at("\xC3\xA4").text, "Zq7x Zq7x41");
  for (const char* text : {"a = \xC2\xA1", "a = \"x\" \xC3\xA4", "a = \"\"\"\\\xC3\xA4\"\"\""}) {
    EXPECT_FALSE(values_in("toml", text)) << text;
  }
}

}  // namespace
}  // namespace dkron::config
