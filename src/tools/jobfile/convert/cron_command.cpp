#include "tools/jobfile/convert/cron_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "lib/base/file.h"
#include "lib/base/text/go_text.h"
#include "lib/base/text/lists.h"

namespace dkron::jobfile {
namespace {

constexpr std::string_view kPreparations[] = {"cd",    "test", "[",      "command",
                                              "sleep", ".",    "source", "export"};
constexpr std::string_view kWrappers[] = {
    "env",  "nice", "ionice", "nohup", "exec", "sudo", "timeout", "flock", "chronic", "if",
    "then", "{",    "sh",     "bash",  "php",  "perl", "ruby",    "node",  "python3", "python"};

// Splits at each % that has no backslash, and removes the backslash from the others.
std::vector<std::string> split_at_percent(std::string_view text) {
  std::vector<std::string> parts(1);
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\' && i + 1 < text.size()) {
      if (text[++i] != '%') parts.back() += '\\';
      parts.back() += text[i];
    } else if (text[i] == '%') {
      parts.emplace_back();
    } else {
      parts.back() += text[i];
    }
  }
  return parts;
}

// What is still open at the end of a command for the shell, such as "quotes". Empty: nothing.
std::string_view find_open_construct(std::string_view text) {
  std::string closers;    // Innermost last. $ stands for the end of $'...'.
  bool is_piped = false;  // The last word is |, || or &&.
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    const char inner = closers.empty() ? '\0' : closers.back();
    const char before = i == 0 ? ' ' : text[i - 1];
    const bool is_quoted = inner == '"' || inner == '\'' || inner == '$';
    const bool starts_word = std::string_view(" \t;&|").find(before) != std::string_view::npos;
    if (c == '#' && closers.empty() && starts_word) break;
    if (c != ' ' && c != '\t') is_piped = !is_quoted && (c == '|' || (c == '&' && before == '&'));
    if (c == '\\' && inner != '\'') {
      if (++i == text.size()) return "a backslash escape";
    } else if (inner != '\0' && c == (inner == '$' ? '\'' : inner)) {
      closers.pop_back();
    } else if (inner == '\'' || inner == '$') {
      continue;
    } else if (c == '`' || (!is_quoted && (c == '"' || c == '\''))) {
      closers += c == '\'' && before == '$' ? '$' : c;
    } else if ((c == '(' && (before == '$' || !is_quoted)) || (c == '{' && before == '$')) {
      closers += c == '(' ? ')' : '}';
    }
  }
  if (closers.empty()) return is_piped ? "a pipeline or list" : "";
  return closers.back() == ')' ? "parentheses" : closers.back() == '}' ? "braces" : "quotes";
}

}  // namespace

Result<CronCommand> read_cron_command(std::string_view text) {
  const std::vector<std::string> parts = split_at_percent(text);
  CronCommand result{parts.front()};
  if (result.command.empty() || result.command.starts_with('#'))
    return invalid("the command is missing");
  std::string_view open = find_open_construct(result.command);
  if (parts.size() > 1 && !open.empty()) {
    result.warnings.push_back(fmt::format(
        "in cron, % ends the command, here inside {}, so the line fails there unless it has \\%. "
        "The job keeps % as text and runs the whole line",
        open));
    result.command = joined(parts, "%");
    open = find_open_construct(result.command);
  } else if (parts.size() > 1) {
    result.warnings.emplace_back(
        "% ends the command, as in cron, and the rest is its standard input; for a percent sign, "
        "write \\%");
    result.input = joined(std::vector(parts.begin() + 1, parts.end()), "\n");
    if (!result.input.empty() && !result.input.ends_with('\n')) result.input += '\n';
  }
  if (!open.empty())
    return invalid(
        fmt::format("the command ends inside {}; it must be complete on its line", open));
  if (text.find("\\\\") != text.npos) {
    result.warnings.emplace_back(
        "\\\\ is kept as two backslashes, but some versions of cron reduce it to one; check the "
        "command");
  }
  return result;
}

std::string name_from_command(std::string command) {
  std::ranges::replace_if(command, [](char c) { return c == '&' || c == '|' || c == '('; }, ';');
  for (const std::string_view part : split_at(command, ';')) {
    for (const std::string_view word : go::fields(part)) {
      std::string program = Path(word).stem().string();
      if (std::ranges::contains(kPreparations, program)) break;
      if (!std::ranges::contains(kWrappers, program) && word.find('=') == word.npos &&
          word[0] != '-' && !go::is_digit(word[0]))
        return program;
    }
  }
  return "cron";
}

bool is_common_program(std::string_view word) {
  return std::ranges::count(kPreparations, word) + std::ranges::count(kWrappers, word) > 0;
}

}  // namespace dkron::jobfile
