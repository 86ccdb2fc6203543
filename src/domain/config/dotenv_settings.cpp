#include "domain/config/dotenv_settings.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <utility>

#include "domain/config/option.h"
#include "lib/base/text/ascii.h"
#include "lib/base/text/go_text.h"

namespace dkron::config {
namespace {

constexpr std::string_view kVariablePrefix = "dkron_";

bool starts_with_quote(std::string_view text) {
  return text.starts_with('"') || text.starts_with('\'');
}

std::string_view whole_line_value(std::string_view value) {
  const bool is_quoted = value.size() >= 2 && starts_with_quote(value) && value.back() == value[0];
  return is_quoted ? value.substr(1, value.size() - 2) : value;
}

// Text that can hold any character, and that still looks valid when a part of it is missing.
bool is_free_text(std::string_view key) {
  static constexpr std::string_view kEndings[] = {"-password", "-secret", "-payload", "-headers",
                                                  "-prefix"};
  return std::ranges::any_of(kEndings, [key](auto ending) { return key.ends_with(ending); });
}

void keep_free_text(std::string_view written, codec::Node* entry, codec::Warnings* warnings) {
  const std::string_view whole = whole_line_value(written);
  if (whole == entry->text) return;
  // A comment after a closing quote is unambiguous, and so are the escaped quotes of a payload.
  const bool keeps_whole = !starts_with_quote(go::trim_space(written)) ||
                           (whole != written && !entry->key.ends_with("-payload"));
  if (keeps_whole) entry->text = whole;
  warnings->add(entry->position,
                fmt::format("'{}' is read {}; put the value in single quotes, and any comment on a "
                            "line of its own",
                            entry->key,
                            keeps_whole ? "as written, including blanks, backslashes and any #"
                                        : "without its outer quotes, escapes and comment"));
}

// In a password or a template, only ${NAME} is likely to be meant as a variable.
bool refers_to_variable(std::string_view written, const codec::Node& entry) {
  static const RE2 in_braces(R"(\$\{[A-Za-z_])", RE2::Latin1);
  static const RE2 any_form(R"(\$[{(]?[A-Za-z_])", RE2::Latin1);
  static const RE2 whole_value(R"(\$[A-Z_][A-Z0-9_]*)", RE2::Latin1);
  if (go::trim_space(written).starts_with('\'') || entry.key.ends_with("-command")) return false;
  return RE2::PartialMatch(entry.text, is_free_text(entry.key) ? in_braces : any_form) ||
         RE2::FullMatch(entry.text, whole_value);
}

// Tags are separated by blanks, as in the environment.
void split_variable_tags(codec::Node* entry) {
  entry->kind = codec::ValueKind::List;
  for (const std::string_view tag : go::fields(entry->text))
    entry->children.push_back({codec::ValueKind::String, entry->position, {}, std::string(tag)});
}

// False if the line is to be ignored.
bool read_dotenv_setting(const codec::WrittenLine& line, codec::Node* entry,
                         codec::Warnings* warnings) {
  entry->key = ascii_lower(entry->key);
  const bool is_variable = entry->key.starts_with(kVariablePrefix);
  if (is_variable) {
    entry->key.erase(0, kVariablePrefix.size());
    std::ranges::replace(entry->key, '_', '-');
  }
  if (entry->key != "tags" && !std::ranges::contains(agent_options(), entry->key, &Option::name))
    return true;
  // Release 0.1.0 ignored the other lines, so their leading blanks never counted.
  const bool was_read = ascii_lower(line.name) == entry->key;
  if (is_free_text(entry->key))
    keep_free_text(was_read ? std::string_view(line.value) : go::trim_space(line.value), entry,
                   warnings);
  if (refers_to_variable(line.value, *entry)) {
    const bool is_used = was_read || is_free_text(entry->key);
    warnings->add(entry->position,
                  fmt::format("variables are not expanded, so '{}' is {}; write the value itself, "
                              "in single quotes if the $ is part of it",
                              entry->key, is_used ? "taken literally" : "ignored"));
    if (!is_used) return false;
  }
  if (is_variable && entry->key == "tag") split_variable_tags(entry);
  return true;
}

}  // namespace

void read_dotenv_settings(codec::Documents* documents) {
  std::vector<codec::Node>& entries = documents->roots.front().children;
  for (codec::Node& entry : std::exchange(entries, {})) {
    const codec::WrittenLine& line = documents->dotenv_lines.at(entry.position.line);
    if (read_dotenv_setting(line, &entry, &documents->warnings))
      entries.push_back(std::move(entry));
  }
}

codec::Node read_dotenv_as_before(const codec::Documents& documents) {
  codec::Node root{codec::ValueKind::Map};
  for (const auto& [number, line] : documents.dotenv_lines) {
    std::string key = ascii_lower(line.name);
    if (key.starts_with(kVariablePrefix)) continue;
    root.children.push_back({codec::ValueKind::String,
                             {number, 1},
                             std::move(key),
                             std::string(whole_line_value(line.value))});
  }
  return root;
}

}  // namespace dkron::config
